/**
 * Wraps the calls of IndexedDB that journals use, as promises. Each journal is one database with
 * one object store.
 */
import { GossipError, isStorageLost } from '../../../lib/base/errors.js'
import { warn } from '../../../lib/base/warn.js'

type Request<T> = { result: T; error: unknown; onsuccess: (() => void) | null; onerror: (() => void) | null }
export type Store = {
  put(value: unknown, key: string): unknown
  add(value: unknown, key: string): unknown
  delete(key: unknown): unknown
}
type ObjectStore = Store & {
  readonly transaction: Transaction
  get(key: string): Request<string | undefined>
  getAll(range?: unknown, count?: number): Request<unknown[]>
  getAllKeys(range?: unknown, count?: number): Request<string[]>
}
type Transaction = {
  objectStore(name: string): ObjectStore
  commit(): void
  error: unknown
  oncomplete: (() => void) | null
  onabort: (() => void) | null
}
export type Database = {
  createObjectStore(name: string): unknown
  transaction(name: string, mode: 'readonly' | 'readwrite', options?: { durability: 'strict' }): Transaction
  close(): void
  addEventListener(type: 'close', listener: () => void): void
  removeEventListener(type: 'close', listener: () => void): void
  onclose: (() => void) | null
  onversionchange: (() => void) | null
}
declare const IDBKeyRange: { bound(lower: string, upper: string, lowerOpen: boolean, upperOpen: boolean): unknown }
declare const navigator: { userAgent?: string }
declare const indexedDB: {
  open(name: string, version: number): Request<Database> & { onupgradeneeded: (() => void) | null }
  deleteDatabase(name: string): Request<undefined> & { onblocked: (() => void) | null }
  /** Firefox has it since version 126. */
  databases?(): Promise<{ name?: string }[]>
}

const storeName = 'entries'

/** A connection that is closing blocks a deletion too, but only until its transactions end. */
const blockedMsMax = 5_000

/**
 * After `commit`, Firefox ignores a failed `put`, and stores the rest. Only a large write can exceed
 * the quota in a `put`: a small one stays in memory until its end, and then fails as a whole. So a
 * large write gets no `commit`. Leaving the page then aborts it, which is better than a torn write.
 * Safari finishes a transaction of any size only while the page is running.
 */
const firefoxCharsMax = 200_000

/** Returns the name of a journal's database, which is also the name of its lock. */
export function databaseOf(journal: string): string {
  return `pull-gossip ${journal}`
}

/** Opens a database, and creates it if it is missing. When other code deletes it, the connection ends and `onDeleted` is called. */
export async function openDatabase(name: string, onDeleted?: () => void): Promise<Database> {
  // Chrome aborts the first request while it clears the site's data.
  const connection = await requestDatabase(name).catch(() => requestDatabase(name))
  connection.onversionchange = () => {
    connection.close()
    onDeleted?.()
  }
  return connection
}

/** A journal does not undo the deletion before it has to, because an app may delete its data and then reload. */
export function warnOfDeletion(name: string): void {
  warn(`other code has deleted the open database "${name}"; the next write stores it again. Close it before you delete it.`)
}

async function requestDatabase(name: string): Promise<Database> {
  const request = indexedDB.open(name, 1)
  request.onupgradeneeded = () => {
    request.result.createObjectStore(storeName)
  }
  return resultOf(request)
}

/** Rejects with `ERR_LOCKED` if other code keeps the database open. The browser deletes it later. */
export function deleteDatabase(name: string): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined
  return new Promise<void>((resolve, reject) => {
    const request = indexedDB.deleteDatabase(name)
    request.onblocked = () => {
      const message = `other code has the database "${name}" open; the browser deletes it once that is closed.`
      timer = setTimeout(() => reject(new GossipError('ERR_LOCKED', message)), blockedMsMax)
    }
    resultOf(request).then(resolve, reject)
  }).finally(() => clearTimeout(timer))
}

export function canListDatabases(): boolean {
  return typeof indexedDB === 'object' && indexedDB?.databases !== undefined
}

/** Lists the databases of this origin; none in a browser that cannot. */
export async function databaseNames(): Promise<string[]> {
  return (await indexedDB.databases?.() ?? []).map(({ name = '' }) => name)
}

export function keyRange(first: string, before: string, isWithoutFirst = false): unknown {
  return IDBKeyRange.bound(first, before, isWithoutFirst, true)
}

/** Resolves with the first `count` records of a range. */
export async function readRange<Value>(connection: Database, range: unknown, count: number): Promise<[string, Value][]> {
  const store = connection.transaction(storeName, 'readonly').objectStore(storeName)
  const reading = Promise.all([resultOf(store.getAllKeys(range, count)), resultOf(store.getAll(range, count))])
  // Without this call, a tab that freezes now would block the writes of all others.
  store.transaction.commit()
  const [keys, values] = await whileOpen(connection, reading)
  return keys.map((key, i) => [key, values[i] as Value])
}

export function writableStore(connection: Database): ObjectStore {
  return connection.transaction(storeName, 'readwrite', { durability: 'strict' }).objectStore(storeName)
}

/**
 * Resolves when all of `change` is on the disk. If it rejects, nothing was written, unless the
 * browser has closed the database.
 */
export function transact(connection: Database, change: (store: Store) => void): Promise<void> {
  const writing = new Promise<void>((resolve, reject) => {
    const store = writableStore(connection)
    const { transaction } = store
    transaction.oncomplete = resolve
    transaction.onabort = () => reject(transaction.error)
    const isFirefox = navigator.userAgent?.includes('Gecko/') === true
    let chars = 0
    change({
      add: (value, key) => store.add(value, key),
      delete: (key) => store.delete(key),
      put(value, key) {
        if (isFirefox) chars += key.length + String(value).length
        store.put(value, key)
      }
    })
    // Without this call, the browser aborts the transaction if the page is left first.
    if (chars <= firefoxCharsMax) transaction.commit()
  })
  return whileOpen(connection, writing)
}

/**
 * Settles as `running` does, but rejects when the browser closes the connection. Chromium may then
 * never end a committed transaction.
 */
export function whileOpen<T>(connection: Database, running: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const onClose = (): void => reject(new Error('the browser closed the database'))
    connection.addEventListener('close', onClose)
    void running.then(resolve, reject).then(() => connection.removeEventListener('close', onClose))
  })
}

export function resultOf<T>(request: Request<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result)
    request.onerror = () => reject(request.error)
  })
}

/** Converts the browser's error to `ERR_DISK`. */
export function storageError(cause: unknown): GossipError {
  if (cause instanceof GossipError) return cause
  if (isStorageLost(cause))
    return new GossipError('ERR_DISK', 'the browser has lost its connection to IndexedDB. Reload the page.', { cause })
  const problem = 'indexedDB' in globalThis ? 'this browser stores nothing for this page' : 'this runtime has no IndexedDB'
  return new GossipError('ERR_DISK', `${problem}: ${String(cause)}; nothing was changed.`, { cause })
}
