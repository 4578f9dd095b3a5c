/**
 * A journal in a browser's IndexedDB. One page at a time uses it.
 *
 * A page can be closed without warning. So a write counts only when it is on the disk (`durability:
 * 'strict'`), and the host of the next page continues as the same author.
 *
 * A running page can lose its connection or its lock. Then each write fails until a read has
 * reconnected. After a failed write, the journal checks whether another page has written (`verify`
 * in level-journal.ts).
 */
/// <reference lib="esnext.disposable" preserve="true" />
import { lifeOf } from '../../../lib/host/core/random-ids.js'
import { journals } from '../../../lib/host/core/parts.js'
import { GossipError, misuse, shown } from '../../../lib/base/errors.js'
import type { Done, Journal } from '../../../lib/protocol/persistence/journal.js'
import {
  databaseOf,
  keyRange,
  openDatabase,
  readRange,
  resultOf,
  storageError,
  transact,
  writableStore
} from './indexed-db-promises.js'
import { warnOfDeletion, type Database, type Store } from './indexed-db-promises.js'
import { openLevelJournal, type LevelDatabase, type LevelOperation } from './level-journal.js'
import { watchPageCache } from './back-forward-cache.js'
import { takeLock } from './page-lock.js'

type Range = { gte: string; lt: string }

/** The key of the host's name. The journal's own keys have another prefix. */
const hostKey = 'host'

/**
 * A page's journal. `host` is the same at every load. `parts` lets small stores write the journal.
 */
export type PageJournal = Journal & AsyncDisposable & {
  readonly host: string
  readonly parts: { readonly journals: typeof journals }
  close(done?: Done): void
}

/** Returns a unique host name. Pages from plain HTTP have no `crypto.randomUUID`. */
export function newHost(): string {
  return `page-${lifeOf(Date.now())}`
}

/**
 * Opens the journal of this name. Pages of one origin share the names. Pass the journal to
 * `createNode({ journal })` or `createStore({ journal })`; their `close()` closes it.
 *
 * Rejects with `ERR_LOCKED` while the journal is open in this page or another, `ERR_DISK` if the
 * browser allows no storage, `ERR_JOURNAL` for a newer format.
 *
 * @example
 * ```ts
 * import { createNode, openJournal } from 'pull-gossip/browser'
 *
 * const node = createNode({ journal: await openJournal('clicks'), connect: '/gossip' })
 * const clicks = node.store.counter('clicks')
 * clicks.increment()
 * console.log(clicks.value) // prints: 1
 * ```
 */
export async function openJournal(name: string): Promise<PageJournal> {
  if (typeof name !== 'string' || name === '') throw misuse(`a journal needs a name, not ${shown(name)}`)
  const db = new PageDatabase(databaseOf(name))
  try {
    const host = await db.readHost()
    const journal = await openLevelJournal(db, {
      durable: 'sync',
      boot: null,
      syncMs: 0,
      verify: 'after failure',
      onEnd: () => db.close()
    })
    db.journal = journal
    // `__v_skip`: Vue and Alpine must not wrap the journal in a proxy, which lacks private fields.
    return Object.assign(journal, { host, parts: { journals }, __v_skip: true })
  } catch (cause) {
    db.close()
    throw storageError(cause)
  }
}

/** An IndexedDB database and its Web Lock, with the methods of abstract-level. */
class PageDatabase implements LevelDatabase {
  journal: Journal | null = null
  readonly #name: string
  readonly #listening = new AbortController()
  #host = newHost()
  #connection: Database | null = null
  #unlock: (() => void) | null = null
  /** Set when a page took the lock by force. This page then leaves the lock to other pages. */
  #stolen: GossipError | null = null
  readonly #isCached = watchPageCache(this.#listening.signal, () => this.#resume())

  constructor(name: string) {
    this.#name = name
  }

  /** Returns the name of the journal's host. A new database gets a new name. */
  async readHost(): Promise<string> {
    const store = writableStore(await this.#connect())
    const known = await resultOf(store.get(hostKey))
    // The transaction is still active: this continuation runs within the request's event.
    if (known === undefined) store.put(this.#host, hostKey)
    store.transaction.commit()
    return this.#host = known ?? this.#host
  }

  async open(): Promise<void> {}

  batch(operations: LevelOperation[]): Promise<void> {
    return this.#write((store) => {
      for (const operation of operations) {
        if (operation.type === 'put') store.put(operation.value, operation.key)
        else store.delete(operation.key)
      }
    })
  }

  clear({ gte, lt }: Range): Promise<void> {
    return this.#write((store) => {
      store.delete(keyRange(gte, lt))
    })
  }

  iterator({ gte, lt }: Range): ReturnType<LevelDatabase['iterator']> {
    let last: string | null = null
    return {
      nextv: async (size) => this.#use(await this.#connect(), async (connection) => {
        const some = await readRange<string>(connection, keyRange(last ?? gte, lt, last !== null), size)
        last = some.at(-1)?.[0] ?? last
        return some
      }),
      async close() {}
    }
  }

  close(): void {
    this.#listening.abort()
    this.#release()
  }

  /** Resolves when all of `change` is on the disk. If it rejects, nothing was written. */
  async #write(change: (store: Store) => void): Promise<void> {
    if (this.#connection === null || this.#unlock === null) throw new Error('the browser closed it')
    await this.#use(this.#connection, (connection) => transact(connection, (store) => {
      change(store)
      // The browser may have deleted the site's data, and the name with it.
      store.put(this.#host, hostKey)
    }))
  }

  /** Drops the connection if `run` fails: Safari closes connections without the event `close`. */
  async #use<T>(connection: Database, run: (connection: Database) => Promise<T>): Promise<T> {
    try {
      return await run(connection)
    } catch (error) {
      this.#disconnect()
      throw error
    }
  }

  async #connect(): Promise<Database> {
    if (this.#stolen !== null) throw this.#stolen
    this.#unlock ??= await takeLock(this.#name, () => this.#onLockLost())
    if (this.#connection !== null) return this.#connection
    const connection = await openDatabase(this.#name, () => warnOfDeletion(this.#name))
    // The browser closes the connection when the site's data is cleared, or the disk is full.
    connection.onclose = () => {
      this.#disconnect()
      this.#verify()
    }
    return this.#connection = connection
  }

  #onLockLost(): void {
    this.#release()
    if (this.#isCached()) return
    this.#stolen = new GossipError('ERR_LOCKED', 'this page lost the lock of its journal, and stores nothing more. Reload it.')
    this.journal?.onFault?.(this.#stolen)
  }

  /** The page is back from the cache, where it may have lost its lock. */
  #resume(): void {
    this.#stolen = null
    this.#release()
    this.#verify()
  }

  /** An empty write makes the journal reconnect and check its contents. */
  #verify(): void {
    const { journal } = this
    journal?.write([], (error) => {
      if (error !== null && (error as GossipError).code !== 'ERR_CLOSED') journal.onFault?.(error)
    })
  }

  #disconnect(): void {
    this.#connection?.close()
    this.#connection = null
  }

  #release(): void {
    this.#disconnect()
    this.#unlock?.()
    this.#unlock = null
  }
}
