/**
 * Notes beside a journal how many of its bytes have been synced. A start that finds fewer knows that
 * a backup was copied over the file, or that data was lost which no crash can take.
 *
 * The note is the name of an empty file, `journal.synced-<checksum of the identity>-<bytes>`, because a
 * copy into the folder overwrites contents and times, but removes no names. A note may be missing or
 * behind, but is never ahead.
 */
import { closeSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { realTime } from '../../../lib/base/time.js'
import { crcAfter } from './crc.js'
import { journalName } from './disk.js'
import { accessOf, createLike } from './permissions.js'

const notePrefix = 'journal.synced-'

/** A running host renews its note this rarely, because backup tools complain of files that vanish. */
const pauseMs = 60_000

export class SyncedLength {
  #last: { identity: string; at: number } | null = null

  constructor(private readonly folder: string) {}

  /** Returns the noted bytes of the file whose head has this identity, or of any file if it has no head; 0 without a note. */
  read(identity: string | undefined): number {
    const notes = this.#notes().filter((name) => identity === undefined || name.startsWith(prefixOf(identity)))
    return Math.max(0, ...notes.map((name) => Number(/-(\d+)$/.exec(name)?.[1] ?? 0)))
  }

  /** Call it after each sync. It never throws. */
  note(identity: string, bytes: number, isClosing: boolean): void {
    const at = realTime.now()
    if (!isClosing && this.#last?.identity === identity && at < this.#last.at + pauseMs) return
    this.#last = { identity, at }
    const [name, notes] = [prefixOf(identity) + bytes, this.#notes()]
    try {
      if (!notes.includes(name)) closeSync(createLike(join(this.folder, name), accessOf(join(this.folder, journalName))))
      for (const old of notes) if (old !== name) rmSync(join(this.folder, old))
    } catch {
      // The disk may be full. The older note is still true.
    }
  }

  #notes(): string[] {
    try {
      return readdirSync(this.folder).filter((name) => name.startsWith(notePrefix))
    } catch {
      // A user may be allowed to open the journal, but not to list its folder.
      return []
    }
  }
}

function prefixOf(identity: string): string {
  return `${notePrefix}${crcAfter(0, Buffer.from(identity)).toString(16)}-`
}
