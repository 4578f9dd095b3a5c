/**
 * Tests the adapter for Socket.IO with real servers and clients. The nodes are linked in memory.
 */
import { once } from 'node:events'
import { isDeepStrictEqual } from 'node:util'
import test from 'tape'
import { link } from '../../../index.js'
import { memory } from '../../../addons/entries/node.js'
import { createAdapter } from '../../../addons/entries/socket.io.js'
import { frozen, memberOf, nodeOf, until } from '../../support/nodes.js'
import { codeOf } from '../../support/stores.js'
import { skip } from './frameworks.js'
import { ackMs, appOf, appWith, clientOf, counted, cutOf, heardBy, linked, lineOf } from './socket-io-apps.js'
import { load, rareHeartbeats, serverOf, type Namespace } from './socket-io-apps.js'
import { SkippingTime } from '../../support/clock.js'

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
  t.deepEqual([...await b.io.adapter.allRooms()].sort(), [...apps.map(({ client }) => client.id), 'red'].sort())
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

test('gives remote clients the same values as local ones when the parser is MessagePack', { skip }, async (t) => {
  const both = { parser: load('socket.io-msgpack-parser') as unknown }
  const node = nodeOf(t, 'node')
  const [a, b] = [await appWith(t, node, createAdapter(node), both), await appWith(t, node, createAdapter(node), both)]
  const values = [new Date(5), NaN, undefined, '~d', { z: null, 1: [null, -Infinity, undefined], at: new Date(0), n: Infinity }]
  for (const value of values) a.io.emit('news', value)
  const [, remote] = await heardBy([a, b], a)
  t.ok(isDeepStrictEqual(remote, values))
  b.client.on('when', (ack: (at: Date) => void) => ack(new Date(5)))
  t.deepEqual(await a.io.to(b.client.id).timeout(ackMs).emitWithAck('when'), [new Date(5)])
  b.io.on('echo', (value: unknown, ack: (type: string) => void) => ack(typeof value))
  t.deepEqual(await a.io.serverSideEmitWithAck('echo', new Date(5)), ['string'], 'servers get JSON, as with Redis')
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
  t.match(a.errors.join('\n'), /^.*ERR_SIZE.*bufferBytesMax.*\n.*ERR_OPTION.*Socket\.IO.*BigInt.*$/)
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

test('serves two servers when they share one result of createAdapter', { skip }, async (t) => {
  const [far, node] = [await appOf(t, nodeOf(t, 'far')), nodeOf(t, 'near')]
  const adapter = createAdapter(node)
  const apps = [far, await appWith(t, node, adapter), await appWith(t, node, adapter)] as const
  await linked(far, apps[1])
  for (const app of apps) {
    await counted(app.io, 3)
    app.io.emit('news', 1)
    t.deepEqual(await heardBy(apps, app), [[1], [1], [1]])
    t.equal((await app.io.fetchSockets()).length, 3)
  }
})

test('sends heartbeats of the same size when it has 500 namespaces', { skip }, async (t) => {
  const frames: string[] = []
  const debug = (...args: unknown[]): void => void frames.push(JSON.stringify(args))
  const heartbeats = { heartbeatInterval: 20, heartbeatTimeout: 600_000 }
  const [a, b] = [await appOf(t, nodeOf(t, 'a', { debug }), heartbeats), await appOf(t, nodeOf(t, 'b'), heartbeats)]
  for (let i = 0; i < 500; i += 1) for (const { server } of [a, b]) server.of(`/doc-${i}`)
  await linked(a, b)
  for (const { server } of [a, b]) await counted(server.of('/doc-499'), 2)
  await Promise.all([a.io.fetchSockets(), b.io.fetchSockets()])
  frames.length = 0
  await until('ten heartbeats have passed', () => frames.filter((frame) => frame.includes('version')).length >= 10)
  t.deepEqual(frames.filter((frame) => frame.includes('/doc-')), [])
  b.server.of('/doc-7').adapter.close()
  await counted(a.server.of('/doc-7'), 1)
})

test('acknowledges a local broadcast without the other servers', { skip }, async (t) => {
  const [a] = await lineOf(t, 2)
  a.client.on('who', (ack: (name: string) => void) => ack('a'))
  t.deepEqual(await a.io.local.timeout(ackMs).emitWithAck('who'), ['a'])
})

test('says what to do, and still answers, when messages have filled bufferBytesMax', { skip }, async (t) => {
  const apps = await lineOf(t, 2, { limits: { bufferBytesMax: 100_000 } })
  const [a, b] = apps
  for (let i = 0; i < 300; i += 1) a.io.emit('news', i)
  t.match(String(a.errors[0]), /ERR_FULL.*raise bufferBytesMax/)
  t.doesNotMatch(String(a.errors[0]), /drained/)
  await until('the peer has what was sent', () => b.heard.length === 300 - a.errors.length)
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
  const time = new SkippingTime()
  const [a, b, c] = await lineOf(t, 3, { time })
  const cut = await linked(a, c)
  cut()
  // A server that was not heard by the other path would be dropped after a second.
  await time.skip(1_200)
  t.deepEqual(await Promise.all([a, b, c].map(({ io }) => io.adapter.serverCount())), [3, 3, 3])
})

test('keeps a server that answers late when one of two links to it ends', { skip }, async (t) => {
  const [network, time] = [frozen(), new SkippingTime()]
  const limits = { closeMs: 1 }
  const a = await appOf(t, memberOf(t, network, 'a', { time, limits }), rareHeartbeats)
  const b = await appOf(t, memberOf(t, network, 'b', { time, limits, connect: 'memory://a' }), rareHeartbeats)
  await Promise.all([counted(a.io, 2), counted(b.io, 2)])
  const cut = link(a.node.store, b.node.store)
  await until('both links are in sync', () => a.node.store.peers().filter(({ synced }) => synced).length === 2)
  network.freeze()
  cut()
  await time.skip(1_200)
  t.equal(await a.io.adapter.serverCount(), 2)
})

test('answers without a server that is cut off, and delivers its messages afterwards', { skip }, async (t) => {
  const { a, b, heal } = await cutOf(t)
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
  const [network, time] = [frozen(), new SkippingTime()]
  const heartbeats = { heartbeatInterval: 1_000, heartbeatTimeout: 3_000 }
  const a = await appOf(t, memberOf(t, network, 'a', { time, limits: { closeMs: 1 } }), heartbeats)
  const b = await appOf(t, memberOf(t, network, 'b', { time, limits: { closeMs: 1 }, connect: 'memory://a' }), heartbeats)
  b.server.of('/late')
  await counted(a.io, 2)
  await heardBy([a], b)
  network.freeze(true)
  await time.skip(heartbeats.heartbeatTimeout + 100)
  t.equal(await a.server.of('/late').adapter.serverCount(), 1)
  t.equal((await a.io.timeout(30_000).fetchSockets()).length, 1)
})

test('emits an error, and delivers no part of a message, when a cut lasts beyond bufferMax', { skip }, async (t) => {
  const { a, b, heal } = await cutOf(t, { limits: { bufferMax: 5 } })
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
