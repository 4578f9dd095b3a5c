/**
 * A journal in an abstract-level database.
 *
 * The database provides order and atomic batches. A rewrite writes all entries under the
 * keys of a new generation. Its last batch switches the head record to that generation.
 * If the database has `getMany`, each batch also updates the head's checksum of all entries.
 *
 * The journal detects a copy or a restored backup only if the database has a folder. Without a boot
 * id it cannot detect a reboot. With `batch`, each stop without `close` then begins a new life.
 */
import { asyncDispose } from '../../../lib/base/dispose.js'
import { MultiMap } from '../../../lib/base/multi-map.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { inspect } from '../../../lib/base/inspectable.js'
import { hexOf } from '../../../lib/host/core/random-ids.js'
import { GossipError, isGossipError, messageOf, reportable, shown } from '../../../lib/base/errors.js'
import { atOnce, type Work } from '../../../lib/base/slices.js'
import { promiseOf } from '../../../lib/host/core/journal-closer.js'
import { entriesInSteps } from '../read-in-steps.js'
import { withoutAdvice } from '../../../lib/protocol/replica/unwritable-error.js'
import type { Damage, Done, Durable, Each, Entry, Journal, Source } from '../../../lib/protocol/persistence/journal.js'
import { realTime } from '../../../lib/base/time.js'
import { checkUnused, hotReloadAdvice, SerialQueue, type doubtAfter } from '../serial-queue.js'
import { summed } from './checksum.js'

/** The methods that a journal needs of an abstract-level database or sublevel. */
export type LevelDatabase = {
  open(): Promise<unknown>
  batch(operations: LevelOperation[], options: LevelEncodings & { sync: boolean }): Promise<unknown>
  iterator(options: LevelEncodings & { gte: string; lt: string }): {
    nextv(size: number): Promise<[string, string][]>
    close(): Promise<unknown>
  }
  getMany?(keys: string[], options: LevelEncodings): Promise<(string | undefined)[]>
  clear(options: LevelEncodings & { gte: string; lt: string }): Promise<unknown>
}

export type LevelOperation = { type: 'put'; key: string; value: string } | { type: 'del'; key: string }

export type LevelEncodings = { keyEncoding: 'utf8'; valueEncoding: 'utf8' }

/** The storage format. */
const version = 1

export const encodings: LevelEncodings = { keyEncoding: 'utf8', valueEncoding: 'utf8' }

/** The key of the head record. An entry's key is `prefix`, the generation, `!` and its own key. */
const headKey = 'journal'
const prefix = 'journal!'
export const unusedKey = prefix

/** Entries in one read, or in one batch of a rewrite. */
const chunkEntries = 1_000

/** For each root database, the prefix of each open journal. Each call of `sublevel` makes a new object. */
const openPrefixes = new WeakMap<object, MultiMap<LevelDatabase>>()

type Head = {
  version: number
  generation: string
  boot: string | null
  durable: Durable
  clean: boolean
  /** The identity of the database's folder, if it has one. */
  folder?: string | undefined
  /** The database hides removed entries, so only this tells the next start of them. */
  isScrubDue?: true | undefined
  /** Identifies the last writer and its last batch. */
  stamp?: string | undefined
  /** See checksum.ts. A version without it drops it with its first write. */
  sum?: number | undefined
}

/** Keeps writes out of a log that the database would not read at its next start. */
export type LogGuard = {
  /** Calls `repair`, and then runs one write of the database. With `isSynced`, earlier writes reach the disk too. */
  write(run: () => Promise<unknown>, isSynced?: boolean): Promise<void>
  /** Resolves when a restart would keep all finished writes. Rejects if the log cannot be replaced yet. */
  repair(): Promise<void>
  /** Calls `repair`. Rejects if the disk is full, because a compaction would then fail all writes until a restart. */
  prepareCompaction(): Promise<void>
}

