/**
 * What the bench uses of rivals, so that it is checked whether or not they are installed.
 */

declare module 'axon' {
  type Socket = {
    server: { address(): { port: number } }
    bind(port: number, host: string, cb: () => void): void
    connect(port: number, host: string, cb: () => void): void
    send(message: unknown): void
    on(event: 'message' | 'connect', tell: (message: never) => void): void
  }
  const axon: { socket(type: 'push' | 'pull'): Socket }
  export = axon
}

declare module 'masterless' {
  import { type EventEmitter } from 'node:events'
  class Server extends EventEmitter {
    constructor(id: string)
    info(): string
    connect(uri: string): void
    keep(id: string): void
    send(id: string, packet: unknown): void
  }
  export = Server
}

declare module 'scuttlebutt/model.js' {
  import type { EventEmitter } from 'node:events'
  class Model extends EventEmitter {
    constructor(id: string)
    set(key: string, value: unknown): void
    createStream(): NodeJS.ReadWriteStream
  }
  export = Model
}

declare module 'epidemic-broadcast-trees' {
  type Message<Content> = { author: string; sequence: number; content: Content }
  type Sink = { paused: boolean; ended: boolean; write(frame: unknown): void; end(): void }
  type Stream = { ended: boolean; write(frame: unknown): void; end(): void; resume(): void; pipe(sink: Sink): void }
  type Ebt<Content> = {
    request(id: string, follows: boolean): void
    onAppend(message: Message<Content>): void
    createStream(other: string, version: 3, client: boolean): Stream
  }
  type Options<Content> = {
    id: string
    getClock(id: string, cb: (error: Error | null, clock?: Record<string, number>) => void): void
    setClock(id: string, clock: Record<string, number>): void
    getAt(at: { id: string; sequence: number }, cb: (error: Error | null, message?: Message<Content>) => void): void
    append(message: Message<Content>, cb: (error: Error | null) => void): void
  }
  function create<Content>(options: Options<Content>): Ebt<Content>
  export = create
}

declare module 'yjs' {
  type Transaction = { local: boolean }
  export class Array<Item> {
    get(index: number): Item
    push(items: Item[]): void
    observeDeep(tell: () => void): void
  }
  export class Map<Value> {
    constructor(entries: [string, Value][])
    toJSON(): unknown
    readonly size: number
    get(key: string): Value | undefined
    set(key: string, value: Value): void
    observe(tell: (event: { keysChanged: Set<string | null> }, transaction: Transaction) => void): void
  }
  export class Doc {
    readonly clientID: number
    destroy(): void
    getArray<Item>(name: string): Array<Item>
    getMap<Value>(name: string): Map<Value>
    transact(run: () => void): void
    on(event: 'update', tell: (bytes: Uint8Array, from: unknown) => void): void
  }
  export function encodeStateVector(doc: Doc): Uint8Array
  export function encodeStateAsUpdate(doc: Doc, vector: Uint8Array): Uint8Array
  export function applyUpdate(doc: Doc, bytes: Uint8Array, from: unknown): void
}

declare module 'y-websocket' {
  import type { Doc } from 'yjs'
  export class WebsocketProvider {
    constructor(url: string, room: string, doc: Doc, options: { WebSocketPolyfill: unknown; disableBc: boolean })
    readonly ws: import('ws').WebSocket
    once(event: 'sync', tell: (isSynced: boolean) => void): void
    destroy(): void
  }
}

declare module '@y/websocket-server/utils' {
  export function getYDoc(name: string): import('yjs').Doc
  export function setupWSConnection(socket: import('ws').WebSocket, request: import('node:http').IncomingMessage): void
}

declare module 'loro-crdt' {
  export class VersionVector {
    static decode(bytes: Uint8Array): VersionVector
    encode(): Uint8Array
  }
  type LoroMap = {
    set(key: string, value: number): void
    subscribe(tell: (batch: { events: { diff: { updated: Record<string, number> } }[] }) => void): () => void
  }
  export class LoroDoc {
    getMap(name: string): LoroMap
    commit(): void
    oplogVersion(): VersionVector
    export(options: { mode: 'update'; from: VersionVector }): Uint8Array
    importBatch(updates: Uint8Array[]): unknown
    subscribeLocalUpdates(tell: (bytes: Uint8Array) => void): () => void
  }
}

