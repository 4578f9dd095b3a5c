/**
 * An IndexedDB database that only the tab with its lock can write. Its records, format 2:
 *
 *     account        The digest of the user as whom a server has first admitted the page.
 *     cleared        When a page last found the database deleted (`markCleared`).
 *     fence WRITER   Exists once that writer has a successor.
 *     fence WRITER N N is 0 or 1. The writer keeps one of the two, and its successor sets both.
 *     head           "WRITER COUNT": the last writer, and the number of its writes.
 *     host           The host's name. Rooms use only that of their index.
 *     journal        {"version":2}. Format 1 has its head here, so its readers refuse the database.
 *     loose          The head of format 1, while entries of that format remain.
 *     journal!…      Those entries.
 *     pack NUMBER    Entries (entry-packs.ts).
 *
 * Each write ends with the `add` of a fence that must be missing. If a successor has set it, the
 * browser aborts the write. This needs no answer from the page, so `transact` can commit it in the
 * task that begins it. A tab that freezes or closes then neither blocks nor loses it. That holds for
 * one write at a time: Chromium aborts a closed page's transaction that still waits for another.
 *
 * Some writes do need the page: WebKit sends no request before the page has heard that the
 * transaction began, and Firefox gets no `commit` for a large write (indexed-db-promises.ts). The fence still
 * holds, but a tab that hangs at that moment blocks the next tab, whose `open` then calls `onBlocked`.
 */
import { GossipError, shown } from '../../../lib/base/errors.js'
import { warn } from '../../../lib/base/warn.js'
import { hexOf } from '../../../lib/host/core/random-ids.js'
import {
  keyRange,
  openDatabase,
  readRange,
  transact,
  warnOfDeletion,
  type Database,
  type Store
} from '../level/indexed-db-promises.js'
import { newHost } from '../level/indexed-db.js'
import type { TabLock } from './tab-lock.js'
import { hasSpareSpace } from './quota-check.js'
import { requestLock, type HeldLock, type Release } from '../level/web-locks.js'

const version = 2

/** The keys from this one on hold data. */
export const firstDataKey = 'journal!'
export const looseKey = 'loose'
const userKey = 'account'
const clearedKey = 'cleared'
const fencePrefix = 'fence '

/** Records in one read. */
const chunkRecords = 1_000

/** `open` reads and writes only a few small records. If that takes so long, it waits for something else. */
const blockedMs = 5_000

export type DatabaseHooks = {
  /** Called when the browser has closed the connection, as when it clears the site's data. */
  onClosed?(): void
  /** Called when other code has deleted the database. */
  onDeleted?(): void
  /** Called when `open` has waited for `blockedMs`. It keeps waiting, because no page can end another's transaction. */
  onBlocked?(error: GossipError): void
}

/** Counts the connections to a database in all tabs, also in frozen ones. */
export function connectionsTo(name: string, locks: HeldLock[]): number {
  return locks.filter((lock) => lock.name === presenceOf(name)).length
}

/** Names the shared lock that each connection holds. */
function presenceOf(name: string): string {
  return `open ${name}`
}

export function clearData(store: Store): void {
  store.delete(keyRange(firstDataKey, '~'))
}

export class FencedDatabase {
  host = newHost()
  /** The head that `open` has found, before any write of its own. */
  headAtOpen = ''
  /** Each write stores it. */
  user: string | undefined
  readonly #writer = hexOf(16)
  #count = 0
  /** The head as it was last read or written, of either format; '' without one. */
  #head = ''
  /** Fences of writers that have no connection any more. */
  #spentFences: string[] = []
  /** Whether an earlier writer can still write. */
  #isFenceDue = false
  /** When a page found the database deleted. The next write stores or removes the record. */
  #clearedAt: number | null = null
  #hasClearedRecord = false
  #isNew = false
  #connection: Database | null = null
  #leave: Release | null = null

  constructor(private readonly name: string, private readonly lock: TabLock, private readonly hooks: DatabaseHooks = {}) {}

  /** If this is false, call `reconnect` before the next write. */
  get canWrite(): boolean {
    return this.#connection !== null && !this.#isFenceDue
  }

  /** Whether no page had written to the database before `open`. */
  get isNew(): boolean {
    return this.#isNew
  }

