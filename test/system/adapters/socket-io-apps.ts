/**
 * Starts real Socket.IO servers and clients for tests. Their nodes are linked in memory.
 */
import { once, type EventEmitter } from 'node:events'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { Test } from 'tape'
import { link } from '../../../index.js'
import { memory, type GossipNode, type NodeOptions } from '../../../addons/entries/node.js'
import { createAdapter, type AdapterOptions } from '../../../addons/entries/socket.io.js'
import { nodeOf, until } from '../../support/nodes.js'
import { root } from './frameworks.js'

// The types of Socket.IO are not installed everywhere. These are the parts that the tests use.
type Remote = { id: string; data: unknown; rooms: Set<string>; emit(event: string, ...args: unknown[]): void }
type Audience = {
  emit(event: string, ...args: unknown[]): void
  emitWithAck(event: string, ...args: unknown[]): Promise<unknown[]>
  to(room: string): Audience
  except(room: string): Audience
  timeout(ms: number): Audience
  fetchSockets(): Promise<Remote[]>
  socketsJoin(room: string): void
  socketsLeave(room: string): void
  disconnectSockets(): void
  local: Audience
  volatile: Audience
}
export type Namespace = Audience & Pick<EventEmitter, 'on'> & {
  sockets: Map<string, Remote & { join(room: string): void; leave(room: string): void }>
  adapter: { serverCount(): Promise<number>; allRooms(): Promise<Set<string>>; close(): void }
  serverSideEmit(event: string, ...args: unknown[]): void
  serverSideEmitWithAck(event: string, ...args: unknown[]): Promise<unknown[]>
}
type Server = { of(name: string | RegExp): Namespace; close(): Promise<void> }
export type Client = EventEmitter & { id: string; connected: boolean; close(): void }

export const load = createRequire(join(root, 'test/system/adapters/package.json'))

export function serverOf(...args: unknown[]): Server {
  return new (load('socket.io') as { Server: new(...args: unknown[]) => Server }).Server(...args)
}

/** A process of an app. `io` is its main namespace, and `heard` has its client's `news`. */
export type App = {
  node: GossipNode
  server: Server
  io: Namespace
  url: string
  client: Client
  heard: unknown[]
  errors: unknown[]
}

/** With these options, no test passes because of a regular heartbeat or its timeout. */
export const rareHeartbeats = { heartbeatInterval: 600_000, heartbeatTimeout: 1_200_000 }

/** Socket.IO keeps a timer for this long, even after all acknowledgements have come. */
export const ackMs = 10_000

export async function clientOf(t: Test, url: string, options: object = {}): Promise<Client> {
  const { io } = load('socket.io-client') as { io: (url: string, options: object) => Client }
  const client = io(url, { transports: ['websocket'], forceNew: true, reconnection: false, ...options })
  t.teardown(() => client.close())
  await once(client, 'connect')
  return client
}

export function appOf(t: Test, node: GossipNode, options: AdapterOptions = {}): Promise<App> {
  return appWith(t, node, createAdapter(node, options))
}

/** `both` has options for the server and its client. */
export async function appWith(t: Test, node: GossipNode, adapter: unknown, both: object = {}): Promise<App> {
  const http = createServer().listen(0, '127.0.0.1')
  const server = serverOf(http, { adapter, ...both })
  const [heard, errors]: [unknown[], unknown[]] = [[], []]
  node.on('error', (error) => errors.push(error))
  await once(http, 'listening')
  const url = `http://127.0.0.1:${(http.address() as AddressInfo).port}`
  const client = await clientOf(t, url, both)
  t.teardown(() => server.close())
  client.on('news', (news) => heard.push(news))
  return { node, server, io: server.of('/'), url, client, heard, errors }
}

export async function counted(namespace: Namespace, servers: number): Promise<void> {
  let count = 0
  await until(`${servers} servers are known`, () => {
    void namespace.adapter.serverCount().then((now) => {
      count = now
    })
    return count === servers
  })
}

/** Links the stores of two apps. Resolves with a function that cuts the link. */
export async function linked(a: App, b: App): Promise<() => void> {
  const cut = link(a.node.store, b.node.store)
  await Promise.all([a.node.ready(), b.node.ready()])
  return cut
}

/** Starts apps in a line: each node has links with its two neighbours only. */
export async function lineOf(t: Test, length: number, options: Partial<NodeOptions> = {}): Promise<[App, App, App, ...App[]]> {
  const apps: App[] = []
  let toPrevious = memory()
  for (let i = 0; i < length; i += 1) {
    const toNext = memory()
    const transports = { [`m${i}`]: toPrevious, [`m${i + 1}`]: toNext }
    const node = nodeOf(t, `n${i}`, { transports, listen: `m${i + 1}://n`, connect: i === 0 ? [] : `m${i}://n`, ...options })
    apps.push(await appOf(t, node, rareHeartbeats))
    await node.ready()
    toPrevious = toNext
  }
  for (const { io } of apps) await counted(io, length)
  return apps as [App, App, App]
}

/** Broadcasts a last message, waits for it, and returns what each client heard before it. */
export async function heardBy(apps: readonly App[], from: App): Promise<unknown[][]> {
  from.io.emit('news', 'the end')
  await until('all heard the end', () => apps.every(({ heard }) => heard.at(-1) === 'the end'))
  return apps.map(({ heard }) => heard.splice(0).slice(0, -1))
}

/** Starts two apps, and cuts the link between them. `heal` resolves when they are linked again. */
export async function cutOf(
  t: Test,
  options: Partial<NodeOptions> = {},
  ofA: Partial<NodeOptions> = {}
): Promise<{ a: App; b: App; heal: () => Promise<void> }> {
  const a = await appOf(t, nodeOf(t, 'a', { ...options, ...ofA }), rareHeartbeats)
  const b = await appOf(t, nodeOf(t, 'b', options), rareHeartbeats)
  const cut = await linked(a, b)
  await Promise.all([counted(a.io, 2), counted(b.io, 2)])
  cut()
  await until('the link has ended', () => a.node.store.peers().every(({ connected }) => !connected))
  return { a, b, heal: async () => void await linked(a, b) }
}
