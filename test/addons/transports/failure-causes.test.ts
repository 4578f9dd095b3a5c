/**
 * Tests that a failed connection is reported at the end where it failed, with its true cause.
 */
import { once } from 'node:events'
import net from 'node:net'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { createStore, type Store } from '../../../index.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { connectionOf, replicate, type AnyStream } from '../../../addons/entries/stream.js'
import { served } from '../../support/chromium.js'
import { Clock } from '../../support/clock.js'
import { next, nodeOf, until } from '../../support/nodes.js'
import { warningsOf } from '../../support/process-warnings.js'
import { scratchFolder } from '../../support/scratch.js'
import { FakePeer, storeAt } from '../../support/stores.js'

const host = '127.0.0.1'

async function serve(t: Test, onSocket: (socket: net.Socket) => void): Promise<{ server: net.Server; port: number }> {
  const server = net.createServer((socket) => onSocket(socket.on('error', () => {}).resume())).listen(0, host)
  t.teardown(() => void server.close())
  await once(server, 'listening')
  return { server, port: (server.address() as net.AddressInfo).port }
}

async function dialStoppedServer(t: Test): Promise<WebSocket> {
  const { server, port } = await serve(t, () => {})
  await once(server.close(), 'close')
  return new WebSocket(`ws://${host}:${port}`)
}

function storeOf(t: Test): Store {
  const store = createStore({ host: 'job' })
  t.teardown(() => store.close())
  return store
}

function closeOf(socket: WebSocket): Promise<unknown> {
  return new Promise((resolve) => socket.on('close', resolve))
}

test('warns when the encoder of a store or of rooms throws a plain Error, and gives onEnd that error', async (t) => {
  const [warnings, error] = [warningsOf(t), new Error('too deep')]
  const rooms = await createRooms({ host: 'pub', journal: scratchFolder() })
  const ends: unknown[] = []
  const watched = storeOf(t).createStream({ onEnd: (end) => ends.push(end) })
  const encode = (): never => {
    throw error
  }
  for (const { source } of [storeOf(t).createStream(), rooms.createStream({ want: true }), watched]) {
    pull(source as pull.Source<unknown>, pull.map(encode), pull.onEnd(() => {}))
  }
  await rooms.close()
  t.deepEqual(warnings.map((text) => /"(\w+)".*too deep/.exec(text)?.[1]), ['job', 'pub'])
  t.equal(ends[0], error)
})

test('does not warn when the caller aborts with a plain Error after frames have left', (t) => {
  const [clock, warnings] = [new Clock(), warningsOf(t)]
  const [idle, congested] = [storeAt(clock, 'a').createStream(), storeAt(clock, 'b').createStream()]
  new FakePeer(idle).hello()
  congested.source(null, () => {})
  clock.run(100)
  for (const { source } of [idle, congested]) source(new Error('enough'), () => {})
  t.deepEqual(warnings, [])
  t.end()
})

test('does not warn when a listener of a peer in the same process aborts the stream', (t) => {
  const [clock, warnings] = [new Clock(), warningsOf(t)]
  const [a, b] = [storeAt(clock, 'a'), storeAt(clock, 'b')]
  const stream = a.createStream()
  pull(stream, b.createStream({ onEnd() {} }), stream)
  clock.run(100)
  b.on('change', () => stream.source(new Error('enough'), () => {}))
  a.counter('calls').increment()
  clock.run(100)
  t.deepEqual(warnings, [])
  t.end()
})

const carriers: Record<string, (t: Test) => Promise<AnyStream>> = {
  'a socket': async (t) => net.connect((await serve(t, () => {})).port, host),
  'a WebSocket': async (t) => new WebSocket(`ws://${host}:${await served(t, {}, () => {})}`),
  'Web Streams': async () => ({ readable: new ReadableStream(), writable: new WritableStream() })
}

for (const [name, open] of Object.entries(carriers)) {
  test(`warns when an encoder tells only ${name} of its error`, async (t) => {
    const warnings = warningsOf(t)
    const [connection, stream] = [connectionOf(await open(t)), storeOf(t).createStream()]
    stream.sink(connection.source)
    connection.sink((abort, cb) => stream.source(abort, () => cb(new Error('must be a buffer'))))
    await until('it warns', () => warnings.length > 0)
    t.match(warnings.join(), /ERR_RESET.*must be a buffer/)
  })
}

/** WebSockets that never open, and what the warning must name. */
const failedDials: [what: string, dial: (t: Test) => Promise<AnyStream>, named: RegExp][] = [
  ['finds no server', dialStoppedServer, /ECONNREFUSED/],
  ['finds only a proxy', async (t) => {
    const { port } = await serve(t, (socket) => socket.end('HTTP/1.1 503 Service Unavailable\r\n\r\n'))
    return new WebSocket(`ws://${host}:${port}`)
  }, /503/],
  ['of a page fails without a reason', async () => {
    const socket = Object.assign(new EventTarget(), { url: 'ws://hub/gossip?token=SECRET', readyState: 0, send() {}, close() {} })
    setImmediate(() => socket.dispatchEvent(new Event('error')))
    return socket
  }, /^(?!.*SECRET).*ws:\/\/hub\/gossip/]
]

for (const [what, dial, named] of failedDials) {
  test(`warns of the cause, and rejects for a lost write, when a WebSocket ${what}`, async (t) => {
    const [warnings, store] = [warningsOf(t), createStore({ host: 'job' })]
    replicate(store, await dial(t))
    await until('it warns', () => warnings.length > 0)
    t.match(warnings.join(), named)
    store.counter('calls').increment()
    t.match(await store.close().then(String, String), /^(?!.*SECRET).*ERR_UNSENT/)
    t.equal(warnings.length, 1)
  })
}

test('goes on running when the error listener of a WebSocket that never opened stops the sync', async (t) => {
  for (const add of ['on', 'prependListener'] as const) {
    const socket = await dialStoppedServer(t)
    const stop = replicate(storeOf(t), socket, { onEnd() {} })
    socket[add]('error', () => t.doesNotThrow(() => stop()))
    await closeOf(socket)
  }
})

test('does not warn when the program closes a WebSocket that is dialling', async (t) => {
  const [warnings, socket] = [warningsOf(t), await dialStoppedServer(t)]
  replicate(storeOf(t), socket)
  socket.close()
  await closeOf(socket)
  t.deepEqual(warnings, [])
})

for (const how of ['end', 'resetAndDestroy'] as const) {
  test(`backs off with ERR_RESET when a proxy answers with ${how}`, async (t) => {
    const { port } = await serve(t, (socket) => socket.once('data', () => socket[how]()))
    for (const scheme of ['tcp', 'ws', 'wss']) {
      const [, { error }] = await next(nodeOf(t, 'job', { connect: `${scheme}://${host}:${port}` }), 'backoff')
      t.match(String(error?.message), /^ERR_RESET/, scheme)
    }
  })
}

test('keeps the reason when a server closes a WebSocket before its hello', async (t) => {
  const port = await served(t, {}, (socket) => socket.close(1013, 'maintenance until noon'))
  const [, { error }] = await next(nodeOf(t, 'job', { connect: `ws://${host}:${port}` }), 'backoff')
  t.match(String(error?.message), /maintenance until noon/)
})