export type LevelJournalOptions = {
  durable: Durable
  boot: string | null
  syncMs: number
  /** Omitted if every acknowledged write is on the disk. */
  doubtAfter?: typeof doubtAfter
  /** Call it once the database is open. Returns undefined if the database has no folder. */
  findFolder?: () => { identity: string; isSame(written: string): boolean } | undefined
  /**
   * When to check that no other journal wrote to the database. `after failure` is for a database whose
   * writes fail once it has lost its lock, and which has no `getMany`.
   */
  verify: 'before write' | 'after failure'
  /** Omitted if a failed write cannot harm later ones. */
  log?: LogGuard
  /** Called once the database is open, and before it is read. */
  onOpen?: () => Promise<void>
  /** Called when the journal no longer uses the database. */
  onEnd?: () => unknown
}

/** Opens the journal in a database. The caller has checked the arguments. */
export async function openLevelJournal(db: LevelDatabase, options: LevelJournalOptions): Promise<Journal & AsyncDisposable> {
  const [twins, place] = placeOf(db)
  // A sublevel stays closed when its database is closed and opened again.
  if ([...twins.of(place)].some((twin) => twin === db || (twin as { status?: string }).status !== 'closed')) {
    throw new GossipError(
      'ERR_LOCKED',
      `this process has a journal open in this database already; nothing was changed. Close that journal first. ${hotReloadAdvice}`
    )
  }
  twins.add(place, db)
  try {
    await db.open()
    await options.onOpen?.()
    const headText = await readHead(db)
    const head = parseHead(headText)
    // With checksums, entries without a head are damage.
    const stray = head === null && db.getMany !== undefined ? (await readAll(db, prefix, `${prefix}~`))[0]?.[0] : undefined
    const generation = head?.generation ?? stray?.split('!')[1]
    const entries = generation === undefined ? [] : await readAll(db, `${prefix}${generation}!`, `${prefix}${generation}"`)
    return new LevelJournal(db, options, head, headText, generation ?? numbered(0), entries)
  } catch (cause) {
    release(db)
    await options.onEnd?.()
    if (isGossipError(cause)) throw cause
    // abstract-level says only "Database failed to open", and has the reason as its cause.
    const why = [cause, reportable(cause).cause].filter(Boolean).map(messageOf).join(': ')
    throw new GossipError('ERR_DISK', `the database cannot be read: ${why}; nothing was changed.`, { cause })
  }
}

class LevelJournal implements Journal {
  readonly durable: Durable
  readonly doubt: string | null
  readonly damaged: boolean
  readonly damage: Damage | null
  readonly isScrubDue: boolean
  onFault: ((error: Error) => void) | null = null
  #source: Source | null = null
  #generation: string
  readonly #folder: string | undefined
  readonly #sumAtOpen: number | undefined
  /** The head that the last check has found. */
  #headText: string | undefined
  #isStarted = false
  #isUnsynced = false
  private readonly queue = new SerialQueue('the database')
  #cancelSync: (() => void) | null = null
  /** The stamps of this journal are this random prefix and a counter. */
  readonly #stampPrefix = `${hexOf(16)} `
  #stampCount = 0
  /** Set for good when another journal has written to the database. */
  #lost: GossipError | null = null

