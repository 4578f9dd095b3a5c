/**
 * Opens what `--journal` names for a pub of groups: a folder or a database.
 */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { AdmissionFile } from '../../lib/admission/file.js'
import type { AdmissionStorage } from '../../lib/admission/storage.js'
import type { JournalOptions } from '../../lib/journal/open.js'
import type { RoomsOptions } from '../../lib/rooms/options.js'
import type { Rooms } from '../../lib/rooms/rooms.js'
import { fileOf, journalsInFolder } from '../../lib/rooms/storage/folder.js'

export interface PubStorage {
  /** Names the storage for people. It has no password. */
  readonly place: string
  readonly journal: RoomsOptions['journal']
  readonly admissions: AdmissionStorage
  /** Why no room can be served now, or null. */
  fault(): Error | null
  /** Whether it is known that no pub has used the storage. */
  isMissing(): boolean
  /** Runs work that uses the storage without rooms. */
  use<Result>(work: () => Promise<Result>): Promise<Result>
  /** Resolves with the stored bytes of each room. They may be a minute old. */
  sizes(rooms: Rooms): Promise<ReadonlyMap<string, number>>
  /** Only a folder has files. */
  readonly files?: {
    pathOf(room: string): string
    sizeOf(room: string): Promise<number>
    /** Call it when a room is loaded, because its size then changes. */
    forgetSize(room: string): void
  }
}

const sizeAgeMsMax = 60_000

export function storageAt(given: string, options: JournalOptions = {}): PubStorage {
  return folderAt(given, options)
}

function folderAt(folder: string, options: JournalOptions): PubStorage {
  const journal = journalsInFolder(folder, options)
  const ofClosed = new Map<string, { bytes: number; at: number }>()
  const sizeOf = async (room: string): Promise<number> => await journal.sizeOf?.(room) ?? 0
  return {
    place: resolve(folder),
    journal,
    admissions: new AdmissionFile(folder),
    fault: () => null,
    isMissing: () => !['journal', 'admissions.log'].some((name) => existsSync(join(folder, name))),
    use: (work) => work(),
    async sizes(rooms) {
      for (const [room, { at }] of ofClosed) if (Date.now() - at >= sizeAgeMsMax) ofClosed.delete(room)
      const sizes = new Map<string, number>()
      for (const room of rooms.names()) {
        const size = ofClosed.get(room) ?? { bytes: await sizeOf(room), at: Date.now() }
        if (rooms.places.find(room) === undefined) ofClosed.set(room, size)
        sizes.set(room, size.bytes)
      }
      return sizes
    },
    files: { pathOf: fileOf, sizeOf, forgetSize: (room) => void ofClosed.delete(room) }
  }
}
