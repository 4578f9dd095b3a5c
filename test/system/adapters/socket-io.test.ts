/**
 * Tests the adapter for Socket.IO with real servers and clients. The nodes are linked in memory.
 */
import { once, type EventEmitter } from 'node:events'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import test, { type Test } from 'tape'
import { link } from '../../../index.js'
import { memory, type GossipNode, type NodeOptions } from '../../../lib/node/index.js'
import { createAdapter, type AdapterOptions } from '../../../lib/adapters/socket-io.js'
import { frozen, memberOf, nodeOf, until } from '../../support/nodes.js'
import { codeOf } from '../../support/stores.js'
import { root, skip } from './frameworks.js'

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
}
type Namespace = Audience & Pick<EventEmitter, 'on'> & {
  sockets: Map<string, Remote & { join(room: string): void }>
  adapter: { serverCount(): Promise<number> }
  serverSideEmit(event: string, ...args: unknown[]): void
  serverSideEmitWithAck(event: string, ...args: unknown[]): Promise<unknown[]>
}
type Server = { of(name: string | RegExp): Namespace; close(): Promise<void> }
type Client = EventEmitter & { id: string; connected: boolean; close(): void }

const load = createRequire(join(root, 'test/system/adapters/package.json'))

function serverOf(...args: unknown[]): Server {
  return new (load('socket.io') as { Server: new(...args: unknown[]) => Server }).Server(...args)
}

/** A process of an app. `io` is its main namespace, and `heard` has its client's `news`. */
type App = { node: GossipNode; server: Server; io: Namespace; url: string; client: Client; heard: unknown[]; errors: unknown[] }

/** With these options, no test passes because of a regular heartbeat or its timeout. */
const rareHeartbeats = { heartbeatInterval: 600_000, heartbeatTimeout: 1_200_000 }

/** Socket.IO keeps a timer for this long, even after all acknowledgements have come. */
const ackMs = 10_000

async function clientOf(t: Test, url: string): Promise<Client> {
  const { io } = load('socket.io-client') as { io: (url: string, options: object) => Client }
  const client = io(url, { transports: ['websocket'], forceNew: true, reconnection: false })
  t.teardown(() => client.close())
  await once(client, 'connect')
  return client
}

async function appOf(t: Test, node: GossipNode, options: AdapterOptions = {}): Promise<App> {
  const http = createServer().listen(0, '127.0.0.1')
  const server = serverOf(http, { adapter: createAdapter(node, options) })
  const [heard, errors]: [unknown[], unknown[]] = [[], []]
  node.on('error', (error) => errors.push(error))
  await once(http, 'listening')
  const url = `http://127.0.0.1:${(http.address() as AddressInfo).port}`
  const client = await clientOf(t, url)
  t.teardown(() => server.close())
  client.on('news', (news) => heard.push(news))
  return { node, server, io: server.of('/'), url, client, heard, errors }
}

async function counted(namespace: Namespace, servers: number): Promise<void> {
  let count = 0
  await until(`${servers} servers are known`, () => {
    void namespace.adapter.serverCount().then((now) => {
      count = now
    })
    return count === servers
  })
}

/** Links the stores of two apps. Resolves with a function that cuts the link. */
async function linked(a: App, b: App): Promise<() => void> {
  const cut = link(a.node.store, b.node.store)
  await Promise.all([a.node.ready(), b.node.ready()])
  return cut
}

