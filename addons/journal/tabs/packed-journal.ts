/**
 * The journal of `keepNode`, of a page's room, or of the rooms' index: packs in a fenced database.
 *
 * Format 1 has a record for each entry. Opening a journal packs these *loose* entries, some in each
 * transaction. If one fails, or little space is free, the rest stay in use beside the packs until
 * a later opening.
 *
 * If the user clears the site's data, an open journal writes its entries again. But the app's keys
 * are gone, so no later store may be able to load them. Such a journal carries a mark, which lets
 * `discardIfCleared` empty it. The mark goes once a page that began after the clearing uses it.
 */
import { GossipError } from '../../../lib/base/errors.js'
import { expendable } from '../../common/evictable-caches.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { ignore } from '../../../lib/base/pull.js'
import { atOnce, type Work } from '../../../lib/base/slices.js'
import { warn } from '../../../lib/base/warn.js'
import { keyRange, storageError, type Store } from '../level/indexed-db-promises.js'
import { checkUnused, SerialQueue } from '../serial-queue.js'
import type { Done, Each, Entry, Journal, Source } from '../../../lib/protocol/persistence/journal.js'
import { OtherOwnerError } from '../../../lib/protocol/persistence/other-owner.js'
import { entriesInSteps } from '../read-in-steps.js'
import { clearData, FencedDatabase, firstDataKey, looseKey, type DatabaseHooks } from './fenced-database.js'
import { EntryPacks, type Pack, type PackChanges } from './entry-packs.js'
import { partingEntries, PartingWrites, removeParting, type Parting } from './parting-writes.js'
import type { TabLock } from './tab-lock.js'

const packPrefix = 'pack '

/** Characters that one transaction packs. In Chromium, a large one takes three times its size of the quota, even if it fails. */
const stepChars = 200_000

export type JournalHooks = Omit<DatabaseHooks, 'onClosed'> & {
  /** Called when the browser has deleted the database. The journal writes its entries again. */
  onCleared?(): void
  /** Called before each step that packs loose entries, with the number that is left. */
  onPacking?(left: number): void
  /** The journal's `close` ends with this. */
  onEnd?(): Promise<void>
}

export class PackedJournal implements Journal {
  readonly durable = 'sync'
  readonly damaged = false
  doubt: string | null = null
  source: Source | null = null
  onFault: ((error: Error) => void) | null = null
  readonly #database: FencedDatabase
  readonly #queue = new SerialQueue('the database')
  #packs = new EntryPacks()
  readonly #loose = new Map<string, string>()
  /** The start of the keys of loose records. */
  #loosePrefix = ''
  #isCleared = false
  #stopWatching: () => void = ignore
  readonly #parting: PartingWrites
  /** Whether a batch is being written; null before a room's first one, for which the index may have to be written first. */
  #isWriting: boolean | null = null

  private constructor(private readonly name: string, private readonly lock: TabLock, private readonly hooks: JournalHooks) {
    this.#database = new FencedDatabase(name, lock, { ...hooks, onClosed: () => this.#verify() })
    this.#parting = new PartingWrites(name, () => this.#collectParting())
  }

