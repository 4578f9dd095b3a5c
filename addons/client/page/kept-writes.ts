/**
 * Stores a page's unanswered writes in IndexedDB, for the option `keep`.
 *
 * Each page has one record, and holds the Web Lock of that record. A record with a free lock was
 * left by a closed page. The page that gets this lock adopts the writes.
 *
 * A `Confirmation` is the key of a record without writes, which has no lock. The key of the last
 * user's record has the same form.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import type { Time } from '../../../lib/base/time.js'
import type { Confirmation, Others } from './lent-writes.js'
import type { Pending, Write } from './pending-writes.js'
import { uniqueName, type Db, type DbStore, type DbTransaction, type Scope } from './globals.js'

const storeName = 'writes'
const userKey = '[]'

/** How long the database may take to open. No write is sent meanwhile. */
const openMs = 5_000

/** A write in a record. Pages up to 0.17.0 stored some writes as `edit`, with a placeholder in `write`. */
type Stored = Pending & { edit?: Write | null }

/** What a record holds: the number of each write, and as keys of their own the numbers that have a write. */
type State = Map<Write | Pending['sent'], Pending['sent']>

/** The result of reading a record. After an `error`, `writes` is empty. */
type Found = { writes: Pending[]; error: Error | null }

export class KeptWrites {
  isClosed = false
  /** The keys of the records that this page owns. It writes the first, and deletes the others. */
  #keys: string[]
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
   * records, and the running saves.
   */
  #states: State[] = []
  /** The keys of the confirmations that the next `save` adds, and of those that it deletes. */
  readonly #confirmed: string[] = []
  #discarded: string[] = []
  readonly #scope: Scope
  readonly #time: Time
  readonly #name: string

  /** If the browser lacks or forbids IndexedDB or Web Locks, all calls reject. */
  constructor(scope: Scope, time: Time, name: string) {
    this.#time = time
    this.#scope = scope
    this.#name = name
    const key = uniqueName(scope)
    this.#keys = [key]
    this.#locked = this.#lock(key)
    // The first transaction reports the failure.
    this.#locked.catch(() => {})
  }

  /** Whether a record may hold this write without its present number, or a write in place of this placeholder. */
  mayContradict({ write, sent }: Pending): boolean {
    const key = write ?? sent
    return this.#states.some((state) => state.has(key) && (!sent || state.get(key) !== sent))
  }

  /**
   * Calls `onFind` with the writes of each closed page, and with what the other pages have stored at that
   * moment, and with the last user, unless this page is closed by then. The next `save` deletes the records of the closed pages.
   *
   * Resolves with the errors of the records that it could not read. Those records are left for a
   * later call, unless the browser says that they are lost permanently.
   */
  async adopt(onFind: (adopted: Pending[][], others: Others, user: string | undefined) => void): Promise<Error[]> {
    const { free, keys, records, user } = await this.#search()
    if (this.isClosed) return []
    const adopted = free.map((key) => records.get(key)?.writes ?? [])
    this.#keys.push(...free)
    this.#states.push(...adopted.map(stateOf))
    const writes = [...records].flatMap(([key, record]) => this.#isForeign(key) ? record.writes : [])
    const confirmations = keys.filter((key) => isConfirmation(key) && key !== userKey).map((key) =>
      parseJson(key) as Confirmation
    )
    onFind(adopted, { writes, confirmations }, user)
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

  /** Replaces this page's records by these writes, in one transaction. */
  async save(writes: readonly Pending[]): Promise<void> {
    const [text, confirmed] = [writes.length > 0 && JSON.stringify(writes), this.#confirmed.splice(0)]
    const keys = [...this.#keys, ...this.#discarded.splice(0)]
    if (!text && !this.#wasOpen) return
    const state = stateOf(writes)
    this.#states.push(state)
    try {
      await this.#transact((store) => {
        for (const key of keys) store.delete(key)
        for (const key of confirmed) store.put('[]', key)
        if (text) store.put(text, keys[0] as string)
      })
      this.#states.splice(0, this.#states.indexOf(state))
    } catch (error) {
      this.#states = this.#states.filter((other) => other !== state)
      throw error
    }
  }

  /**
   * Saves these writes, and leaves them to the next page.
   *
   * The locks are released as soon as the transaction has begun. A page that is being left runs no
   * more callbacks, and later transactions wait for this one.
   *
   * Each further call leaves another record. The database stays open for that, because a page that
   * is being left cannot open it again.
   */
  close(writes: readonly Pending[]): Promise<void> {
    this.isClosed = true
    const saved = this.save(writes)
    this.#keys = [uniqueName(this.#scope)]
    void (this.#db ?? this.#locked).then(this.#unlock, this.#unlock)
    return saved
  }

  #isForeign(key: string): boolean {
    return !isConfirmation(key) && !this.#keys.includes(key)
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
      for (const key of keys) if (this.#isForeign(key) && await lock(key)) locked.push(key)
      let records = new Map<string, Found>()
      // Writes may move to a new record between two transactions. Then all records are read again,
      // including those that have vanished, because a busy page's record soon returns.
      while (!this.isClosed && keys.some((key) => this.#isForeign(key) && !records.has(key))) {
        const wanted = [...new Set([...records.keys(), ...keys])].filter((key) => this.#isForeign(key))
        const [names, reads] = await this.#transact((store) =>
          [store.getAllKeys(), wanted.map((key) => requestRecord(store, key))] as const
        )
        const found = await this.#whileOpen(Promise.all(reads.map((read) => read())))
        keys = names.result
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
        if (this.#db === opened) this.#db = null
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
        // After either event, the next call opens the database again.
        db.onversionchange = () => {
          db.close()
          this.#db = null
        }
        db.onclose = () => {
          this.#db = null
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

/** Requests a record, and returns the function that reads it once the transaction is complete. */
function requestRecord(store: DbStore, key: string): () => Promise<Found> {
  const request = store.get(key)
  const ended = new Promise<void>((resolve) => {
    request.onsuccess = resolve
    request.onerror = (event) => {
      // Otherwise the requests for the other records would fail too.
      event.preventDefault()
      resolve()
    }
  })
  return async () => {
    // Chromium stores a large record in a file, which it may still be reading.
    if (request.readyState === 'pending') await ended
    const error = request.error as Error | null
    return { writes: error ? [] : parseRecord(request.result as string | undefined), error }
  }
}

/** Whether a later read may succeed. `NotReadableError` says that the record's file was deleted. */
function isTemporary(error: Error | null | undefined): boolean {
  return error != null && error.name !== 'NotReadableError'
}

function isConfirmation(key: string): boolean {
  return key.startsWith('[')
}

function parseRecord(text = '[]'): Pending[] {
  return (parseJson(text) as Stored[]).map(({ edit, ...one }) => ({ ...one, write: edit ?? one.write }))
}

function stateOf(writes: readonly Pending[]): State {
  const state: State = new Map()
  for (const { write, sent } of writes) if (write) state.set(write, sent).set(sent, undefined)
  return state
}
