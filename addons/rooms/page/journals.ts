/**
 * Keeps the journals of rooms in IndexedDB: one database for each room, and one for the index.
 *
 * The index's Web Lock gives all rooms to one tab.
 */
import { ignore } from '../../../lib/base/pull.js'
import {
  canListDatabases,
  databaseNames,
  databaseOf,
  deleteDatabase,
  storageError
} from '../../journal/level/indexed-db-promises.js'
import { readRows } from '../storage/index-entries.js'
import type { RoomJournals } from '../storage/journals.js'
import { clearData, connectionsTo, FencedDatabase } from '../../journal/tabs/fenced-database.js'
import { isOfOtherOwner, PackedJournal } from '../../journal/tabs/packed-journal.js'
import { removeParting } from '../../journal/tabs/parting-writes.js'
import { TabLock } from '../../journal/tabs/tab-lock.js'

export class PageJournals implements RoomJournals {
  /** Take it before any other call. The index's `close` releases it. */
  readonly lock: TabLock
  /** Missing in a browser that cannot list its databases. */
  readonly names?: () => Promise<string[]>
  #onCleared: () => void = ignore
  /** The index that `readHost` has opened, until `open` hands it out. */
  #index: PackedJournal | null = null
  /** The index once it is handed out. */
  #openIndex: PackedJournal | undefined
  /** The rooms that the index listed at the start. */
  #listed = new Set<string>()

  constructor(readonly prefix: string) {
    this.lock = new TabLock(this.#databaseOf(''))
    if (canListDatabases()) this.names = () => coded(this.#names())
  }

  /** Returns the host name that is stored with the index. */
  async readHost(): Promise<string> {
    const hooks = { onCleared: () => this.#onCleared(), onEnd: () => this.lock.release() }
    this.#index = await PackedJournal.open(this.#databaseOf(''), this.lock, hooks)
    this.#listed = new Set(readRows(this.#index)?.keys())
    return this.#index.host
  }

  /** Closes the index of `readHost`, unless `open` has handed it out. */
  closeUnused(): void {
    this.#index?.close(ignore)
  }

  watchClearing(listener: () => void): void {
    this.#onCleared = listener
  }

  async discardIfCleared(name: string, error: unknown): Promise<boolean> {
    if (!isOfOtherOwner(error)) return false
    const journal = await this.open(name)
    try {
      return await journal.discardIfCleared()
    } finally {
      await new Promise((done) => journal.close(done))
    }
  }

  async open(name: string): Promise<PackedJournal> {
    if (name !== '') return PackedJournal.open(this.#databaseOf(name), this.lock)
    this.#openIndex = this.#index ?? await PackedJournal.open(this.#databaseOf(name), this.lock)
    this.#index = null
    return this.#openIndex
  }

  bindUser(user: string): void {
    this.#openIndex?.bindUser(user)
  }

  /**
   * A deletion would wait for a frozen tab that has the database open, and block each later opening.
   * So such a database is only emptied. A later start deletes it.
   */
  async remove(name: string): Promise<void> {
    const database = this.#databaseOf(name)
    removeParting(database)
    if (connectionsTo(database, await coded(this.lock.confirm())) === 0) return coded(deleteDatabase(database))
    await this.#use(name, (opened) => opened.write(clearData))
  }

  /** IndexedDB cannot rename. If the page is closed in between, the index's next start removes `from`. */
  async rename(from: string, to: string): Promise<void> {
    // Opening a journal stores the writes that a page has left for it.
    const journal = await this.open(from)
    await new Promise((done) => journal.close(done))
    const records = await this.#use(from, (source) => source.read())
    await this.#use(to, (target) => target.write((store) => {
      clearData(store)
      for (const [key, value] of records) store.put(value, key)
    }))
    await this.remove(from)
  }

  /** Lists the rooms, and removes the databases that `remove` could only empty. */
  async #names(): Promise<string[]> {
    const names: string[] = []
    for (const name of await this.#stored()) {
      const isRoom = this.#listed.has(name) || await this.#use(name, async (one) => (await one.read()).size > 0).catch(() => true)
      if (isRoom) names.push(name)
      else await this.remove(name).catch(ignore)
    }
    return names
  }

  /** Lists the names that have a database. */
  async #stored(): Promise<string[]> {
    const start = this.#databaseOf('')
    const ends = (await databaseNames()).filter((name) => name.startsWith(start)).map((name) => name.slice(start.length))
    return ends.filter((end) => /^([\w.!~*'()-]|%[2-7][\dA-F])+$/.test(end)).map(decodeURIComponent)
  }

  async #use<T>(name: string, use: (database: FencedDatabase) => Promise<T>): Promise<T> {
    const database = new FencedDatabase(this.#databaseOf(name), this.lock)
    try {
      return await coded(database.open().then(() => use(database)))
    } finally {
      await database.disconnect()
    }
  }

  /** An encoded name has no slash, so the prefix `a` shares no database with the prefix `a/b`. */
  #databaseOf(name: string): string {
    return databaseOf(`rooms ${this.prefix}/${encodeURIComponent(name)}`)
  }
}

function coded<T>(work: Promise<T>): Promise<T> {
  return work.catch((cause: unknown) => Promise.reject(storageError(cause)))
}
