/**
 * Stands in for a browser's IndexedDB and Web Locks, as far as the journal of pages uses them.
 */
import type { Test } from 'tape'

type Entries = Map<string, string>
type Range = (key: string) => boolean
type Connection = { isClosed: boolean; onclose?: () => void }

/** Defines globals until the test ends. */
export function defineGlobals(t: Test, values: Record<string, unknown>): void {
  for (const [name, value] of Object.entries(values)) {
    const before = Object.getOwnPropertyDescriptor(globalThis, name)
    Object.defineProperty(globalThis, name, { value, configurable: true, writable: true })
    t.teardown(() => {
      if (before === undefined) Reflect.deleteProperty(globalThis, name)
      else Object.defineProperty(globalThis, name, before)
    })
  }
}

function requestOf(result: unknown): object {
  const request = { result, onsuccess: (): void => {} }
  queueMicrotask(() => request.onsuccess())
  return request
}

/** The storage of one origin. */
export class PageStorage {
  /** While this is set, each transaction aborts at its commit. */
  isFull = false
  /** The values of `durability` that writes have asked for. */
  readonly durabilities = new Set<unknown>()
  /** For each lock that is held, the function that takes it from its holder. */
  readonly locks = new Map<string, () => void>()
  readonly #databases = new Map<string, Entries>()
  readonly #connections: Connection[] = []

  constructor(t: Test) {
    const bound = (lower: string, upper: string, isLowerOpen: boolean, isUpperOpen: boolean): Range => (key) =>
      (isLowerOpen ? key > lower : key >= lower) && (isUpperOpen ? key < upper : key <= upper)
    defineGlobals(t, {
      IDBKeyRange: { bound },
      indexedDB: { open: (name: string) => requestOf(this.#connect(name)) },
      navigator: { locks: { request: (name: string, _: unknown, hold: () => Promise<void>) => this.#lock(name, hold) } }
    })
  }

  get openCount(): number {
    return this.#connections.filter(({ isClosed }) => !isClosed).length
  }

  /** Closes all connections without the event `close`, as Safari does. */
  disconnect(): void {
    for (const connection of this.#connections) connection.isClosed = true
  }

  /** Clears the site's data, as a user can. */
  clear(): void {
    const open = this.#connections.filter(({ isClosed }) => !isClosed)
    this.#databases.clear()
    this.disconnect()
    for (const connection of open) connection.onclose?.()
  }

  /** A request for a lock that is held is never granted. */
  #lock(name: string, hold: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.locks.has(name)) return
      const end = (settle: () => void): void => {
        if (this.locks.get(name) === steal) this.locks.delete(name)
        settle()
      }
      const steal = (): void => end(() => reject(new Error('AbortError')))
      this.locks.set(name, steal)
      void hold().then(() => end(resolve))
    })
  }

  #connect(name: string): Connection {
    const entries: Entries = this.#databases.get(name) ?? new Map()
    const connection = {
      isClosed: false,
      close: (): void => {
        connection.isClosed = true
      },
      transaction: (_: string, mode: string, options?: { durability: string }): object => {
        if (connection.isClosed) throw new Error('InvalidStateError')
        if (mode === 'readwrite') this.durabilities.add(options?.durability)
        return this.#transactionOn(entries)
      }
    }
    this.#databases.set(name, entries)
    this.#connections.push(connection)
    return connection
  }

  #transactionOn(entries: Entries): object {
    const changes: (() => void)[] = []
    const keysIn = (range: Range, count = Infinity): string[] => [...entries.keys()].filter(range).sort().slice(0, count)
    const transaction = {
      error: new Error('QuotaExceededError'),
      oncomplete: (): void => {},
      onabort: (): void => {},
      commit: () => queueMicrotask(() => {
        if (this.isFull) return transaction.onabort()
        for (const change of changes) change()
        transaction.oncomplete()
      }),
      objectStore: (): object => ({
        transaction,
        get: (key: string) => requestOf(entries.get(key)),
        getAllKeys: (range: Range, count: number) => requestOf(keysIn(range, count)),
        getAll: (range: Range, count: number) => requestOf(keysIn(range, count).map((key) => entries.get(key))),
        put: (value: string, key: string) => changes.push(() => entries.set(key, value)),
        delete: (what: string | Range) => changes.push(() => {
          for (const key of typeof what === 'string' ? [what] : keysIn(what)) entries.delete(key)
        })
      })
    }
    return transaction
  }
}