  /** The present head, and the one after the next write. */
  get heads(): [now: string, next: string] {
    return [this.#head, `${this.#writer} ${this.#count + 1}`]
  }

  get isMarkedCleared(): boolean {
    return this.#clearedAt !== null
  }

  /** Notes that the data is written after a deletion. What the app had stored beside it, such as its keys, may be gone. */
  markCleared(): void {
    this.#clearedAt = nowInPage()
  }

  /** Removes that note if it is older than `at`. */
  unmarkCleared(at = Infinity): void {
    if (this.#clearedAt !== null && this.#clearedAt < at) this.#clearedAt = null
  }

  /** Connects, and shuts out an earlier writer that is still connected. The caller disconnects, also after a failure. */
  async open(): Promise<void> {
    const timer = setTimeout(() => {
      const error = blockedError(this.name)
      warn(error.message)
      this.hooks.onBlocked?.(error)
    }, blockedMs)
    await this.#open().finally(() => clearTimeout(timer))
  }

  /**
   * Connects again, and resolves with whether the browser has deleted the records. Rejects with
   * `ERR_LOCKED` if another tab has written: that tab continued as the same author.
   */
  async reconnect(): Promise<{ wasCleared: boolean }> {
    try {
      const { head } = await this.#connect()
      if (head === this.#head) return { wasCleared: false }
      if (head !== '') throw this.lock.lose()
      this.#head = ''
      this.markCleared()
      return { wasCleared: true }
    } catch (error) {
      await this.disconnect()
      throw error
    }
  }

  /** Returns the records of data. */
  async read(): Promise<Map<string, unknown>> {
    const records = await this.#read(firstDataKey, '~')
    if (this.#isOldFormat) records.set(looseKey, this.#head)
    return records
  }

  /** Resolves when all of `change` is on the disk. If it rejects, nothing was written, and the connection has ended. */
  async write(change: (store: Store) => void): Promise<void> {
    const count = this.#count + 1
    const head = `${this.#writer} ${count}`
    const [lastWriter = ''] = this.#head.split(' ')
    const fence = fencePrefix + lastWriter
    const isFirst = lastWriter !== this.#writer
    const clearedAt = this.#clearedAt
    try {
      await transact(this.#connected(), (store) => {
        if (isFirst) this.#begin(store, fence)
        else store.delete(`${fence} ${1 - count % 2}`)
        store.put(head, 'head')
        if (this.user !== undefined) store.put(this.user, userKey)
        if (clearedAt !== null) store.put(String(clearedAt), clearedKey)
        else if (this.#hasClearedRecord) store.delete(clearedKey)
        change(store)
        // After `commit`, Firefox ignores the failure of any request but the last.
        store.add('', isFirst ? fence : `${fence} ${count % 2}`)
      })
      this.#count = count
      this.#head = head
      this.#isFenceDue = false
      this.#hasClearedRecord = clearedAt !== null
    } catch (error) {
      // Safari closes connections without the event `close`.
      await this.disconnect()
      throw error
    }
  }

  /** Resolves with whether the quota has space for a write that can wait. */
  async hasSpareSpace(): Promise<boolean> {
    return hasSpareSpace(this.#connected())
  }

  async disconnect(): Promise<void> {
    this.#connection?.close()
    this.#connection = null
    await this.#leave?.()
  }

  get #isOldFormat(): boolean {
    return this.#head.startsWith('{')
  }

  async #open(): Promise<void> {
    const { head, host, user, cleared, isAlone } = await this.#connect()
    this.#head = this.headAtOpen = head
    this.host = host ?? this.host
    this.user = user
    this.#isNew = head === ''
    // A clock that was ahead must not keep the mark until that date.
    this.#clearedAt = cleared === undefined ? null : Math.min(Number(cleared), nowInPage())
    this.#hasClearedRecord = cleared !== undefined
    this.#isFenceDue = !isAlone
    if (isAlone) return
    await this.write(() => {}).catch(async () => {
      // The earlier writer may just have made its first write. Otherwise the disk is full, and the data stays readable.
      if ((await this.#connect()).head !== head) await this.#open()
    })
  }

  /** Adds what belongs to a writer's first write. */
  #begin(store: Store, fence: string): void {
    for (const key of this.#spentFences) store.delete(key)
    for (const turn of [0, 1]) store.put('', `${fence} ${turn}`)
    if (this.#isOldFormat) store.put(this.#head, looseKey)
    store.put(JSON.stringify({ version }), 'journal')
    store.put(this.host, 'host')
  }

  async #connect(): Promise<{ head: string; isAlone: boolean } & Record<'host' | 'user' | 'cleared', string | undefined>> {
    await this.disconnect()
    if (this.lock.lost !== null) throw this.lock.lost
    this.#leave = await requestLock(presenceOf(this.name), { mode: 'shared' })
    this.#connection = await openDatabase(this.name, () => {
      warnOfDeletion(this.name)
      this.hooks.onDeleted?.()
    })
    this.#connection.onclose = () => {
      void this.disconnect()
      this.hooks.onClosed?.()
    }
    const records = await this.#read('', firstDataKey) as Map<string, string>
    checkFormat(records.get('journal'))
    // This follows the read. So a tab that has lost the lock never takes its successor for the earlier writer.
    const isAlone = connectionsTo(this.name, await this.lock.confirm()) <= 1
    this.#spentFences = isAlone ? [...records.keys()].filter((key) => key.startsWith(fencePrefix)) : []
    const head = records.get('head') ?? records.get('journal') ?? ''
    return { head, host: records.get('host'), user: records.get(userKey), cleared: records.get(clearedKey), isAlone }
  }

  async #read(from: string, before: string): Promise<Map<string, unknown>> {
    const records = new Map<string, unknown>()
    for (let range = keyRange(from, before);;) {
      const some = await readRange(this.#connected(), range, chunkRecords)
      for (const [key, value] of some) records.set(key, value)
      const last = some[chunkRecords - 1]
      if (last === undefined) return records
      range = keyRange(last[0], before, true)
    }
  }

  #connected(): Database {
    if (this.lock.lost !== null) throw this.lock.lost
    if (this.#connection === null) throw new Error('the browser closed it')
    return this.#connection
  }
}

/** The time, but never before this page began. */
function nowInPage(): number {
  return Math.max(Date.now(), performance.timeOrigin)
}

function blockedError(name: string): GossipError {
  const problem = `the database "${name}" does not answer, probably because another tab hangs in a write`
  return new GossipError('ERR_LOCKED', `${problem}; this tab keeps waiting. Close the other tabs of this site.`)
}

/** @throws GossipError `ERR_JOURNAL` for a newer format. */
function checkFormat(text: string | undefined): void {
  const found = text === undefined ? version : Number(/"version":(\d+)/.exec(text)?.[1])
  if (found === 1 || found === version) return
  const problem = `the database has a journal of format ${shown(found)}, and this version knows ${version}`
  throw new GossipError('ERR_JOURNAL', `${problem}; nothing was changed. Use the version that wrote it or a newer one.`)
}
