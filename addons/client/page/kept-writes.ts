/**
 * Stores a page's unanswered writes in IndexedDB, for the option `keep`.
 *
 * Each page has one record (write-log.ts), and holds the Web Lock of that record. A record with a
 * free lock was left by a closed page. The page that gets this lock adopts the writes, and goes on
 * in that record, so that a reload rewrites nothing.
 *
 * A save appends what has changed. It rewrites the record instead if most of that is outdated, or if
 * the page cannot be sure what the disk has.
 *
 * A `Confirmation` is a key of its own, and has no lock. Neither has the key of the last user.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import type { Time } from '../../../lib/base/time.js'
import type { Confirmation, Others } from './lent-writes.js'
import type { WriteOutbox } from './outbox.js'
import type { Pending } from './pending-writes.js'
import { uniqueName, type Db, type DbKeys, type DbRequest, type DbStore, type DbTransaction, type Scope } from './globals.js'
import { isLog, logName, recordsOf, WriteLog, type Part, type State } from './write-log.js'

const storeName = 'writes'
const userKey = '[]'

/** How long the database may take to open. No write is sent meanwhile. */
const openMs = 5_000

/** The result of reading a record. After an `error`, `log` has no writes. */
type Found = { log: WriteLog; error: Error | null }

export class KeptWrites {
  isClosed = false
  /** The names of the records that this page owns. It writes the first, and deletes the others. */
  #owned: [string, ...string[]]
  /** The first of those records; null if the next save must rewrite it. */
  #log: WriteLog | null = null
  readonly #locked: Promise<unknown>
  #unlock = (): void => {}
  readonly #unlocked = new Promise<void>((resolve) => {
    this.#unlock = resolve
  })
  #db: Promise<Db> | null = null
  /** Whether the database was ever open. If not, this page has no record. */
  #wasOpen = false
  /** The functions that reject the running calls of `#whileOpen`. */
  readonly #rejects = new Set<(error: Error) => void>()
  /**
   * Each state that the disk may have, the oldest first: the last successful save, the adopted
   * records, and the running saves. Of a failed save, only its key remains.
   */
  #states: State[] = []
  /** The keys of the confirmations that the next `save` adds, and of those that it deletes. */
  readonly #confirmed: string[] = []
  #discarded: string[] = []
  readonly #scope: Scope
  readonly #time: Time
  readonly #name: string
  readonly #outbox: WriteOutbox

  /** If the browser lacks or forbids IndexedDB or Web Locks, all calls reject. */
  constructor(scope: Scope, time: Time, name: string, outbox: WriteOutbox) {
    this.#time = time
    this.#scope = scope
    this.#name = name
    this.#outbox = outbox
    outbox.onChange = (one, isKept) => this.#log?.note(one, isKept)
    this.#owned = [logName(uniqueName(scope))]
    this.#locked = this.#lock(this.#owned[0])
    // The first transaction reports the failure.
    this.#locked.catch(() => {})
  }

  /** Whether a record may hold this write without its present number, or a write in place of this placeholder. */
  mayContradict({ write, sent }: Pending): boolean {
    const key = write ?? sent
    return this.#states.some(({ numbers }) => numbers.has(key) && (!sent || numbers.get(key) !== sent))
  }

  /**
   * Calls `onFind` with the writes of each closed page, and with what the other pages have stored at that
   * moment, and with the last user, unless this page is closed by then. The next `save` merges the records of the closed pages.
   *
   * Resolves with the errors of the records that it could not read. Those records are left for a
   * later call, unless the browser says that they are lost permanently.
   */
  async adopt(onFind: (adopted: Pending[][], others: Others, user: string | undefined) => void): Promise<Error[]> {
    const { free, keys, records, user } = await this.#search()
    if (this.isClosed) return []
    const adopted = free.flatMap((name) => records.get(name)?.log ?? [])
    for (const log of adopted) this.#own(log)
    const writes = [...records].flatMap(([name, { log }]) => this.#owned.includes(name) ? [] : log.writes)
    const confirmations = keys.filter((key) => key.startsWith('["')).map((key) => parseJson(key) as Confirmation)
    onFind(adopted.map((log) => log.writes), { writes, confirmations }, user)
    return [...records.values()].flatMap(({ error }) => error ?? [])
  }

  /** Stores who is connected, for a later page that writes before it connects. '' is a guest. */
  async saveUser(user: string): Promise<void> {
    await this.#transact((store) => user === '' ? store.delete(userKey) : store.put(user, userKey))
  }

  /** Stores a confirmation with the next `save`, which also removes the confirmed write. */
  confirm(confirmation: Confirmation): void {
    this.#confirmed.push(JSON.stringify(confirmation))
  }

  /** Deletes confirmations with the next `save`, which also stores the removals that wait for them. */
  discard(confirmations: readonly Confirmation[]): void {
    this.#discarded = confirmations.map((one) => JSON.stringify(one))
  }

  /** Stores the outbox, and deletes the adopted records, in one transaction. */
  save(): Promise<void> {
    const { shared } = this.#outbox.removalGate
    if (this.#log?.canAppend) {
      const part = this.#log.takePart(shared)
      if (!this.#log.isWasteful) return this.#store(part, this.#log.state)
    }
    const log = this.#log = new WriteLog(this.#owned[0])
    for (const one of this.#outbox.kept) log.note(one)
    return this.#store(log.takePart(shared))
  }

  /** Deletes this page's records. */
  erase(): Promise<void> {
    this.#log = null
    return this.#store(new WriteLog(this.#owned[0]).takePart({}))
  }

  /**
   * Saves the outbox, and leaves its writes to the next page.
   *
   * The locks are released as soon as the transaction has begun. A page that is being left runs no
   * more callbacks, and later transactions wait for this one.
   *
   * Each further call leaves another record. The database stays open for that, because a page that
   * is being left cannot open it again.
   */
  close(): Promise<void> {
    this.isClosed = true
    const saved = this.save()
    this.#owned = [logName(uniqueName(this.#scope))]
    this.#log = null
    // The next page may go on in these records, so a further call must not delete them.
    for (const state of this.#states) state.keys = []
    void (this.#db ?? this.#locked).then(this.#unlock, this.#unlock)
    return saved
  }

  /** Takes over a closed page's record. If it can be continued, this page's writes move there. */
  #own(log: WriteLog): void {
    this.#states.push(log.state)
    if (!log.canAppend) return void this.#owned.push(log.name)
    this.#owned.unshift(log.name)
    this.#log = log
    for (const one of this.#outbox.kept) log.note(one)
  }

  /** Adds a part to `base`, and deletes all else that this page owns. */
  async #store({ key, text, state, commit }: Part, base?: State): Promise<void> {
    // Deleting a range is slow in Chromium after many recent deletions, so this deletes the keys one by one.
    const deleted = [...this.#states.flatMap((other) => other === base ? [] : other.keys), ...this.#discarded.splice(0)]
    const confirmed = this.#confirmed.splice(0)
    if (text === null && !this.#wasOpen) return
    this.#states.push(state)
    try {
      await this.#transact((store) => {
        for (const one of deleted) store.delete(one)
        for (const one of confirmed) store.put('[]', one)
        if (text !== null) store.put(text, key)
      })
      this.#states.splice(0, this.#states.indexOf(state) + 1, commit())
    } catch (error) {
      this.#states = this.#states.filter((other) => other !== state)
      // A browser that loses its connection may have committed the part, so the next save deletes it.
      if (!this.#states.some(({ keys }) => keys.includes(key))) this.#states.unshift({ keys: state.keys, numbers: new Map() })
      throw error
    }
    // The database was opened again for this part, and may have lost the earlier ones.
    if (base !== undefined && this.#log === null && !this.isClosed) await this.save()
  }

  #keysOf(record: string): DbKeys {
    return isLog(record) ? (this.#scope.IDBKeyRange as NonNullable<Scope['IDBKeyRange']>).bound(record, `${record}~`) : record
  }

  /** Returns the names of the other pages' records among these keys. */
  #foreignIn(keys: readonly string[]): string[] {
    return [...recordsOf(keys).keys()].filter((name) => !this.#owned.includes(name))
  }

  /**
   * Locks the records of closed pages, and then reads those of all other pages. `free` lists the
   * records whose locks it keeps. It frees the other locks, so that any page can try again.
   */
  async #search(): Promise<{ free: string[]; keys: string[]; records: Map<string, Found>; user: string | undefined }> {
    const releases = new Map<string, () => void>()
    const lock = (key: string): Promise<boolean> => this.#lock(key, new Promise((resolve) => releases.set(key, resolve)))
    try {
      const [listed, user] = await this.#transact((store) => [store.getAllKeys(), store.get(userKey)] as const)
      let keys = listed.result
      const locked: string[] = []
      for (const name of this.#foreignIn(keys)) if (await lock(name)) locked.push(name)
      let records = new Map<string, Found>()
      // Writes may move to a new record between two transactions. Then all records are read again,
      // including those that have vanished, because a busy page's record soon returns.
      while (!this.isClosed && this.#foreignIn(keys).some((name) => !records.has(name))) {
        const wanted = this.#foreignIn([...records.keys(), ...keys])
        const [names, reads] = await this.#transact((store) =>
          [store.getAllKeys(), wanted.map((name) => readRecord(name, store.getAll(this.#keysOf(name))))] as const
        )
        keys = names.result
        const stored = recordsOf(keys)
        const found = await this.#whileOpen(Promise.all(reads.map((read) => read(stored))))
        records = new Map(wanted.map((key, i) => [key, found[i] as Found]))
      }
      const free = locked.filter((key) => !isTemporary(records.get(key)?.error))
      for (const key of free) releases.delete(key)
      return { free, keys, records, user: user.result as string | undefined }
    } finally {
      for (const release of releases.values()) release()
    }
  }

  /** Resolves with whether the lock of a record was free. This page then holds it until `close`, or until `released`. */
  #lock(key: string, released = this.#unlocked): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const locks = this.#scope.navigator?.locks
      if (locks === undefined) throw new Error('Web Locks need HTTPS or localhost')
      locks.request(`${this.#name} ${key}`, { ifAvailable: true }, (lock) => {
        resolve(lock !== null)
        return lock && Promise.race([this.#unlocked, released])
      }).catch(reject)
    })
  }

  /** Runs a transaction, and resolves when it is on the disk. Transactions keep their order. */
  #transact<Result>(run: (store: DbStore) => Result, isRetry = false): Promise<Result> {
    const opened = this.#db ??= this.#locked.then(() => this.#open())
    return opened.then((db) => {
      try {
        return this.#whileOpen(committed(db.transaction(storeName, 'readwrite', { durability: 'strict' }), run))
      } catch (error) {
        if (isRetry) throw error
        // Safari closes connections without the event `close`.
        if (this.#db === opened) this.#db = this.#log = null
        return this.#transact(run, true)
      }
    })
  }

  /**
   * Settles as `running` does, but rejects when the browser closes the database. Chromium may then
   * never end a committed transaction.
   */
  #whileOpen<Result>(running: Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.#rejects.add(reject)
      void running.then(resolve, reject).then(() => this.#rejects.delete(reject))
    })
  }

  #open(): Promise<Db> {
    return new Promise((resolve, reject) => {
      const request = (this.#scope.indexedDB as NonNullable<Scope['indexedDB']>).open(this.#name)
      // A browser may never answer. Calls then fail, until it does.
      const cancel = this.#time.after(openMs, () => reject(new Error(`IndexedDB did not open within ${openMs} ms`)))
      request.onupgradeneeded = () => request.result.createObjectStore(storeName)
      request.onerror = () => {
        cancel()
        this.#db = null
        reject(request.error)
      }
      request.onsuccess = () => {
        const db = request.result
        // After either event, the next call opens the database again, which may be empty by then.
        db.onversionchange = () => {
          db.close()
          this.#db = this.#log = null
        }
        db.onclose = () => {
          this.#db = this.#log = null
          for (const fail of this.#rejects) fail(new Error('the browser closed the database'))
          this.#rejects.clear()
        }
        cancel()
        this.#wasOpen = true
        this.#db = Promise.resolve(db)
        resolve(db)
      }
    })
  }
}

function committed<Result>(transaction: DbTransaction, run: (store: DbStore) => Result): Promise<Result> {
  return new Promise((resolve, reject) => {
    const result = run(transaction.objectStore(storeName))
    transaction.oncomplete = () => resolve(result)
    transaction.onabort = () => reject(transaction.error)
    transaction.commit()
  })
}

/** Returns the function that reads a requested record once the transaction is complete. */
function readRecord(name: string, request: DbRequest<string[]>): (keys: Map<string, string[]>) => Promise<Found> {
  const ended = new Promise<void>((resolve) => {
    request.onsuccess = resolve
    request.onerror = (event) => {
      // Otherwise the requests for the other records would fail too.
      event.preventDefault()
      resolve()
    }
  })
  return async (keys) => {
    // Chromium stores a large record in a file, which it may still be reading.
    if (request.readyState === 'pending') await ended
    const error = request.error as Error | null
    return { log: new WriteLog(name, keys.get(name), error ? [] : request.result), error }
  }
}

/** Whether a later read may succeed. `NotReadableError` says that the record's file was deleted. */
function isTemporary(error: Error | null | undefined): boolean {
  return error != null && error.name !== 'NotReadableError'
}
