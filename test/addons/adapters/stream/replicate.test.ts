/**
 * Tests `replicate` and `connectionOf` with the streams that Node has, and with muxrpc.
 * test/system/streams has those of other packages and of browsers.
 */
import { once } from 'node:events'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { Duplex as NodeDuplex, PassThrough } from 'node:stream'
import { setImmediate as turn } from 'node:timers/promises'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import { WebSocket, WebSocketServer } from 'ws'
import { createBus, createStore, type Duplex, type Source } from '../../../../index.js'
import { connectionOf, replicate, type AnyStream } from '../../../../addons/entries/stream.js'
import { createNode, type Transport } from '../../../../addons/entries/node.js'
import { doubleline } from '../../../../addons/entries/codec.js'
import { duplexFaults } from '../../../../addons/entries/sim.js'
import { joined } from '../../../../addons/transports/memory-pipe.js'
import { duplexOf } from '../../../../addons/entries/tcp.js'
import { carries, sideOf } from '../../../support/carrier-check.js'
import { ask, closed, connected, deferred, pair, readAll, soon } from '../../../support/loopback.js'
import { slow } from '../../../support/slow.js'
import { codeOf, refuses } from '../../../support/thrown.js'
import { dataChannels, electronPorts, engineSockets, Mux, type Ends } from './stand-ins.js'

function webStreams(): [ReadableWritablePair, ReadableWritablePair] {
  const [there, back] = [new TransformStream(), new TransformStream()]
  return [{ readable: back.readable, writable: there.writable }, { readable: there.readable, writable: back.writable }]
}
type ReadableWritablePair = { readable: ReadableStream; writable: WritableStream }

function iterable({ readable, writable }: ReadableWritablePair): AnyStream {
  return { source: readable, sink: (source: AsyncIterable<unknown>) => ReadableStream.from(source).pipeTo(writable) }
}

type Make = (t: Test) => Ends | Promise<Ends>