/** Starts apps in a line: each node has links with its two neighbours only. */
async function lineOf(t: Test, length: number, options: Partial<NodeOptions> = {}): Promise<[App, App, App, ...App[]]> {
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
async function heardBy(apps: readonly App[], from: App): Promise<unknown[][]> {
  from.io.emit('news', 'the end')
  await until('all heard the end', () => apps.every(({ heard }) => heard.at(-1) === 'the end'))
  return apps.map(({ heard }) => heard.splice(0).slice(0, -1))
}

test('broadcasts to all, to rooms, and locally', { skip }, async (t) => {
  const apps = await lineOf(t, 3)
  const [a, b, c] = apps
  c.io.sockets.get(c.client.id)?.join('red')
  a.io.emit('news', 'all')
  a.io.to('red').emit('news', 'red')
  a.io.except('red').emit('news', 'not red')
  a.io.to(b.client.id).emit('news', 'b')
  t.deepEqual(await heardBy(apps, a), [['all', 'not red'], ['all', 'not red', 'b'], ['all', 'red']])
  a.io.local.emit('news', 'local')
  t.deepEqual(await heardBy(apps, a), [['local'], [], []])
})

test('joins, leaves, fetches and disconnects the sockets of other servers', { skip }, async (t) => {
  const apps = await lineOf(t, 3)
  const [a, b, c] = apps
  Object.assign(c.io.sockets.get(c.client.id) ?? {}, { data: { user: 'ann' } })
  a.io.socketsJoin('red')
  a.io.to(b.client.id).socketsLeave('red')
  const sockets = await a.io.to('red').except(a.client.id).fetchSockets()
  t.deepEqual(sockets.map(({ id, data, rooms }) => [id, data, rooms.has('red')]), [[c.client.id, { user: 'ann' }, true]])
  sockets[0]?.emit('news', 'to ann')
  t.deepEqual(await heardBy(apps, a), [[], [], ['to ann']])
  a.io.to('red').disconnectSockets()
  await until('the room is disconnected', () => !a.client.connected && !c.client.connected)
  t.ok(b.client.connected)
})

test('reaches every server once when twelve stand in a line', { skip }, async (t) => {
  const apps = await lineOf(t, 12)
  const [first] = apps
  const numbers = apps.map((_, i) => i)
  const sorted = (values: unknown[]): unknown[] => (values as number[]).sort((a, b) => a - b)
  for (const [i, { client, io }] of apps.entries()) {
    client.on('who', (ack: (i: number) => void) => ack(i))
    io.on('who', (ack: (i: number) => void) => ack(i))
    io.emit('news', i)
  }
  await until('all heard all', () => apps.every(({ heard }) => heard.length >= apps.length))
  t.deepEqual((await heardBy(apps, first)).map(sorted), apps.map(() => numbers))
  t.deepEqual(sorted(await first.io.timeout(ackMs).emitWithAck('who')), numbers)
  t.deepEqual(sorted(await first.io.serverSideEmitWithAck('who')), numbers.slice(1))
  t.equal((await first.io.fetchSockets()).length, 12)
  t.deepEqual(first.node.peers().map(({ host }) => host), ['n1'])
})

test('gives remote clients the same values as local ones', { skip }, async (t) => {
  const apps = await lineOf(t, 2)
  const [a, b] = apps
  const bytes = Uint8Array.of(0, 1, 2, 255)
  const values = [
    Buffer.from(bytes),
    bytes.buffer,
    bytes.subarray(1, 3),
    { deep: [{ file: Buffer.from('abc') }] },
    Buffer.alloc(0),
    '~bAAAA',
    '~s',
    '~',
    { type: 'Buffer', data: [1] },
    new Date(0),
    null,
    { gone: undefined },
    '\ud800',
    JSON.parse(`${'['.repeat(100)}${']'.repeat(100)}`),
    '€😀"\\\n'.repeat(30_000),
    Buffer.alloc(500_000, 'abc')
  ]
  for (const value of values) a.io.emit('news', value)
  const [local, remote] = await heardBy(apps, a)
  t.equal(remote?.length, values.length)
  t.ok(isDeepStrictEqual(remote, local))
  b.client.on('file', (ack: (file: Buffer) => void) => ack(Buffer.from(bytes)))
  t.deepEqual(await a.io.to(b.client.id).timeout(ackMs).emitWithAck('file'), [Buffer.from(bytes)])
})

test('delivers a burst in order when it has more events than bufferMax', { skip }, async (t) => {
  const apps = await lineOf(t, 3, { limits: { bufferMax: 10 } })
  const numbers = Array.from({ length: 500 }, (_, i) => i)
  for (const i of numbers) apps[0].io.emit('news', i)
  t.deepEqual(await heardBy(apps, apps[0]), [numbers, numbers, numbers])
})

test('emits an error at the sender when a message is too large or not JSON', { skip }, async (t) => {
  const apps = await lineOf(t, 2, { limits: { bufferBytesMax: 800_000 } })
  const [a, b] = apps
  a.io.emit('news', '"'.repeat(49_900))
  a.io.emit('news', 'x'.repeat(100_000))
  a.io.serverSideEmit('count', 1n)
  t.deepEqual((await heardBy(apps, a)).map((heard) => heard.length), [2, 1])
  t.match(a.errors.join('\n'), /^.*ERR_SIZE.*bufferBytesMax.*\n.*BigInt.*$/)
  t.deepEqual(b.errors, [])
})

test('keeps namespaces apart, and knows the servers of a namespace when it is created', { skip }, async (t) => {
  const apps = await lineOf(t, 3)
  const [a, , c] = apps
  const counts: Promise<number>[] = []
  for (const { server } of apps) {
    server.of(/^\/team-/).on('connection', ({ nsp }: { nsp: Namespace }) => {
      counts.push(nsp.fetchSockets().then(({ length }) => length))
    })
  }
  const member = await clientOf(t, `${c.url}/team-1`)
  await heardBy(apps, c)
  await clientOf(t, `${a.url}/team-1`)
  t.deepEqual(await Promise.all(counts), [1, 2])
  a.server.of('/team-1').emit('news', 'for the team')
  t.deepEqual(await once(member, 'news'), ['for the team'])
  t.deepEqual(await heardBy(apps, a), [[], [], []])
})

test('joins the servers of one node when they have the same key', { skip }, async (t) => {
  const node = nodeOf(t, 'node')
  const [a, b, other] = [await appOf(t, node), await appOf(t, node), await appOf(t, node, { key: 'another app' })]
  a.io.emit('news', 1)
  t.deepEqual([await heardBy([a, b], a), await heardBy([other], other)], [[[1], [1]], [[]]])
  t.equal((await a.io.fetchSockets()).length, 2)
})

test('knows the other server at once when two nodes link after their servers started', { skip }, async (t) => {
  const [a, b] = [await appOf(t, nodeOf(t, 'a'), rareHeartbeats), await appOf(t, nodeOf(t, 'b'), rareHeartbeats)]
  await linked(a, b)
  await Promise.all([counted(a.io, 2), counted(b.io, 2)])
  t.equal((await a.io.fetchSockets()).length, 2)
})

test('stops waiting for a server when it or its node closes', { skip }, async (t) => {
  const [a, b, c] = await lineOf(t, 3)
  await b.server.close()
  await c.node.close()
  t.equal((await a.io.fetchSockets()).length, 1)
  await c.server.close()
  t.deepEqual(c.errors, [])
  c.io.emit('news', 'too late')
  t.deepEqual(c.errors.map(codeOf), ['ERR_CLOSED'])
})

test('keeps a server when its link ends and another path remains', { skip }, async (t) => {
  const [a, b, c] = await lineOf(t, 3)
  const cut = await linked(a, c)
  cut()
  // A server that was not heard by the other path would be dropped after a second.
  await wait(1_200)
  t.deepEqual(await Promise.all([a, b, c].map(({ io }) => io.adapter.serverCount())), [3, 3, 3])
})

test('keeps a server that answers late when one of two links to it ends', { skip }, async (t) => {
  const network = frozen()
  const limits = { closeMs: 1 }
  const a = await appOf(t, memberOf(t, network, 'a', { limits }), rareHeartbeats)
  const b = await appOf(t, memberOf(t, network, 'b', { limits, connect: 'memory://a' }), rareHeartbeats)
  await Promise.all([counted(a.io, 2), counted(b.io, 2)])
  const cut = link(a.node.store, b.node.store)
  await until('both links are in sync', () => a.node.store.peers().filter(({ synced }) => synced).length === 2)
  network.freeze()
  cut()
  await wait(1_200)
  t.equal(await a.io.adapter.serverCount(), 2)
})

/** Starts two apps, and cuts the link between them. `heal` resolves when they are linked again. */
async function cutOf(t: Test, limits: NodeOptions['limits']): Promise<{ a: App; b: App; heal: () => Promise<void> }> {
  const a = await appOf(t, nodeOf(t, 'a', { limits }), rareHeartbeats)
  const b = await appOf(t, nodeOf(t, 'b', { limits }), rareHeartbeats)
  const cut = await linked(a, b)
  await Promise.all([counted(a.io, 2), counted(b.io, 2)])
  cut()
  await until('the link has ended', () => a.node.store.peers().every(({ connected }) => !connected))
  return { a, b, heal: async () => void await linked(a, b) }
}

test('answers without a server that is cut off, and delivers its messages afterwards', { skip }, async (t) => {
  const { a, b, heal } = await cutOf(t, {})
  a.io.emit('news', 1)
  a.io.emit('news', 2)
  t.equal((await a.io.timeout(30_000).fetchSockets()).length, 1)
  t.deepEqual(b.heard, [])
  await heal()
  t.deepEqual(await heardBy([a, b], a), [[1, 2], [1, 2]])
  await counted(a.io, 2)
  t.deepEqual([a.errors, b.errors], [[], []])
})

test('stops waiting for a server after heartbeatTimeout when its link falls silent', { skip }, async (t) => {
  const network = frozen()
  const heartbeats = { heartbeatInterval: 100, heartbeatTimeout: 300 }
  const a = await appOf(t, memberOf(t, network, 'a', { limits: { closeMs: 1 } }), heartbeats)
  const b = await appOf(t, memberOf(t, network, 'b', { limits: { closeMs: 1 }, connect: 'memory://a' }), heartbeats)
  b.server.of('/late')
  await counted(a.io, 2)
  await heardBy([a], b)
  network.freeze(true)
  await wait(heartbeats.heartbeatTimeout + 100)
  t.equal(await a.server.of('/late').adapter.serverCount(), 1)
  t.equal((await a.io.timeout(30_000).fetchSockets()).length, 1)
})

test('emits an error, and delivers no part of a message, when a cut lasts beyond bufferMax', { skip }, async (t) => {
  const { a, b, heal } = await cutOf(t, { bufferMax: 5 })
  a.io.emit('news', 'x'.repeat(100_000))
  a.io.emit('news', 'kept')
  await until('the local client has both', () => a.heard.length === 2)
  await heal()
  t.deepEqual((await heardBy([a, b], a))[1], ['kept'])
  t.deepEqual(b.errors.map(codeOf), ['ERR_LOST'])
})

test('sends no message of Socket.IO to a peer that is no server', { skip }, async (t) => {
  const network = memory()
  const site = memberOf(t, network, 'site', { authorize: () => ({ server: false }) })
  const { io } = await appOf(t, site)
  const frames: string[] = []
  const debug = (...args: unknown[]): void => {
    frames.push(JSON.stringify(args))
  }
  const page = memberOf(t, network, 'page', { connect: 'memory://site', debug })
  await page.ready()
  io.emit('news', 'secret')
  site.store.counter('visits').increment()
  await until('the page has the counter', () => page.store.counter('visits').value === 1)
  t.deepEqual(frames.filter((frame) => /secret|socket\.io/.test(frame)), [])
})

test('refuses by name the options that it cannot keep', { skip }, (t) => {
  const node = nodeOf(t, 'node')
  for (const name of ['requestsTimeout', 'parser', 'publishOnSpecificResponseChannel']) {
    t.throws(() => createAdapter(node, { [name]: 1 }), new RegExp(`ERR_OPTION.*no option "${name}"`))
  }
  t.throws(() => serverOf({ adapter: createAdapter(node), connectionStateRecovery: {} }), /ERR_OPTION.*connectionStateRecovery/)
  t.throws(() => createAdapter(node, { heartbeatInterval: 10_000 }), /ERR_OPTION.*heartbeatTimeout/)
  t.throws(() => createAdapter(node, { key: '' }), /ERR_OPTION.*key/)
  t.throws(() => createAdapter(node.store as never), /ERR_OPTION.*a node of createNode/)
  t.end()
})
