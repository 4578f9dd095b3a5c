/**
 * A process that computes for a long time does not blame its peer. The sockets are real, and the limits are the defaults.
 */
import type { AddressInfo } from 'node:net'
import { MemoryLevel } from 'memory-level'
import test, { type Test } from 'tape'
import { createStore, link } from '../../../index.js'
import { replicate } from '../../../addons/entries/stream.js'
import { Client } from '../../../addons/client/page/client.js'
import { createNode as createPageNode } from '../../../addons/entries/browser.js'
import { createNode, ws } from '../../../addons/entries/node.js'
import { createRooms, journalsInLevel, type Rooms } from '../../../addons/entries/rooms.js'
import { connect, createServer } from '../../../addons/entries/tcp.js'
import { SkippingTime } from '../../support/clock.js'
import { freePort, soon } from '../../support/loopback.js'
import { warningsIn } from '../../support/warnings.js'
import { closeAtEnd } from '../../support/nodes.js'

/** Longer than every timeout. */
const pauseMs = 61_000

async function serve(t: Test, onConnection: Parameters<typeof createServer>[0]): Promise<number> {
  const server = createServer(onConnection)
  t.teardown(() => void server.close())
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  return (server.address() as AddressInfo).port
}

async function roomsOf(t: Test, host: string, time = new SkippingTime()): Promise<Rooms> {
  const rooms = await createRooms({ host, time, journal: journalsInLevel(new MemoryLevel()) })
  t.teardown(() => rooms.close())
  return rooms
}

async function webServer(t: Test) {
  const uri = `ws://127.0.0.1:${await freePort()}`
  const node = createNode({ host: 'server', listen: uri, transports: { ws: ws() } })
  t.teardown(() => closeAtEnd(node))
  await node.ready()
  return { uri, store: node.store }
}

test('delivers the write of a piped store that pauses after it has dialled', async (t) => {
  const time = new SkippingTime()
  const server = createStore({ host: 'server' })
  const client = createStore({ host: 'client', expect: ['server'], time })
  t.teardown(() => Promise.all([client.close(), server.close()]))
  replicate(client, connect(await serve(t, (tcp) => replicate(server, tcp)), '127.0.0.1'))
  time.pause(pauseMs)
  client.counter('calls').increment()
  t.deepEqual(await soon(client.settled()), ['server'])
})

test('delivers the write of piped rooms that pause after they have dialled', async (t) => {
  const time = new SkippingTime()
  const [client, server] = [await roomsOf(t, 'client', time), await roomsOf(t, 'server')]
  const room = await client.open('lunch')
  replicate(client, connect(await serve(t, (tcp) => replicate(server, tcp, { allow: true })), '127.0.0.1'), { want: true })
  time.pause(pauseMs)
  room.counter('calls').increment()
  t.deepEqual(await soon(room.settled({ peers: 1 })), ['server'])
})

test('keeps the first dial of rooms that pause while they dial', async (t) => {
  const time = new SkippingTime()
  const [client, server] = [await roomsOf(t, 'client', time), await roomsOf(t, 'server')]
  const connection = client.connect(`tcp://127.0.0.1:${await serve(t, (tcp) => replicate(server, tcp, { allow: true }))}`)
  const errors: unknown[] = []
  connection.status.subscribe(() => connection.status.value.error && errors.push(connection.status.value.error))
  time.pause(pauseMs)
  time.pause(pauseMs)
  await soon(connection.ready())
  t.deepEqual(errors, [])
})

for (const [sort, create] of Object.entries({ 'a node': createNode, "a page's node": createPageNode })) {
  test(`keeps the first dial of ${sort} that pauses while it dials`, async (t) => {
    const time = new SkippingTime()
    const { uri } = await webServer(t)
    const more = create === createNode ? { transports: { ws: ws() } } : {}
    const node = (create as typeof createNode)({ host: 'client', time, connect: uri, ...more })
    t.teardown(() => closeAtEnd(node))
    const errors: unknown[] = []
    node.on('backoff', (_, { error }) => errors.push(error))
    await new Promise(setImmediate)
    time.pause(pauseMs)
    await soon(node.ready())
    t.deepEqual(errors, [])
  })
}

test('keeps the connection of a client that pauses while it dials, and again later', async (t) => {
  const time = new SkippingTime()
  warningsIn(t)
  const { uri, store } = await webServer(t)
  const client = new Client({ connect: uri }, globalThis, time)
  t.teardown(() => client.close())
  const errors: unknown[] = []
  client.on('backoff', (_, { error }) => errors.push(error))
  for (let count = 0; count < 2; count += 1) {
    client.counter('calls').increment()
    await new Promise(setImmediate)
    time.pause(pauseMs)
    await soon(client.settled())
  }
  t.deepEqual([store.counter('calls').value, errors], [2, []])
})

test('keeps the link between two stores of a process that pauses', async (t) => {
  const time = new SkippingTime()
  const [alpha, beta] = [createStore({ host: 'alpha', time }), createStore({ host: 'beta', time })]
  t.teardown(() => Promise.all([alpha.close(), beta.close()]))
  link(alpha, beta)
  await time.skip(200)
  time.pause(pauseMs)
  await new Promise(setImmediate)
  alpha.counter('calls').increment()
  t.deepEqual(await soon(alpha.settled()), ['beta'])
})

test('keeps the stream between two hosts of rooms in a process that pauses', async (t) => {
  const time = new SkippingTime()
  const [client, server] = [await roomsOf(t, 'client', time), await roomsOf(t, 'server', time)]
  const room = await client.open('lunch')
  const ends: unknown[] = []
  const [near, far] = [
    client.createStream({ want: true, onEnd: (error) => ends.push(error) }),
    server.createStream({ allow: true })
  ]
  near.sink(far.source)
  far.sink(near.source)
  for (let count = 0; count < 2; count += 1) {
    room.counter('calls').increment()
    await soon(room.settled({ peers: 1 }))
    time.pause(pauseMs)
    await new Promise(setImmediate)
  }
  t.deepEqual(ends, [])
})
