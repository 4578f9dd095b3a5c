/**
 * Stands in for a browser's IndexedDB and Web Locks, as far as the journal of pages uses them.
 */
import type { Test } from 'tape'

type Entries = Map<string, unknown>
type Range = (key: string) => boolean
type Connection = EventTarget & { name: string; isClosed: boolean; onclose?: () => void; onversionchange?: () => void }
type LockOptions = { mode?: string; ifAvailable?: boolean; steal?: boolean }
type Hold = (lock: object | null) => unknown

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

function requestOf(result: unknown, blocker: Promise<void> | null = null): object {
  const request = { result, onsuccess: (): void => {} }
  void (blocker ?? Promise.resolve()).then(() => request.onsuccess())
  return request
}

/** WebKit's error after the end of its storage process. */
export const lostError = new DOMException(
  'Connection to Indexed Database server lost. Refresh the page to try again',
  'UnknownError'
)

function lostRequest(): object {
  const request = { error: lostError, onerror: (): void => {} }
  queueMicrotask(() => request.onerror())
  return request
}

/** The storage of one origin. */
export class PageStorage {
  /** While this is set, each transaction aborts at its commit. */
  isFull = false
  /** While this is set, no database opens, as in Safari after the end of its storage process. */
  isLost = false
  /** While this is set, a transaction that commits never ends, as in Chromium while the site's data is cleared. */
  isHanging = false
  /** A transaction that stores more characters aborts. */
  charsMax = Infinity
  /** The records that transactions have stored. */
  puts = 0
  /** No database opens before this resolves, as behind another tab's transaction. */
  blocker: Promise<void> | null = null
  /** The tab that requests locks from now on. Another tab does not hear that its lock was stolen, as if it were frozen. */
  tab = 'first'
  /** The values of `durability` that writes have asked for. */
  readonly durabilities = new Set<unknown>()
  /** For each lock that is held, the function that takes it from its holder. */
  readonly locks = new Map<string, () => void>()
  readonly databases = new Map<string, Entries>()
  readonly #held = new Set<{ name: string; clientId: string }>()
  readonly #connections: Connection[] = []

  constructor(t: Test) {
    const bound = (lower: string, upper: string, isLowerOpen: boolean, isUpperOpen: boolean): Range => (key) =>
      (isLowerOpen ? key > lower : key >= lower) && (isUpperOpen ? key < upper : key <= upper)
    defineGlobals(t, {
      IDBKeyRange: { bound },
      indexedDB: {
        open: (name: string) => this.isLost ? lostRequest() : requestOf(this.#connect(name), this.blocker),
        deleteDatabase: (name: string) => requestOf(this.delete(name)),
        databases: async () => [...this.databases.keys()].map((name) => ({ name }))
      },
      navigator: {
        locks: {
          request: (name: string, options: LockOptions, hold: Hold) => this.#lock(name, options, hold),
          query: async () => ({ held: [...this.#held] })
        }
      }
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
    this.databases.clear()
    this.disconnect()
    for (const connection of open) {
      connection.onclose?.()
      connection.dispatchEvent(new Event('close'))
    }
  }

  /** Deletes a database. Throws where a browser would wait for a connection. */
  delete(name: string): void {
    const open = (): Connection[] => this.#connections.filter((one) => one.name === name && !one.isClosed)
    for (const connection of open()) connection.onversionchange?.()
    if (open().length > 0) throw new Error('blocked')
    this.databases.delete(name)
  }

  /** A request that would wait for a lock is never granted. */
  #lock(name: string, options: LockOptions, hold: Hold): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (options.steal === true) this.locks.get(name)?.()
      if (this.locks.has(name)) return options.ifAvailable === true ? resolve(hold(null)) : undefined
      const lock = { name, clientId: this.tab }
      const end = (settle: () => void): void => {
        if (this.locks.get(name) === steal) this.locks.delete(name)
        this.#held.delete(lock)
        settle()
      }
      const steal = (): void => end(() => lock.clientId === this.tab && reject(new Error('AbortError')))
      if (options.mode !== 'shared') this.locks.set(name, steal)
      this.#held.add(lock)
      void Promise.resolve(hold(lock)).then((result) => end(() => resolve(result)))
    })
  }

  #connect(name: string): Connection {
    const entries: Entries = this.databases.get(name) ?? new Map()
    const connection: Connection = Object.assign(new EventTarget(), {
      name,
      isClosed: false,
      close: (): void => {
        connection.isClosed = true
      },
      transaction: (_: string, mode: string, options?: { durability: string }): object => {
        if (connection.isClosed) throw new Error('InvalidStateError')
        if (mode === 'readwrite') this.durabilities.add(options?.durability)
        return this.#transactionOn(entries)
      }
    })
    this.databases.set(name, entries)
    this.#connections.push(connection)
    return connection
  }

  #transactionOn(entries: Entries): object {
    const changes: (() => void)[] = []
    let chars = 0
    /** Only the last request can abort a committed transaction, as in Firefox. */
    let lastAdded: string | null = null
    const request = (change: () => void, added: string | null = null): void => {
      changes.push(change)
      lastAdded = added
    }
    const put = (value: unknown, key: string, added: string | null = null): void => {
      chars += key.length + String(value).length
      this.puts += 1
      request(() => entries.set(key, value), added)
    }
    const keysIn = (range: Range, count = Infinity): string[] => [...entries.keys()].filter(range).sort().slice(0, count)
    const transaction = {
      error: new Error('QuotaExceededError'),
      oncomplete: (): void => {},
      onabort: (): void => {},
      commit: () => queueMicrotask(() => {
        if (this.isHanging) return
        if (this.isFull || chars > this.charsMax || (lastAdded !== null && entries.has(lastAdded))) return transaction.onabort()
        for (const change of changes) change()
        transaction.oncomplete()
      }),
      objectStore: (): object => ({
        transaction,
        get: (key: string) => requestOf(entries.get(key)),
        getAllKeys: (range: Range, count: number) => requestOf(keysIn(range, count)),
        getAll: (range: Range, count: number) => requestOf(keysIn(range, count).map((key) => entries.get(key))),
        put,
        add: (value: unknown, key: string) => put(value, key, key),
        delete: (what: string | Range) => request(() => {
          for (const key of typeof what === 'string' ? [what] : keysIn(what)) entries.delete(key)
        })
      })
    }
    return transaction
  }
}

/** Makes the code that runs from now on a page that began after all that has happened so far. */
export function beginPage(t: Test): void {
  const before = Object.getOwnPropertyDescriptor(performance, 'timeOrigin')
  Object.defineProperty(performance, 'timeOrigin', {
    value: Math.max(Date.now(), performance.timeOrigin) + 1,
    configurable: true
  })
  if (before === undefined) t.teardown(() => void Reflect.deleteProperty(performance, 'timeOrigin'))
}