  constructor(
    private readonly db: LevelDatabase,
    private readonly options: LevelJournalOptions,
    head: Head | null,
    private readonly headTextAtOpen: string | undefined,
    generation: string,
    private entries: [key: string, value: string][]
  ) {
    this.durable = options.durable
    const folder = options.findFolder?.()
    this.#folder = folder?.identity
    this.#generation = generation
    const keyAt = this.#keyOf('').length
    this.#sumAtOpen = db.getMany && entries.reduce((sum, [key, value]) => summed(sum, key.slice(keyAt), value), 0)
    this.damaged = head === null ? entries.length > 0 : isOtherSum(head.sum, this.#sumAtOpen)
    this.damage = this.damaged ? damageOf(db) : null
    if (this.damaged) this.doubt = 'the database is damaged'
    else if (head === null) this.doubt = 'there was no journal'
    else if (head.folder !== undefined && folder?.isSame(head.folder) === false) this.doubt = 'the database is a copy'
    else this.doubt = options.doubtAfter?.(head, head.clean, options.boot) ?? null
    this.isScrubDue = head !== null && (head.isScrubDue === true || !head.clean) && rootOf(db)?.compactRange !== undefined
  }

  /** @internal */
  [inspect](): unknown {
    return { durable: this.durable, isClosed: this.queue.isClosed }
  }

  get source(): Source | null {
    return this.#source
  }

  /** Until now a store could refuse the entries, and another one load them. */
  set source(source: Source | null) {
    this.#source = source
    if (source !== null) this.entries = []
  }

  load(each: Each): void {
    atOnce(this.loadInSteps(each))
  }

  loadInSteps(each: Each): Work {
    checkUnused(this)
    return entriesInSteps(this.entries, each, this.#keyOf('').length)
  }

  write(entries: readonly Entry[], done: Done): void {
    if (entries.length === 0) return this.queue.add(() => this.#verify(), done)
    const batch = new Map(entries)
    this.queue.add(() => this.#guarded(async () => {
      const operations = [...batch].map(([key, value]): LevelOperation => {
        return value === null ? { type: 'del', key: this.#keyOf(key) } : { type: 'put', key: this.#keyOf(key), value }
      })
      operations.push(this.#head(false, await this.#sumAfter(batch)))
      await this.#put(operations, this.durable === 'sync')
      this.#isStarted = true
      if (this.durable === 'batch') this.#syncSoon()
    }), done)
  }

  rewrite(done: Done): void {
    this.queue.add(() => this.#guarded(() => this.#rewrite()), done)
  }

  /** Removes what interrupted rewrites have left, and makes LevelDB drop replaced values. */
  scrub(done: Done): void {
    this.queue.add(() => this.#guarded(() => this.#clearOthers()), (error) => {
      if (error !== null) return done(error)
      compactLevel(this.db, prefix, `${prefix}~`, this.options.log).then(() => done(null), (cause: unknown) => {
        const message = `the database could not be compacted: ${messageOf(cause)}; it may hold removed entries.`
        done(new GossipError('ERR_DISK', message, { cause: withoutAdvice(cause) }))
      })
    })
  }

  close(done: Done = () => {}): void {
    if (this.queue.isClosed) return queueMicrotask(() => done(null))
    this.queue.add(async () => {
      this.queue.isClosed = true
      this.#cancelSync?.()
      release(this.db)
      try {
        if (this.#isStarted) await this.#syncHead(true)
      } finally {
        await this.options.onEnd?.()
      }
    }, done)
  }

  /** Calls `close`, for `await using`. */
  [asyncDispose](): Promise<void> {
    return promiseOf((done) => this.close(done))
  }

  /** Runs a write, unless another journal has written to the database. */
  async #guarded(write: () => Promise<unknown>): Promise<unknown> {
    if (this.options.verify === 'after failure') {
      try {
        return await write()
      } catch {
        // The check reconnects. A lasting failure is thrown by the check or by the second try.
      }
    }
    await this.#verify()
    await write()
    // The write may have gone to a log that the app or another journal has torn.
    return this.options.log?.repair()
  }

  /**
   * Checks that the database is as this journal left it. Writes all entries again if the browser
   * has deleted them.
   *
   * @throws GossipError `ERR_LOCKED` once another journal has written. Its host continued as the same
   * author, so a write from here would replace its changes.
   */
  async #verify(): Promise<void> {
    if (this.#lost !== null) throw this.#lost
    const headText = this.#headText = await readHead(this.db)
    if (!this.#isStarted && headText === this.headTextAtOpen) return
    if (headText === undefined) {
      await this.#rewrite()
      this.#headText = await readHead(this.db)
      return
    }
    if (headText.includes(this.#stampPrefix)) return
    await this.options.onEnd?.()
    const problem = 'another page or thread wrote to this journal, so this one stores nothing more'
    this.#lost = new GossipError('ERR_LOCKED', `${problem}. Reload or restart it.`)
    throw this.#lost
  }

  async #rewrite(): Promise<void> {
    const [before, next] = [this.#generation, numbered(parseInt(this.#generation, 36) + 1)]
    // An aborted rewrite may have left entries.
    await this.#clear(next)
    let chunk = new Map<string, string>()
    let sum: number | undefined = this.#sumAtOpen && 0
    const takeChunk = async (): Promise<LevelOperation[]> => {
      const taken = chunk
      chunk = new Map()
      // The source may repeat an entry.
      sum = await this.#sumWith(sum, taken, next)
      return [...taken].map(([key, value]) => ({ type: 'put', key: this.#keyOf(key, next), value }))
    }
    for (const [key, value] of this.source?.entries() ?? []) {
      if (chunk.set(key, value).size < chunkEntries) continue
      // With a checksum, entries without a head would look damaged after a crash. A page has none, and must
      // not read here: a read takes its lost lock again, and the next write would not fail.
      if (sum !== undefined && await readHead(this.db) === undefined) await this.#put([this.#head(false, 0)], true)
      // LevelDB closes a full log without a sync, so the head's sync would not cover this batch.
      await this.#put(await takeChunk(), true)
    }
    await this.#put([...await takeChunk(), this.#head(false, sum, next)], true)
    this.#generation = next
    this.#isStarted = true
    await this.#clear(before)
  }

  #syncSoon(): void {
    this.#isUnsynced = true
    this.#cancelSync ??= realTime.after(this.options.syncMs, () => {
      this.#cancelSync = null
      this.syncNow(() => {})
    }, true)
  }

  syncNow(done: Done): void {
    this.queue.add(async () => {
      if (this.#isUnsynced) await this.#syncHead(false)
      this.#isUnsynced = false
    }, (error) => {
      if (error !== null && !this.queue.isClosed) this.onFault?.(error)
      done(error)
    })
  }

  /** Writes the head with `sync`, which also puts all earlier batches on the disk. */
  #syncHead(isClosing: boolean): Promise<unknown> {
    return this.#guarded(async () => this.#put([this.#head(isClosing, await this.#sumAfter(new Map()))], true))
  }

  /** Returns the checksum after a batch. It begins with the stored one, because a batch that has failed may be stored too. */
  #sumAfter(batch: ReadonlyMap<string, string | null>): Promise<number | undefined> {
    const text = this.#headText
    return this.#sumWith(text === this.headTextAtOpen ? this.#sumAtOpen : parseHead(text)?.sum, batch, this.#generation)
  }

  async #sumWith(
    sum: number | undefined,
    batch: ReadonlyMap<string, string | null>,
    generation: string
  ): Promise<number | undefined> {
    if (sum === undefined || batch.size === 0) return sum
    const olds = await this.db.getMany?.([...batch.keys()].map((key) => this.#keyOf(key, generation)), encodings) ?? []
    return [...batch].reduce((all, [key, value], i) => summed(summed(all, key, olds[i], -1), key, value), sum)
  }

  #put(operations: LevelOperation[], sync: boolean): Promise<unknown> {
    return writeThrough(this.options.log, () => this.db.batch(operations, { ...encodings, sync }), sync)
  }

  #clear(generation: string): Promise<unknown> {
    return this.#clearRange(this.#keyOf('', generation), `${prefix}${generation}"`)
  }

  async #clearOthers(): Promise<void> {
    await this.#clearRange(prefix, this.#keyOf(''))
    await this.#clearRange(`${prefix}${this.#generation}"`, `${prefix}~`)
  }

  #clearRange(gte: string, lt: string): Promise<unknown> {
    return writeThrough(this.options.log, () => this.db.clear({ ...encodings, gte, lt }))
  }

  #head(clean: boolean, sum: number | undefined, generation = this.#generation): LevelOperation {
    const { boot, durable } = this.options
    const stamp = `${this.#stampPrefix}${this.#stampCount += 1}`
    const isScrubDue = this.source?.isScrubDue === true || undefined
    const head: Head = { version, generation, boot, durable, clean, folder: this.#folder, isScrubDue, stamp, sum }
    return { type: 'put', key: headKey, value: JSON.stringify(head) }
  }

  #keyOf(key: string, generation = this.#generation): string {
    return `${prefix}${generation}!${key}`
  }
}

function isOtherSum(stored: number | undefined, found: number | undefined): boolean {
  return stored !== undefined && found !== undefined && stored !== found
}

function damageOf(db: LevelDatabase): Damage {
  return { path: rootOf(db)?.location ?? '', at: null, isCorrupt: true }
}

function writeThrough(log: LogGuard | undefined, run: () => Promise<unknown>, isSynced = false): Promise<unknown> {
  return log?.write(run, isSynced) ?? run()
}

/** Formats a generation so that the text order equals the numeric order. */
function numbered(generation: number): string {
  return generation.toString(36).padStart(8, '0')
}

/** What a sublevel, and classic-level, have beyond `LevelDatabase`. */
type Compactable = {
  db?: Compactable
  prefix?: string
  location?: string
  compactRange?(start: string, end: string, options: LevelEncodings): Promise<unknown>
  approximateSize?(start: string, end: string, options: LevelEncodings): Promise<number>
}

/** A user's own database may have fields `prefix` and `db` with another meaning. */
export function rootOf(db: LevelDatabase & Compactable): Compactable | undefined {
  return (db.prefix ?? '') === '' ? db : typeof db.db === 'object' ? db.db : undefined
}

/** Returns the open databases of the same root by their prefixes, and the database's own prefix. */
function placeOf(db: LevelDatabase & Compactable): [twins: MultiMap<LevelDatabase>, place: string] {
  const root = rootOf(db) ?? db
  const twins = openPrefixes.get(root) ?? new MultiMap()
  openPrefixes.set(root, twins)
  return [twins, db.prefix ?? '']
}

function release(db: LevelDatabase): void {
  const [twins, place] = placeOf(db)
  twins.delete(place, db)
}

/**
 * Rewrites the files of a range of keys, if the database can. `first` and `last` must be unused keys.
 *
 * LevelDB rewrites its oldest files only if a newer one overlaps them. The removal of both keys makes
 * such a file.
 */
export async function compactLevel(db: LevelDatabase & Compactable, first: string, last: string, log?: LogGuard): Promise<void> {
  const [outer, root] = [db.prefix ?? '', rootOf(db)]
  if (root?.compactRange === undefined) return
  await log?.prepareCompaction()
  await root.compactRange(outer + first, outer + last, encodings)
  await writeThrough(log, () => db.batch([first, last].map((key) => ({ type: 'del', key })), { ...encodings, sync: false }))
  await root.compactRange(outer + first, outer + last, encodings)
}

async function readAll(db: LevelDatabase, gte: string, lt: string): Promise<[key: string, value: string][]> {
  const iterator = db.iterator({ ...encodings, gte, lt })
  const all: [string, string][] = []
  try {
    for (let some = await iterator.nextv(chunkEntries); some.length > 0; some = await iterator.nextv(chunkEntries)) {
      all.push(...some)
    }
  } finally {
    await iterator.close()
  }
  return all
}

async function readHead(db: LevelDatabase): Promise<string | undefined> {
  // An iterator costs three round trips to LevelDB's threads.
  return db.getMany ? (await db.getMany([headKey], encodings))[0] : (await readAll(db, headKey, prefix))[0]?.[1]
}

/**
 * @throws GossipError `ERR_JOURNAL` for a newer format, or for a value that is not a head record.
 */
function parseHead(text: string | undefined): Head | null {
  if (text === undefined) return null
  let head: Partial<Head> | null = null
  try {
    head = parseJson(text) as Partial<Head> | null
  } catch {
    // The error is thrown below.
  }
  if (head?.version === version && typeof head.generation === 'string' && typeof head.clean === 'boolean') return head as Head
  const problem = `the database has a journal of format ${shown(head?.version)}, and this version knows ${version}`
  const remedy = head?.version === 2 ? 'Open it with keepNode' : 'Use the version that wrote it or a newer one'
  throw new GossipError('ERR_JOURNAL', `${problem}; nothing was changed. ${remedy}.`)
}
