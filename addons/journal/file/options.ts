/**
 * Defines the options of a file journal, and the rules that follow from them.
 */
import type { Limits } from '../../../lib/base/limits.js'
import type { Durable, Source } from '../../../lib/protocol/persistence/journal.js'
import type { Appender } from './appender.js'
import type { Images } from './image-keeper-interface.js'
import type { FolderLock } from './lock.js'
import type { SyncedLength } from './synced-length.js'

export type FileJournalOptions = {
  durable: Durable
  /** The system's boot id; null if it has none. */
  boot: string | null
  limits: Pick<Limits, 'syncMs' | 'journalRatio' | 'journalBytesMin'>
  /** Runs a function after `ms`. Returns a function that cancels the timer. */
  after: (ms: number, run: () => void, idle?: boolean) => () => void
  /** Reserves the folder for this process. Default: no lock. */
  lock?: Pick<FolderLock, 'seized' | 'lost' | 'check' | 'renewDue'>
  /** Whether this process has replaced the file since it seized the lock, so that the former owner cannot reach it. */
  isRenewed?: boolean
  /** Notes the synced length beside the file. Default: no note. */
  syncedLength?: SyncedLength
  /** Keeps an image beside the file, for a fast start. Default: no image. */
  images?: Images
}

/** The size above which a file is compacted. */
export function bytesMax({ limits }: FileJournalOptions, { size }: Source, file: Appender): number {
  return Math.max(limits.journalBytesMin, limits.journalRatio * (size + file.uncounted) * file.entryBytes)
}

/**
 * Runs a write, which counts only if this process still has the lock afterwards. The error of a
 * lost lock replaces any error of the write.
 */
export async function whileLocked({ lock }: FileJournalOptions, run: () => Promise<void>): Promise<void> {
  if (lock === undefined) return run()
  if (lock.lost !== null) throw lock.lost
  try {
    await run()
  } finally {
    await lock.check()
  }
}
