/**
 * Declares the globals that a client uses. Tests replace them, and Node lacks most.
 */
import type { WakeScope } from '../../../lib/base/wake-from-sleep.js'

/** The part of the WebSocket API that a client uses. */
export interface ClientSocket {
  binaryType: string
  send(text: string): void
  close(code: number): void
  /** Only in the package `ws`. */
  terminate?(): void
  addEventListener(type: 'error', listener: (event: object) => void): void
  addEventListener(type: 'message', listener: (event: { data: unknown }) => void): void
  addEventListener(type: 'close', listener: (event: { code: number; reason: string }) => void): void
}

/** A WebSocket class: the browser's, Node's, or that of the package `ws`. */
export type ClientSocketClass = new(url: string, protocol: string) => ClientSocket

/** A class, or a way to load one. A client that only renders on a server never loads it. */
export type SocketSource = ClientSocketClass | { load(): Promise<ClientSocketClass> }

export interface DbRequest<Result> {
  readonly result: Result
  readonly error: unknown
  readonly readyState: 'pending' | 'done'
  onsuccess: (() => void) | null
  onerror: ((event: { preventDefault(): void }) => void) | null
  onupgradeneeded?: (() => void) | null
}

/** One key, or a range of keys. */
export type DbKeys = string | { readonly lower: string; readonly upper: string }

export interface DbStore {
  get(key: string): DbRequest<unknown>
  getAll(keys: DbKeys): DbRequest<string[]>
  getAllKeys(): DbRequest<string[]>
  put(value: unknown, key: string): unknown
  delete(key: string): unknown
}

export interface DbTransaction {
  readonly error: unknown
  objectStore(name: string): DbStore
  commit(): void
  oncomplete: (() => void) | null
  onabort: (() => void) | null
}

export interface Db {
  createObjectStore(name: string): unknown
  transaction(name: string, mode: 'readwrite', options: { durability: 'strict' }): DbTransaction
  close(): void
  onversionchange: (() => void) | null
  onclose: (() => void) | null
}

export interface Locks {
  request(name: string, options: { ifAvailable: true }, hold: (lock: unknown) => unknown): Promise<unknown>
}

export interface Scope extends WakeScope {
  readonly Math: { random(): number }
  readonly WebSocket?: ClientSocketClass | undefined
  readonly location?: { href: string } | undefined
  readonly indexedDB?: { open(name: string): DbRequest<Db> } | undefined
  readonly IDBKeyRange?: { bound(lower: string, upper: string): DbKeys } | undefined
  readonly navigator?: { locks?: Locks } | undefined
}

/** Returns a name that no other page has. It need not be secret. */
export function uniqueName({ Date, Math }: Scope): string {
  return Date.now().toString(36) + Math.random().toString(36).slice(2)
}
