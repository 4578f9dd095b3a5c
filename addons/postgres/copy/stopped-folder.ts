/**
 * Reads the folder of a stopped host's rooms. It writes nothing there, not even a lock.
 */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { unescape } from 'node:querystring'
import { GossipError, shown } from '../../../lib/base/errors.js'
import { Folder } from '../../journal/file/folder.js'
import { holderOf } from '../../journal/file/lock.js'
import { checkFormat, scanFile } from '../../journal/file/read-records.js'
import { ReadOnlySnapshot } from '../../journal/file/read-only-snapshot.js'
import { isRoomName } from '../../rooms/options.js'
import { fileOf } from '../../rooms/storage/folder.js'
import { readRows } from '../../rooms/storage/index-entries.js'

export class StoppedFolder {
  readonly names: string[]
  readonly #stampAtStart: string
  /** The rooms that the index knows to have a journal. */
  readonly #withData: Set<string>

  /** @throws GossipError `ERR_LOCKED` if the host runs, `ERR_JOURNAL` if the folder has no rooms, or `ERR_DISK`. */
  constructor(private readonly path: string) {
    const index = new ReadOnlySnapshot(path)
    try {
      this.#stampAtStart = this.#stamp()
      const rows = readRows(index)
      const filed = this.#filedNames()
      if (rows === null && filed.length === 0) {
        throw new GossipError(
          'ERR_JOURNAL',
          `${path} has no rooms; nothing was copied. Give the folder that has the file "journal".`
        )
      }
      const staying = [...rows ?? []].filter(([, { isLeaving }]) => isLeaving !== true)
      this.names = [...new Set([...staying.map(([name]) => name), ...filed])].sort()
      this.#withData = new Set(staying.filter(([, { size = 0 }]) => size > 0).map(([name]) => name))
    } finally {
      index.close()
    }
  }

  /** @throws GossipError `ERR_JOURNAL` if the room's journal is damaged, missing, or of a newer format. */
  entriesOf(name: string): Map<string, string> {
    const file = new Folder(this.path).reader(fileOf(name))
    const entries = new Map<string, string>()
    if (file === null && !this.#withData.has(name)) return entries
    if (file === null) throw this.#lossOf(name, 'missing')
    try {
      checkFormat(file)
      const { damaged } = scanFile(file, (key, value) => {
        if (value === null) entries.delete(key)
        else entries.set(key, value)
      })
      if (damaged) throw this.#lossOf(name, 'damaged')
      return entries
    } finally {
      file.close()
    }
  }

  /** @throws GossipError `ERR_LOCKED` if the host runs, or has run since the constructor. */
  checkStopped(): void {
    if (holderOf(this.path) === null && this.#stamp() === this.#stampAtStart) return
    throw new GossipError(
      'ERR_LOCKED',
      `a host has used ${this.path} during the copy, which may lack writes. Stop it, and copy again.`
    )
  }

  /** A host writes its index before it changes any room. */
  #stamp(): string {
    const found = statSync(join(this.path, 'journal'), { throwIfNoEntry: false })
    return `${found?.size} ${found?.mtimeMs}`
  }

  #filedNames(): string[] {
    const folder = join(this.path, 'rooms')
    return (existsSync(folder) ? readdirSync(folder) : []).flatMap((file) => {
      const name = unescape(file.slice('room-'.length, -'.journal'.length))
      return isRoomName(name) && fileOf(name) === join('rooms', file) ? [name] : []
    })
  }

  #lossOf(name: string, how: string): GossipError {
    const problem = `the journal of room ${shown(name)}, ${join(this.path, fileOf(name))}, is ${how}; the copy is incomplete`
    const remedy = 'Let its host load that room once, and follow the advice of any error; or drop the room'
    return new GossipError('ERR_JOURNAL', `${problem}. ${remedy}. Then copy again.`)
  }
}
