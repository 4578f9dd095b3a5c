/**
 * Keeps writes out of a LevelDB log that has a torn record.
 *
 * After a failed write, as on a full disk, LevelDB appends to the same log, and drops those later
 * writes at its next start. A compaction moves them into a table, and deletes that log.
 *
 * LevelDB tells only the caller of a failure, who may be the app. So each write also reads what the
 * logs have gained since the last one, as the next start would.
 */
import { diskSizeOf } from '../../common/disk-size.js'
import { GossipError, messageOf } from '../../../lib/base/errors.js'
import { ignore } from '../../../lib/base/pull.js'
import { nodeFs, nodeProcess } from '../node-process.js'
import { encodings, rootOf, unusedKey, type LevelDatabase, type LogGuard } from './level-journal.js'
import { filesOf, LogFiles } from './log-files.js'

type LogState = {
  tornPaths: Set<string>
  /** Null unless the database is a LevelDB in a folder. */
  logs: LogFiles | null
  /** Resolves when all writes that have begun have ended. */
  writing: Promise<void>
  replacing: Promise<void> | null
}

/** By root database, because its sublevels and rooms share a log. */
const states = /* @__PURE__ */ new WeakMap<object, LogState>()

/** About the most that LevelDB writes when a new table makes it merge older ones. */
const mergeBytesMax = 32_000_000
const spareBytes = 100_000
const triesMax = 10

export class TornLogGuard implements LogGuard {
  readonly #state: LogState

  constructor(private readonly db: LevelDatabase) {
    const root = rootOf(db) ?? db
    const files = filesOf(db)
    this.#state = states.get(root) ??
      { tornPaths: new Set(), logs: files && new LogFiles(files), writing: Promise.resolve(), replacing: null }
    states.set(root, this.#state)
  }

  async write(run: () => Promise<unknown>, isSynced = false): Promise<void> {
    await this.repair()
    await this.#watch(run())
    // LevelDB's threads can report an earlier failure after this success. Only LevelDB can compact.
    if (rootOf(this.db)?.compactRange !== undefined) await this.#state.writing
    if (this.#state.logs !== null) await this.#review(this.#state.logs, isSynced)
  }

  async repair(): Promise<void> {
    const state = this.#state
    while (state.tornPaths.size > 0) {
      const [path = ''] = state.tornPaths
      state.replacing ??= this.#replace(path).finally(() => (state.replacing = null))
      await state.replacing
    }
  }

  async prepareCompaction(): Promise<void> {
    await this.repair()
    if (isFull(rootOf(this.db)?.location ?? '')) throw new Error('the disk is full')
  }

  /** Remembers each log that has a torn record. */
  async #review(logs: LogFiles, isSynced: boolean): Promise<void> {
    const paths = await logs.list()
    for (const path of paths) {
      const { bytes, wholeBytes } = logs.read(path)
      if (wholeBytes >= bytes) continue
      // The last record may be a write that is under way. It has ended once a later write has.
      await this.#writeNothing()
      const now = logs.read(path)
      if (now.wholeBytes < Math.min(bytes, now.bytes)) this.#state.tornPaths.add(path)
    }
    // LevelDB closes a full log without a sync.
    if (isSynced) { for (const path of paths.slice(0, -1)) await logs.sync(path) }
  }

  #writeNothing(): Promise<unknown> {
    return this.#watch(this.db.batch([{ type: 'del', key: unusedKey }], { ...encodings, sync: false }))
  }

  /** Remembers the log that a failed write names, and adds advice to its error. */
  #watch(write: Promise<unknown>): Promise<unknown> {
    const state = this.#state
    const ended = Promise.resolve(write).then(ignore, (error: unknown) => {
      const path = /IO error: (.*\d{6}\.log)/.exec(messageOf(error))?.[1]
      if (path !== undefined) state.tornPaths.add(path)
    })
    state.writing = state.writing.then(() => ended)
    return Promise.resolve(write).catch(throwWithAdvice)
  }

  async #replace(path: string): Promise<void> {
    const [fs, root] = [nodeFs(), rootOf(this.db)]
    // A compaction does nothing, and reports nothing, if it queues behind a write or cannot open a file.
    for (let tries = 0; fs?.existsSync(path) === true; tries += 1) {
      if (tries === triesMax)
        throw new Error(`LevelDB still uses ${path} after a failed write, so reopen the database if this lasts`)
      const logBytes = fs.statSync(path).size
      // A compaction that runs out of space fails all writes until a restart. Only a write reveals a quota.
      await this.#writeNothing()
      const tableBytes = await root?.approximateSize?.('', '\u{10ffff}', encodings) ?? 0
      const neededBytes = 2 * logBytes + Math.min(tableBytes, mergeBytesMax) + spareBytes
      if ((diskSizeOf(() => fs.statfsSync(path))?.freeBytes ?? Infinity) < neededBytes)
        throw new Error(`LevelDB needs ${Math.ceil(neededBytes / 1e6)} MB of free space to replace ${path} after a failed write`)
      await root?.compactRange?.('', '', encodings)
    }
    this.#state.tornPaths.delete(path)
  }
}

/**
 * After a failed compaction, LevelDB answers every write with that error until it is opened again.
 * The error names a table or the manifest. An error that names the log is usually temporary, but
 * not if a sync has failed, and nothing tells these two apart.
 */
function throwWithAdvice(cause: unknown): never {
  const reason = messageOf(cause)
  if (!reason.startsWith('IO error: ')) throw cause
  const advice = /\d{6}\.(ldb|sst)|MANIFEST-\d{6}/.test(reason)
    ? 'LevelDB takes no writes after a failed compaction. Free some disk space, and then'
    : 'Free some disk space. If writes do not resume,'
  const message = `the database could not be written: ${reason}. ${advice} restart the process or reopen the database.`
  throw new GossipError('ERR_DISK', message, { cause })
}

/** Whether a folder's disk is known to have no free block. With a single one, a compaction may free the disk. */
function isFull(folder: string): boolean {
  const fs = nodeFs()
  const size = fs && diskSizeOf(() => {
    const disk = fs.statfsSync(folder)
    // Root can also write to the blocks that ext4 reserves.
    return nodeProcess()?.geteuid?.() === 0 ? Object.assign(disk, { bavail: disk.bfree }) : disk
  })
  return size?.freeBytes === 0
}