declare module 'tinybase' {
  export type MergeableStore = {
    getRow(table: string, id: string): unknown
    getSortedRowIds(table: string, cell: string, isDescending: boolean, offset: number, limit: number): string[]
    setRow(table: string, id: string, row: object): void
    setCell(table: string, id: string, cell: string, value: number): void
    addRowListener(table: string, id: string, tell: () => void): string
    setValue(id: string, value: number): void
    transaction(run: () => void): void
    addValueListener(id: null, tell: (store: MergeableStore, id: string, value: number) => void): string
  }
  export function createMergeableStore(): MergeableStore
}

declare module 'tinybase/indexes' {
  import type { MergeableStore } from 'tinybase'
  export function createIndexes(store: MergeableStore): {
    setIndexDefinition(index: string, table: string, sliceCell: string, sortCell: string): unknown
    getSliceRowIds(index: string, slice: string): string[]
    addSliceRowIdsListener(index: string, slice: string, tell: () => void): string
  }
}

declare module 'tinybase/synchronizers' {
  import type { MergeableStore } from 'tinybase'
  export type Receive = (from: string, requestId: string | null, message: number, body: unknown) => void
  type Send = (to: string | null, requestId: string | null, message: number, body: unknown) => void
  export function createCustomSynchronizer(
    store: MergeableStore,
    send: Send,
    listen: (receive: Receive) => void,
    destroy: () => void,
    requestTimeoutSeconds: number
  ): { startSync(): Promise<unknown> }
}

declare module '@automerge/automerge' {
  export class Counter {
    constructor(n: number)
    readonly value: number
    increment(n: number): void
  }
  export type SyncState = { readonly theirHeads?: string[] | null }
  type Patch = { path: (string | number)[] }
  export function init<Doc>(): Doc
  export function change<Doc>(doc: Doc, change: (doc: Doc) => void): Doc
  export function getMissingDeps<Doc>(doc: Doc, heads: string[]): string[]
  export function initSyncState(): SyncState
  export function generateSyncMessage<Doc>(doc: Doc, state: SyncState): [SyncState, Uint8Array | null]
  export function receiveSyncMessage<Doc>(
    doc: Doc,
    state: SyncState,
    message: Uint8Array,
    options: { patchCallback(patches: Patch[]): void }
  ): [Doc, SyncState, null]
}

declare module '@nats-io/transport-node' {
  export type NatsConnection = {
    publish(subject: string, payload: string): void
    subscribe(subject: string, options: { callback: (error: Error | null, message: { string(): string }) => void }): unknown
    flush(): Promise<void>
  }
  export function connect(options: { servers: string; reconnect?: boolean }): Promise<NatsConnection>
}

declare module 'redis' {
  type Client = {
    on(event: 'error', tell: (error: Error) => void): Client
    connect(): Promise<unknown>
    publish(channel: string, message: string): Promise<number>
    sendCommand(words: string[]): Promise<unknown>
    subscribe(channel: string, hear: (message: string) => void): Promise<void>
  }
  export function createClient(options: { url: string }): Client
}

declare module 'rate-limit-redis' {
  export class RedisStore {
    constructor(options: { sendCommand(...words: string[]): Promise<unknown> })
    init(options: { windowMs: number }): Promise<void>
    increment(key: string): Promise<unknown>
  }
}

declare module '@automerge/automerge-repo' {
  type Handle<Doc> = { documentId: string; doc(): Doc; change(edit: (doc: Doc) => void): void }
  export const cbor: { encode(value: unknown): Uint8Array; decode(bytes: Uint8Array): unknown }
  export class Repo {
    constructor(options: { peerId: string; storage: object; sharePolicy: () => Promise<boolean> })
    networkSubsystem: { addNetworkAdapter(adapter: object): void }
    create<Doc>(content: Doc): Handle<Doc>
    find<Doc>(id: string): Promise<Handle<Doc>>
    flush(ids: string[]): Promise<void>
    shutdown(): Promise<void>
  }
}

declare module '@automerge/automerge-repo-storage-nodefs' {
  export const NodeFSStorageAdapter: new(folder: string) => object
}

declare module '@hocuspocus/server' {
  export const Server: new(options: object) => { httpServer: import('node:http').Server }
}

declare module '@hocuspocus/extension-sqlite' {
  export const SQLite: new(options: { database: string }) => object
}

declare module '@hocuspocus/provider' {
  export const HocuspocusProviderWebsocket: new(options: object) => object
  export class HocuspocusProvider {
    constructor(options: { name: string; websocketProvider: object })
    readonly document: import('yjs').Doc
    attach(): void
    on(event: 'synced', tell: () => void): void
  }
}