  /** Rejects with `ERR_LOCKED` if the lock is lost, `ERR_JOURNAL` for a newer format, or `ERR_DISK`. */
  static async open(name: string, lock: TabLock, hooks: JournalHooks = {}): Promise<PackedJournal> {
    const journal = new PackedJournal(name, lock, hooks)
    try {
      await new Promise<void>((resolve, reject) => journal.#queue.add(() => journal.#read().then(resolve, reject), ignore))
    } catch (cause) {
      await new Promise((done) => journal.close(done))
      throw storageError(cause)
    }
    journal.#stopWatching = lock.watch(() => journal.#verify())
    return journal
  }

  /** The host's name that is stored in the database. */
  get host(): string {
    return this.#database.host
  }

  /**
   * Call it when a server says as whom it has admitted the page. The journal belongs to the first such user.
   *
   * @throws GossipError `ERR_JOURNAL` for any other user, whose login would send the first one's writes.
   */
  bindUser(user: string): void {
    const database = this.#database
    if (database.user === user) return
    if (database.user !== undefined) {
      const remedy = "Put the user into the journal's name, and let the server name a user the same at each connection."
      throw new GossipError('ERR_JOURNAL', `this journal belongs to another user, so nothing was sent or received. ${remedy}`)
    }
    database.user = user
    this.#queue.add(() => this.#withRepair(() => database.write(ignore)), ignore)
  }

  /** Call it if this page knows that the journal has existed. If it is new now, the site's data was cleared. */
  expectUsed(): void {
    if (this.#database.isNew) this.#database.markCleared()
  }

  /**
   * Call it when a store has loaded the journal, because that store may never write. An old mark then
   * goes. A new database gets its first write, so that a clearing can be told from a first visit.
   */
  noteLoaded(): void {
    this.#isWriting ??= false
    const database = this.#database
    if (database.isNew || database.isMarkedCleared) this.#queue.add(() => this.#withRepair(() => database.write(ignore)), ignore)
  }

  /**
   * Empties a journal that a store has refused, if it carries the mark of a clearing. Resolves with
   * whether it has. Then open the journal again.
   */
  async discardIfCleared(): Promise<boolean> {
    if (!this.#database.isMarkedCleared) return false
    this.#database.unmarkCleared()
    await this.#replace([]).catch((cause: unknown) => Promise.reject(storageError(cause)))
    warn("a journal from before the site's data was cleared does not fit this store, so it is discarded.")
    return true
  }

  load(each: Each): void {
    atOnce(this.loadInSteps(each))
  }

  loadInSteps(each: Each): Work {
    checkUnused(this)
    return entriesInSteps(this.#entries(), each)
  }

  write(entries: readonly Entry[], done: Done): void {
    const batch = [...entries]
    if (batch.length === 0) return this.#queue.add(() => this.#repair(), done)
    this.#isWriting = true
    this.#parting.update()
    this.#queue.add(() => this.#withRepair(() => this.#write(batch)), (error) => {
      this.#isWriting = false
      done(error)
      this.#parting.update()
    })
  }

  rewrite(done: Done): void {
    this.#parting.update()
    this.#queue.add(() => this.#withRepair(() => this.#replace(this.source?.entries() ?? [])), done)
  }

  close(done: Done): void {
    if (this.#queue.isClosed) return queueMicrotask(() => done(null))
    this.#queue.add(async () => {
      this.#queue.isClosed = true
      this.#stopWatching()
      this.#parting.stop()
      // A closed store that the application keeps must not keep these too.
      this.#packs = new EntryPacks()
      await this.#database.disconnect()
      await this.hooks.onEnd?.()
    }, done)
  }

  #entries(): Entry[] {
    return [...this.#loose, ...this.#packs.entries()]
  }

  #collectParting(): Parting | null {
    const entries = this.#isWriting === null || this.lock.lost !== null ? null : this.source?.partingEntries?.() ?? null
    return entries && [this.#database.heads.slice(0, this.#isWriting === true ? 2 : 1), entries]
  }

  async #read(): Promise<void> {
    await this.#database.open()
    const records = await this.#database.read()
    const oldHead = records.get(looseKey) as string | undefined
    const prefix = oldHead === undefined ? null : `${firstDataKey}${(parseJson(oldHead) as { generation: string }).generation}!`
    const packs: PackChanges = new Map()
    for (const [key, value] of records) {
      if (key.startsWith(packPrefix)) packs.set(Number(key.slice(packPrefix.length)), value as Pack)
      else if (prefix !== null && key.startsWith(prefix)) this.#loose.set(key.slice(prefix.length), value as string)
    }
    this.#packs.apply(packs)
    this.#loosePrefix = prefix ?? ''
    const parting = partingEntries(this.name, this.#database.headAtOpen)
    if (parting.length > 0) await this.#retried(() => this.#write(parting)).catch(warnOfLoss)
    removeParting(this.name)
    if (packs.size + this.#loose.size === 0) this.doubt = 'there was no journal'
    if (packs.size < records.size && this.#database.canWrite) await this.#packLoose().catch(ignore)
  }

  /** Each step needs spare space, because Chromium frees the space of deleted records only much later. */
  async #packLoose(): Promise<void> {
    let step: Entry[] = []
    let chars = 0
    // They are in the order of their keys, and one deletion of a range costs far less than many of keys.
    for (const [key, value] of this.#loose) {
      if (chars >= stepChars) {
        this.hooks.onPacking?.(this.#loose.size)
        if (!await this.#database.hasSpareSpace()) return
        const range = keyRange(this.#loosePrefix + (step[0]?.[0] ?? ''), this.#loosePrefix + key)
        await this.#write(step, [range])
        step = []
        chars = 0
      }
      step.push([key, value])
      chars += key.length + value.length
    }
    if (await this.#database.hasSpareSpace()) await this.#write(step, [keyRange(firstDataKey, packPrefix)])
  }

  /** `looseRanges` must cover the loose records of the entries. By default, each is deleted singly. */
  async #write(entries: readonly Entry[], looseRanges?: unknown[]): Promise<void> {
    const changes = this.#packs.plan(entries)
    const loose = entries.filter(([key]) => this.#loose.has(key))
    await this.#database.write((store) => {
      for (const one of looseRanges ?? loose.map(([key]) => this.#loosePrefix + key)) store.delete(one)
      putPacks(store, changes)
    })
    for (const [key] of loose) this.#loose.delete(key)
    this.#packs.apply(changes)
  }

  async #replace(entries: Iterable<Entry>): Promise<void> {
    const packs = new EntryPacks()
    const changes = packs.plan(entries)
    await this.#database.write((store) => {
      clearData(store)
      putPacks(store, changes)
    })
    packs.apply(changes)
    this.#packs = packs
    this.#loose.clear()
    this.#isCleared = false
  }

  #withRepair(write: () => Promise<void>): Promise<void> {
    // A store has loaded the journal. If its page began after a clearing, the app's keys have survived that.
    this.#database.unmarkCleared(performance.timeOrigin)
    return this.#retried(write)
  }

  async #retried(write: () => Promise<void>): Promise<void> {
    try {
      if (this.#database.canWrite) return await write()
    } catch (error) {
      // A lasting failure is thrown by the repair, or by the second try.
      if ((error as Error | null)?.name === 'QuotaExceededError') { for (const drop of expendable) await drop() }
    }
    await this.#repair()
    await write()
  }

  /** Connects again, and restores what the browser has deleted. */
  async #repair(): Promise<void> {
    if ((await this.#database.reconnect()).wasCleared) {
      this.#isCleared = true
      this.hooks.onCleared?.()
    }
    if (this.#isCleared) await this.#replace(this.#entries())
  }

  #verify(): void {
    this.write([], (error) => {
      if (error !== null && !this.#queue.isClosed) this.onFault?.(error)
    })
  }
}

/** Whether lost keys or a lost host name explain a failed load. After other refusals, the right options still load the journal. */
export function isOfOtherOwner(error: unknown): boolean {
  return error instanceof OtherOwnerError
}

function warnOfLoss(error: unknown): void {
  warn(`the last writes of the previous page could not be stored, and are lost: ${String(error)}`)
}

function putPacks(store: Store, changes: PackChanges): void {
  for (const [number, pack] of changes) {
    if (pack === null) store.delete(packPrefix + number)
    else store.put(pack, packPrefix + number)
  }
}