const kinds: Record<string, Make> = {
  'pull-streams': joined,
  'Web Streams': webStreams,
  'async iterables': () => webStreams().map(iterable) as Ends,
  'message ports'() {
    const { port1, port2 } = new MessageChannel()
    return [port1, port2]
  },
  "a port of Electron's main process": electronPorts,
  'sockets of engine.io': engineSockets,
  'data channels of @roamhq/wrtc': () => dataChannels(65_535),
  'data channels of react-native-webrtc': () => dataChannels(-1),
  'a Protomux': () => Mux.pair(),
  sockets: (t) => pair(t).then(({ peer, socket }) => [peer, socket]),
  async WebSockets(t) {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
    t.teardown(() => server.close())
    await once(server, 'listening')
    const dialling = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`)
    return [dialling, (await once(server, 'connection'))[0] as WebSocket]
  }
}

for (const [kind, make] of Object.entries(kinds)) {
  test(`replicates, and ends cleanly, over ${kind}`, async (t) => {
    const ends = await make(t)
    await carries(t, (...sides) => sides.forEach(({ store, onEnd }, i) => replicate(store, ends[i] as AnyStream, { onEnd })))
  })

  test(`ends both sessions when one is stopped, over ${kind}`, async (t) => {
    const [ends, alpha, beta] = [await make(t), sideOf(t, 'alpha'), sideOf(t, 'beta')]
    const stop = replicate(alpha.store, ends[0], { onEnd: alpha.onEnd })
    replicate(beta.store, ends[1], { onEnd: beta.onEnd })
    alpha.store.counter('calls').increment()
    await alpha.store.settled({ peers: 1 })
    stop()
    t.deepEqual(await soon(Promise.all([alpha.end, beta.end])), [null, null])
  })

  // A Protomux gets another session instead: lasting.test.ts.
  if (kind === 'a Protomux') continue
  test(`closes the carrier when its session fails, over ${kind}`, async (t) => {
    const [ends, alpha] = [await make(t), sideOf(t, 'alpha')]
    replicate(alpha.store, ends[0], { onEnd: alpha.onEnd })
    const far = connectionOf(ends[1])
    const frames = ['{"t":[1,0,0]}\n\n']
    far.sink((abort, cb) => (abort || frames.length > 0 ? cb(abort, frames.pop()) : undefined))
    const reading = readAll(far.source)
    t.equal(await soon(alpha.end), 'ERR_HELLO')
    t.ok((await reading).end, 'the peer sees the end, although it has ended nothing')
    far.destroy()
  })
}

for (const kind of ['Web Streams', 'async iterables', 'message ports']) {
  test(`follows the pull-stream protocol over ${kind}`, slow, async (t) => {
    const make = async () => {
      const ends = await (kinds[kind] as Make)(t)
      const [duplex, peer] = [connectionOf(ends[0]), connectionOf(ends[1])]
      pull(peer.source, pull.drain(() => {}, () => {}))
      const close = () => [duplex, peer].forEach((end) => end.destroy())
      return { duplex, settle: () => turn(), close }
    }
    t.deepEqual(await duplexFaults(make, { halfOpen: true, items: 10_000, item: () => Uint8Array.of(1) }), [])
  })
}

test('releases a carrier whose peer has ended its output, and reads nothing', slow, async (t) => {
  const { store, onEnd, end } = sideOf(t, 'alpha')
  const carrier = new NodeDuplex({ read() {}, write() {}, writableHighWaterMark: 1 })
  replicate(store, carrier, { onEnd })
  carrier.push(null)
  t.equal(await soon(end), null)
  await soon(closed(carrier))
})

const stalled: Record<string, () => AnyStream> = {
  'Web Streams': () => webStreams()[0],
  'async iterables': () => iterable(webStreams()[0]),
  'a duplex of Node': () => new NodeDuplex({ read() {}, write() {} })
}

for (const [kind, make] of Object.entries(stalled)) {
  test(`stops reading when ${kind} take no more, and aborts upstream when destroyed`, async (t) => {
    const connection = connectionOf(make())
    const aborted = deferred<unknown>()
    let reads = 0
    connection.sink((abort, cb) => (abort ? aborted.resolve(abort) : cb(++reads > 100 || null, new Uint8Array(100_000))))
    for (let i = 0; i < 20; i += 1) await turn()
    t.ok(reads >= 1 && reads <= 3, `${reads} reads`)
    connection.destroy()
    t.equal(codeOf(await soon(aborted.promise)), 'ERR_RESET')
  })
}

test('reads a carrier only on demand, and delivers its data before its error', async (t) => {
  const list = { subarray: () => Uint8Array.of(99) }
  const chunks: unknown[] = [
    'ä',
    new Uint8Array(0),
    Uint8Array.of(98).buffer,
    list,
    new DataView(Uint8Array.of(0, 100).buffer, 1)
  ]
  const cause = new Error('lost')
  const readable = new ReadableStream(
    { pull: (to) => (chunks.length > 0 ? to.enqueue(chunks.shift()) : to.error(cause)) },
    { highWaterMark: 0 }
  )
  const { source } = connectionOf({ readable, writable: new WritableStream() })
  t.equal((await ask(source)).text, 'ä')
  await turn()
  t.equal(chunks.length, 4)
  const { end, text } = await readAll(source)
  t.deepEqual([text, codeOf(end), (end as Error).cause], ['bcd', 'ERR_RESET', cause])
})

test('splits frames at messageBytesMax', async (t) => {
  const { port1, port2 } = new MessageChannel()
  const sizes = new Set<number>()
  await carries(t, (alpha, beta) => {
    replicate(alpha.store, port1, { onEnd: alpha.onEnd, messageBytesMax: 1_000 })
    replicate(beta.store, port2, { onEnd: beta.onEnd })
    port2.on('message', (bytes: Uint8Array | null) => sizes.add(bytes?.buffer.byteLength ?? 0))
  })
  t.equal(Math.max(...sizes), 1_000)
})

test('sends no larger message than messageBytesMax when a WebSocket gathers small frames', async (t) => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
  await once(server, 'listening')
  const [store, options] = [createStore({ host: 'alpha' }), { messageBytesMax: 10 }]
  for (const send of [
    (socket: WebSocket) => replicate(store, socket, options),
    (socket: WebSocket) => pull(pull.values([new Uint8Array(7), new Uint8Array(25)]), connectionOf(socket, options).sink)
  ]) {
    send(new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`))
    const [socket] = await once(server, 'connection') as [WebSocket]
    const [first] = await once(socket, 'message') as [Buffer]
    t.equal(first.length, 10)
    socket.terminate()
  }
  await store.close()
  server.close()
})

