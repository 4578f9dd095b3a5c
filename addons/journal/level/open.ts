/**
 * Checks the arguments of `openLevel`, and opens the journal in that database.
 */
/// <reference lib="esnext.disposable" preserve="true" />
import { checkKeys } from '../../../lib/base/option-rules.js'
import { GossipError, shown } from '../../../lib/base/errors.js'
import type { Durable, Journal } from '../../../lib/protocol/persistence/journal.js'
import { withLimits } from '../../../lib/base/limits.js'
import type { GivenLimits } from '../../../lib/base/limits.js'
import { birthOf, isSameFile } from '../file/copy-detection.js'
import { openLevelJournal, type LevelDatabase, type LevelJournalOptions } from './level-journal.js'
import { filesOf } from './log-files.js'
import { threadLockOf } from './thread-lock.js'
import { TornLogGuard } from './torn-log.js'
import { doubtAfter } from '../serial-queue.js'

export type LevelOptions = {
  /**
   * When a write counts as done.
   * - `batch` (default): when the database has it.
   * - `sync`: when it is on the disk, if the database honours its option `sync`. classic-level
   *   does; browser-level leaves that to the browser.
   */
  durable?: Durable | undefined
  /** The system's boot id, such as /proc/sys/kernel/random/boot_id on Linux. Default: unknown. */
  boot?: string | undefined
  /** The journal uses `syncMs`. */
  limits?: GivenLimits | undefined
}

/**
 * Opens the journal in a database or sublevel that nothing else writes to. Pass the journal to
 * `createStore({ journal })`; the store's `close()` closes it. The caller closes the database after
 * that.
 *
 * Only one process or page at a time may use the database. classic-level enforces that. With
 * browser-level, take a Web Lock.
 *
 * Rejects with `ERR_LOCKED` if a journal of this process uses the database, `ERR_JOURNAL` for a
 * newer or unknown format, `ERR_DISK` if the database cannot be read, or `ERR_OPTION`.
 *
 * @example
 * ```ts
 * import { MemoryLevel } from 'memory-level'
 * import { createStore } from 'pull-gossip'
 * import { openLevel } from 'pull-gossip/level'
 *
 * const store = createStore({ host: 'alpha', journal: await openLevel(new MemoryLevel()) })
 * store.counter('starts').increment()
 * await store.settled({ disk: true })
 * console.log(store.counter('starts').value) // prints: 1
 * await store.close()
 * ```
 */
export async function openLevel(db: LevelDatabase, options: LevelOptions = {}): Promise<Journal & AsyncDisposable> {
  checkKeys(options, ['durable', 'boot', 'limits'], 'openLevel')
  const { durable = 'batch', boot = null, limits } = options
  const calls: (keyof LevelDatabase)[] = ['open', 'batch', 'iterator', 'clear']
  if (typeof db !== 'object' || db === null || !calls.every((call) => typeof db[call] === 'function')) {
    throw new GossipError('ERR_OPTION', `a journal needs a database of abstract-level 2 or later, not ${shown(db)}.`)
  }
  if (durable !== 'batch' && durable !== 'sync') {
    throw new GossipError('ERR_OPTION', `durable must be 'batch' or 'sync', not ${shown(durable)}.`)
  }
  const [{ syncMs }, log] = [withLimits(limits), new TornLogGuard(db)]
  // A page can lose the Web Lock that its caller took, and a database can be shared over a network.
  const checks = { verify: 'before write', ...threadLockOf(db) } as const
  return openLevelJournal(db, { durable, boot, syncMs, doubtAfter, findFolder: () => folderOf(db), log, ...checks })
}

/**
 * Identifies the folder of classic-level by its file `LOCK`, which LevelDB never replaces. The folder
 * itself may stay while all its files are replaced, as a mounted volume does.
 */
function folderOf(db: LevelDatabase): ReturnType<NonNullable<LevelJournalOptions['findFolder']>> {
  const files = filesOf(db)
  if (files === null) return undefined
  const stat = (path: string) => files.fs.statSync(path, { bigint: true, throwIfNoEntry: false })
  const lock = stat(`${files.folder}/LOCK`)
  if (lock === undefined) return undefined
  const identity = `${lock.dev}:${lock.ino}:${birthOf(lock, () => stat(files.folder) ?? null)}`
  return { identity, isSame: (written) => isSameFile(written, identity) }
}
