/**
 * Keeps groups in a browser profile: the catalog and the journals in IndexedDB, for all tabs.
 *
 * A frozen tab must not hold a transaction open, so no write waits for a read. The catalog's key is
 * its version, and `add` fails if another tab has stored that version.
 */
import {
  databaseOf,
  keyRange,
  openDatabase,
  readRange,
  storageError,
  transact,
  whileOpen,
  writableStore
} from '../../journal/level/indexed-db-promises.js'
import type { Database } from '../../journal/level/indexed-db-promises.js'
import type { AnyRoomsOptions } from '../../rooms/options.js'
import { isVisible, onUse } from '../../journal/tabs/tab-activity.js'
import { takeRooms } from '../../rooms/page/start-takeover.js'
import type { Device, GroupRooms, TabChannel, TakeFrom, Versioned } from '../device.js'

type Channel = { onmessage: (event: { data: string }) => void; postMessage(data: string): void; close(): void }
declare const BroadcastChannel: new(name: string) => Channel
declare const globalThis: Partial<EventTarget> & {
  location?: { href: string; hash: string }
  history?: { state: unknown; replaceState(state: unknown, title: string, url: string): void }
}

/** More rows than late writers can leave. */
const rowsMax = 1_000

/** Sorts behind the catalog's versions, where no release looks for those. */
const receiptPrefix = '~receipt '

/** The highest count that IndexedDB takes. */
const allRows = 0xffffffff

export class PageDevice implements Device {
  readonly isVisible = isVisible
  readonly #name: string
  readonly #listening = new AbortController()

  /** @param journal has no control characters, so no name with one belongs to another user */
  constructor(private readonly journal: string) {
    this.#name = databaseOf(`groups ${journal}`)
  }

  /** The page's address, without its query. A worker has none. */
  get address(): string | undefined {
    return globalThis.history && globalThis.location?.href.replace(/[?#].*/s, '')
  }

  async read(): Promise<Versioned> {
    const rows = await this.#use((database) => readRange<string>(database, keyRange('', '~'), rowsMax))
    const [key = '0', text = null] = rows.at(-1) ?? []
    return { version: Number(key), text }
  }

  write(version: number, text: string): Promise<boolean> {
    const key = String(version).padStart(16, '0')
    return this.#use(async (database) => {
      const later = await add(database, key, text)
      if (later === null) return false
      // A tab that was several versions behind finds its key free again. Its row goes with the other old ones.
      await transact(database, (store) => store.delete(keyRange('', later.at(-1) ?? key)))
      return later.length === 0
    })
  }

  async readReceipts(): Promise<Map<string, string>> {
    const rows = await this.#use((database) => readRange<string>(database, keyRange(receiptPrefix, `${receiptPrefix}~`), allRows))
    return new Map(rows.map(([key, text]) => [key.slice(receiptPrefix.length), text]))
  }

  writeReceipts(texts: ReadonlyMap<string, string | null>): Promise<void> {
    return this.#use((database) => transact(database, (store) => {
      for (const [key, text] of texts) {
        if (text === null) store.delete(receiptPrefix + key)
        else store.put(text, receiptPrefix + key)
      }
    }))
  }

  /** The first journal has the name that `createRooms` gives it. */
  take(slot: number, from: TakeFrom, options: Omit<AnyRoomsOptions, 'journal'>): Promise<GroupRooms | null> {
    const journal = slot === 0 ? this.journal : `${this.journal}\t${slot}`
    return takeRooms({ ...options, journal }, from) as Promise<GroupRooms | null>
  }

  channel(name: string, receive: (text: string) => void): TabChannel {
    const channel = new BroadcastChannel(`${this.#name}\t${name}`)
    channel.onmessage = ({ data }) => receive(data)
    return { post: (text) => channel.postMessage(text), close: () => channel.close() }
  }

  watch(listener: () => void): void {
    const { signal } = this.#listening
    signal.addEventListener('abort', onUse(listener))
    globalThis.addEventListener?.('visibilitychange', () => isVisible() || listener(), { signal, capture: true })
  }

  hide(secret: string): void {
    const { history, location } = globalThis
    if (location?.hash.includes(secret) === true) history?.replaceState(history.state, '', location.href.replace(/#.*/s, ''))
  }

  async close(): Promise<void> {
    this.#listening.abort()
  }

  /** Each use has its own connection, because browsers close idle ones without a word. */
  async #use<Result>(work: (database: Database) => Promise<Result>): Promise<Result> {
    try {
      const database = await openDatabase(this.#name)
      return await whileOpen(database, work(database)).finally(() => database.close())
    } catch (cause) {
      throw storageError(cause)
    }
  }
}

/**
 * Adds a version, and resolves with the keys of later ones; null if that version exists.
 *
 * After `commit`, Firefox completes a transaction although a request has failed. So this one deletes nothing.
 */
async function add(database: Database, key: string, text: string): Promise<string[] | null> {
  const store = writableStore(database)
  const { transaction } = store
  const adding = store.add(text, key) as { error: Error | null }
  const later = store.getAllKeys(keyRange(key, '~', true))
  const abort = await new Promise((resolve) => {
    transaction.oncomplete = () => resolve(null)
    transaction.onabort = () => resolve(transaction.error ?? new Error('the browser has aborted a write'))
    transaction.commit()
  })
  if (adding.error?.name === 'ConstraintError') return null
  const failure = abort ?? adding.error
  return failure === null ? later.result : Promise.reject(failure)
}