test('splits frames for simple-peer as for a data channel', (t) => {
  const sizes: number[] = []
  const peer = Object.assign(new PassThrough(), {
    signal() {},
    send() {},
    write: ({ length }: Uint8Array) => sizes.push(length) > 0
  })
  pull(pull.values([new Uint8Array(20_000)]), connectionOf(peer).sink)
  t.deepEqual(sizes, [16_384, 3_616])
  t.end()
})

test('applies the frame limit of the store, and refuses what is not bytes', async (t) => {
  for (const [message, code] of [['x'.repeat(200_000), 'ERR_SIZE'], [{ hello: 1 }, 'ERR_FRAME']] as const) {
    const { port1, port2 } = new MessageChannel()
    const { onEnd, end } = sideOf(t, 'unused')
    const store = createStore({ host: 'alpha', limits: { frameBytesMax: 150_000 } })
    replicate(store, port1, { onEnd })
    port2.postMessage(message)
    t.equal(await soon(end), code)
    port2.close()
    await store.close()
  }
})

test('closes the carrier and tells onEnd when the store takes no stream', async (t) => {
  const { store, onEnd, end } = sideOf(t, 'alpha')
  const { socket } = await pair(t)
  await store.close()
  replicate(store, socket, { onEnd })
  t.deepEqual([await soon(end), socket.destroyed], ['ERR_CLOSED', true])
})

test('ends the output of a pull-stream without destroy when the store takes no stream', async (t) => {
  const { store } = sideOf(t, 'alpha')
  const { peer, socket } = await pair(t)
  const { source, sink } = duplexOf(socket)
  await store.close()
  replicate(store, { source, sink })
  t.deepEqual(await soon(readAll(duplexOf(peer).source)), { end: true, bytes: 0, text: '' })
})

test('closes the socket under a pull-stream at destroy, when the peer has stopped reading', async (t) => {
  await Promise.all(([null, true] as const).map(async (abort) => {
    const { socket, ours } = await connected(t)
    const source: Source<Uint8Array> = (reason, cb) => (reason ? ours.source(reason, cb) : cb(true))
    const connection = connectionOf({ source, sink: ours.sink })
    connection.sink(pull.infinite(() => new Uint8Array(65_536)))
    await ask(connection.source, abort)
    connection.destroy()
    await closed(socket)
    t.pass(abort ? 'after an abort' : 'after a goodbye')
  }))
})

test('calls the source of a pull-stream after its end only if its output is stuck, and survives a refusal', async (t) => {
  for (const isStuck of [false, true]) {
    let calls = 0
    const source: Source<Uint8Array> = (_abort, cb) => {
      calls += 1
      if (calls > 1) throw new Error('called after the end')
      cb(true)
    }
    const connection = connectionOf({ source, sink: isStuck ? () => {} : pull.drain() })
    connection.sink(pull.values([Uint8Array.of(1)]))
    await ask(connection.source)
    connection.destroy()
    t.equal(calls, isStuck ? 2 : 1)
  }
})

test('aborts upstream when the sink of async iterables stops reading', async (t) => {
  const cause = new Error('full')
  for (const isFailing of [false, true]) {
    const connection = connectionOf({
      source: new ReadableStream(),
      async sink(source: AsyncIterable<unknown>) {
        for await (const _ of source) break
        if (isFailing) throw cause
      }
    })
    const aborted = deferred<unknown>()
    connection.sink((abort, cb) => (abort ? aborted.resolve(abort) : cb(null, Uint8Array.of(1))))
    const error = await soon(aborted.promise) as Error
    t.deepEqual([codeOf(error), error.cause === cause], ['ERR_RESET', isFailing])
  }
})

test("reports the peer's address when a pull-stream learns it later", (t) => {
  const carrier = { ...joined()[0] }
  const connection = connectionOf(carrier)
  const address = { remoteAddress: '127.0.0.1', remotePort: 4000, remoteFamily: 'IPv4' }
  Object.assign(carrier, address)
  t.deepEqual([connection.remoteAddress, connection.remotePort, connection.remoteFamily], Object.values(address))
  t.end()
})

