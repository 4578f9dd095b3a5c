/**
 * Defines what a file journal needs from the keeper of its image. The folder `image` implements it.
 *
 * Only `load` and `follow` may throw, and only what reading the journal without an image would.
 */
import type { Each, JournalImage, Logging } from '../../../lib/protocol/persistence/journal.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import type { Appender } from './appender.js'
import type { Position } from './read-records.js'
import type { Bytes, Records } from './records.js'

/** What is left to read after an image: the entries from `position` on, which go to `each`. */
export type Tail = { readonly position: Position; readonly each: Each }

/** A copy of the host's state, which becomes an image once the journal holds that state and the key. */
export interface ImageDraft {
  readonly key: string
  /** False once the draft was given up, for example because a compaction has begun. */
  readonly isCurrent: boolean
  /** Begins to write the image. The key's record is at `position`, and `crc` covers the journal up to there. */
  write(position: Position, crc: number): void
}

export interface Images extends JournalImage {
  /** Whether images are written. Each file of the journal must then keep its CRC. */
  readonly isActive: boolean
  /** Call with the empty replica of a store that is about to load the journal. */
  attach(replica: Replica, logging: Logging): void
  /**
   * Fills that replica from the image, and passes the image's entries to `each`. Returns null if no
   * image fits. `beforeRead` is called before each read of the image.
   */
  load(journal: Bytes, each: Each, beforeRead: () => void): Tail | null
  /** Call once the journal was read, if its file stays in use. */
  follow(file: Appender, journal: Bytes): void
  /** Call when a new file has replaced the journal. */
  adopt(file: Appender): void
  /** Call in the turn in which the writer passes a batch, unless a compaction runs. Returns a draft if an image is due. */
  draft(): ImageDraft | undefined
  /** Call before bytes are appended. Removes the image if the disk is nearly full. */
  makeSpace(bytes: number): void
  /** Call after each batch. */
  afterWrite(error: Error | null): void
  /** Removes the image, and gives up the next one. Call before a compaction begins. `reason` is for `debug`. */
  discard(reason: string): void
  /** Resolves when no file of the image is open. */
  close(): Promise<void>
}

/**
 * Appends the record `s` with a draft's key, and begins to write the image. Every release skips the
 * extra field of that record, and drops the record at a compaction.
 *
 * A failure does not concern the batch before the key. Resolves with false if a part of the record
 * may be left at the end of the file.
 */
export async function storeKey(file: Appender, record: Records, draft: ImageDraft): Promise<boolean> {
  const { bytes: wholeBytes, puts, putBytes, crc } = file
  try {
    await file.append(record)
    if (crc !== null) draft.write({ wholeBytes, puts, putBytes }, crc)
    return true
  } catch {
    return tryTruncate(file)
  }
}

function tryTruncate(file: Appender): boolean {
  try {
    file.truncate()
    return true
  } catch {
    return false
  }
}
