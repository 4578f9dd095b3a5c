/**
 * Simulates the IndexedDB and the Web Locks of one browser, in virtual time.
 *
 * Transactions run in the order in which they began. Those of a page that has crashed may be lost.
 */
import type { Db, DbKeys, DbRequest, DbTransaction, Scope } from '../../../addons/client/page/globals.js'
import type { Pending } from '../../../addons/client/page/pending-writes.js'
import { recordsOf, WriteLog } from '../../../addons/client/page/write-log.js'
import type { Time } from '../../../lib/base/time.js'

/** The page that uses the storage. `call` runs a callback when, and if, the page runs. */
export type User = { call(run: () => void): void; readonly hasCrashed: boolean }

const userKey = '[]'

export class Storage {
  readonly records = new Map<string, unknown>()
  /** The characters that pages have tried to store. */
  written = 0
  /** Which transactions fail: those that add data, as when the disk is full, or all that change any. */
  fails: 'never' | 'put' | 'always' = 'never'
  /** Whether the next transaction that reads a record fails. */
  isNextReadLost = false
  /** Whether the browser closes the database after it has committed the next save, which then never ends. */
  isNextEndLost = false
  /** If this is set, each request for a record fails with it, although its transaction completes. */
  readError: Error | null = null
  /** Whether the user has blocked site data. Every request for a lock then rejects. */
  isForbidden = false
  /** While this is a list, the database does not open. It collects the answers. */
  heldOpens: (() => void)[] | null = null
  /** If this is set, each request to open the database fails with it. */
  openError: Error | null = null
  /** Counts the calls of `disconnect`. */
  #disconnects = 0
  readonly #locks = new Map<string, User>()
  readonly #queue: (() => void)[] = []
  readonly #connections: Db[] = []

  constructor(private readonly time: Time, private readonly delayMs: () => number) {}

  /** Whether a record holds a write. */
  get hasWrites(): boolean {
    return [...this.records].some(([key, text]) => key !== userKey && text !== '[]')
  }

  /** The number of records and confirmations. */
  get size(): number {
    const keys = [...this.records.keys()]
    return recordsOf(keys).size + keys.filter((key) => key.startsWith('["')).length
  }

  /** The writes of each record. */
  get writes(): Pending[][] {
    return [...recordsOf([...this.records.keys()].sort())].map(([name, keys]) =>
      new WriteLog(name, keys, keys.map((key) => this.records.get(key) as string)).writes
    )
  }

  /** Replaces the records by those of format 1, in which `convert` has given each write an older form. */
  downgrade(convert: (one: Pending) => object): void {
    const { writes } = this
    this.records.clear()
    for (const [i, record] of writes.entries()) this.records.set(`page${i}`, JSON.stringify(record.map(convert)))
  }

  /** Whether a transaction is running. */
  get isBusy(): boolean {
    return this.#queue.length > 0
  }

  /** Returns the globals of a page. */
  scopeOf(user: User): Pick<Scope, 'indexedDB' | 'IDBKeyRange' | 'navigator'> {
    const open = (): DbRequest<Db> => {
      const request = Object.assign(requestOf(this.#connect(user)), { error: this.openError })
      const answer = (): void =>
        user.call(() => (request.error === null ? request.onsuccess : request.onerror)?.({ preventDefault() {} }))
      if (this.heldOpens === null) this.#enqueue(answer)
      else this.heldOpens.push(answer)
      return request
    }
    const request = (name: string, _: unknown, hold: (lock: unknown) => unknown): Promise<unknown> =>
      new Promise((resolve, reject) => {
        if (this.isForbidden) return reject(new Error('SecurityError'))
        this.time.after(this.delayMs(), () => user.call(() => {
          if (this.#locks.has(name)) return resolve(hold(null))
          this.#locks.set(name, user)
          resolve(Promise.resolve(hold({})).then(() => this.#locks.delete(name)))
        }))
      })
    return {
      indexedDB: { open },
      IDBKeyRange: { bound: (lower, upper) => ({ lower, upper }) },
      navigator: { locks: { request } }
    }
  }

  /** Closes all connections without the event `close`, as Safari does. */
  disconnect(): void {
    this.#disconnects += 1
  }

  /** Clears the site's data. As in Chromium, the running transactions never end. */
  clear(): void {
    this.#queue.fill(() => {})
    this.records.clear()
    this.#close()
  }

  /** Frees the locks of a page that is gone. */
  release(user: User): void {
    for (const [name, holder] of this.#locks) if (holder === user) this.#locks.delete(name)
  }

  locksOf(user: User): number {
    return [...this.#locks.values()].filter((holder) => holder === user).length
  }

  #close(): void {
    this.disconnect()
    for (const db of this.#connections.splice(0)) db.onclose?.()
  }

  #connect(user: User): Db {
    const disconnects = this.#disconnects
    const transaction = (): DbTransaction => {
      if (disconnects < this.#disconnects) throw new Error('InvalidStateError')
      return this.#transaction(user)
    }
    const db = { createObjectStore() {}, transaction, close() {}, onversionchange: null, onclose: null }
    this.#connections.push(db)
    return db
  }

  #transaction(user: User): DbTransaction {
    const { records } = this
    const steps: (() => unknown)[] = []
    const does = new Set<string>()
    const step = <Result>(what: string, run: () => Result): DbRequest<Result> => {
      const request = requestOf(undefined as Result)
      does.add(what)
      steps.push(() => Object.assign(request, { result: run() }))
      return request
    }
    const keysIn = (keys: DbKeys): string[] =>
      typeof keys === 'string'
        ? [keys].filter((key) => records.has(key))
        : [...records.keys()].filter((key) => key >= keys.lower && key <= keys.upper).sort()
    const transaction: DbTransaction = {
      error: new Error('the simulated disk is full'),
      oncomplete: null,
      onabort: null,
      commit() {},
      objectStore: () => ({
        get: (key) => Object.assign(step('read', () => records.get(key)), { error: this.readError }),
        getAll: (keys) =>
          Object.assign(step('read', () => keysIn(keys).map((key) => records.get(key) as string)), { error: this.readError }),
        getAllKeys: () => step('list', () => [...records.keys()].sort()),
        put: (value, key) => {
          this.written += key.length + (value as string).length
          return step('put', () => records.set(key, value))
        },
        delete: (key) => step('delete', () => records.delete(key))
      })
    }
    this.#enqueue(() => {
      if (user.hasCrashed) return
      const isReading = does.has('read') || does.has('list')
      const isLost = this.isNextReadLost && does.has('read')
      if (isLost) this.isNextReadLost = false
      const hasFailed = isLost || (this.fails === 'always' ? !isReading : this.fails === 'put' && does.has('put'))
      if (!hasFailed) {
        for (const run of steps) run()
      }
      if (this.isNextEndLost && does.has('put')) {
        this.isNextEndLost = false
        return this.#close()
      }
      user.call(() => (hasFailed ? transaction.onabort : transaction.oncomplete)?.())
    })
    return transaction
  }

  #enqueue(run: () => void): void {
    this.#queue.push(run)
    this.time.after(this.delayMs(), () => this.#queue.shift()?.())
  }
}

function requestOf<Result>(result: Result): DbRequest<Result> {
  return { result, error: null, readyState: 'done', onsuccess: null, onerror: null }
}