test('throws ERR_OPTION for what it cannot use, and leaves the carrier alone', (t) => {
  const { store } = sideOf(t, 'alpha')
  const [free, locked] = webStreams()
  locked.readable.getReader()
  const lossy = { send() {}, close() {}, addEventListener() {}, readyState: 'open', ordered: true, maxRetransmits: 0 }
  const carriers = [undefined, 'tcp://a', {}, Promise.resolve(free), free.readable, new MessageChannel(), locked, lossy]
  const timed = { ...lossy, maxRetransmits: 65_535, maxPacketLifeTime: 100 }
  for (const [i, carrier] of [...carriers, timed, iterable(locked)].entries())
    refuses(t, () => replicate(store, carrier as never), 'ERR_OPTION', `carrier ${i}`)
  for (const options of [null, { messageBytesMax: 0 }, { onEnd: 1 }, { reopen: 1 }, { idd: 'a' }]) {
    refuses(t, () => replicate(store, free, options as never), 'ERR_OPTION', JSON.stringify(options))
  }
  refuses(t, () => replicate(free as never, store as never), 'ERR_OPTION', 'swapped arguments')
  refuses(t, () => duplexOf(free as never), 'ERR_OPTION', 'duplexOf of pull-gossip/tcp')
  refuses(t, () => store.createStream().sink(free.readable as never), 'ERR_OPTION', 'the sink of a store')
  t.deepEqual([free.readable.locked, free.writable.locked], [false, false])
  t.end()
})

test('takes an abort without a callback at every source', async (t) => {
  const { store } = sideOf(t, 'alpha')
  const bus = createBus({ host: 'alpha' })
  const { ours, socket } = await connected(t)
  const connection = connectionOf(webStreams()[0])
  const sources: Source<unknown>[] = [
    store.createStream().source,
    store.changes(),
    bus.createStream().source,
    doubleline.stringify()(store.createStream().source),
    doubleline.parse()(joined()[0].source),
    joined()[0].source,
    ours.source,
    connection.source,
    connection.pace(store.createStream()).source
  ]
  for (const source of sources) {
    t.equal(source.length, 2, 'pull tells a source from a through by its length')
    t.doesNotThrow(() => (source as (abort: true) => void)(true))
  }
  ours.destroy()
  await Promise.all([closed(socket), bus.end()])
})

test('serves as the transport of a node', async (t) => {
  const ends = webStreams()
  const web: Transport = {
    listen(uri, accept) {
      void turn().then(() => accept({ ...connectionOf(ends[0]), host: 'beta' }, null))
      return Promise.resolve({ uri, close: () => Promise.resolve() })
    },
    connect: () => Promise.resolve(connectionOf(ends[1]))
  }
  const alpha = createNode({ host: 'alpha', listen: 'web://alpha', transports: { web } })
  const beta = createNode({ host: 'beta', connect: 'web://alpha', transports: { web } })
  t.teardown(async () => void await Promise.all([alpha.close(), beta.close()]))
  beta.store.counter('calls').increment(3)
  await beta.store.settled()
  t.equal(alpha.store.counter('calls').value, 3)
})

type Rpc = { stream: Duplex<Uint8Array, Uint8Array>; gossip(cb: () => void): Duplex<unknown, unknown> }
const muxrpc = createRequire(import.meta.url)('muxrpc') as (remote: object, local: object, api: object) => Rpc

test('sends a busy name through muxrpc only as fast as the connection takes it', async (t) => {
  const [alpha, beta] = [sideOf(t, 'alpha').store, sideOf(t, 'beta').store]
  let gate = Promise.resolve()
  const [there, back] = [
    new TransformStream({ transform: (bytes, to) => gate.then(() => to.enqueue(bytes)) }),
    new TransformStream()
  ]
  const dialling = connectionOf({ readable: back.readable, writable: there.writable })
  const serving = connectionOf({ readable: there.readable, writable: back.writable })
  const rpc = muxrpc({ gossip: 'duplex' }, {}, {})
  pull(dialling, rpc.stream, dialling)
  pull(serving, muxrpc({}, { gossip: 'duplex' }, { gossip: () => serving.pace(beta.createStream()) }).stream, serving)
  const stream = dialling.pace(alpha.createStream())
  pull(stream, rpc.gossip(() => {}), stream)
  alpha.counter('calls').increment()
  await alpha.settled({ peers: 1 })
  const opened = deferred<void>()
  gate = opened.promise
  for (let i = 0; i < 50; i += 1) {
    alpha.counter('calls').increment()
    await turn()
  }
  opened.resolve()
  await alpha.settled({ peers: 1 })
  t.equal(beta.counter('calls').value, 51)
  const changes = alpha.statistics().sentChanges
  t.ok(changes < 10, `${changes} changes were sent`)
})
