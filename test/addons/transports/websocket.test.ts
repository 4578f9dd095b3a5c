/**
 * Tests WebSockets as connections, over the loopback.
 */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import { WebSocket, WebSocketServer } from 'ws'
import { createStore, limits, type Abort } from '../../../index.js'
import { replicate } from '../../../addons/entries/stream.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { pageAddress } from '../../../addons/transports/browser-websocket.js'
import { duplexOf, type WebSocketLike } from '../../../addons/transports/websocket.js'
import { checkWs, remedyOf } from '../../../addons/transports/ws-package.js'
import { defineGlobals } from '../journal/page-storage.js'
import { host, inTime, served } from '../../support/chromium.js'
import { ask, deferred, Manual, readAll } from '../../support/loopback.js'
import { codeOf } from '../../support/thrown.js'
import { slow } from '../../support/slow.js'

/** Opens a WebSocket, and returns both ends. */
async function pair(t: Test): Promise<{ near: WebSocket; far: WebSocket }> {
  const accepted = deferred<WebSocket>()
  const near = new WebSocket(`ws://${host}:${await served(t, {}, accepted.resolve)}`)
  t.teardown(() => {
    near.terminate()
  })
  await inTime('a WebSocket was open', once(near, 'open'))
  return { near, far: await accepted.promise }
}

function read({ source }: Connection): ReturnType<typeof ask> {
  return ask(source)
}

test("resolves a path against the page's address, also in a worker created from a string", (t) => {
  t.teardown(() => {
    Reflect.deleteProperty(globalThis, 'location')
  })
  const given = ['http://127.0.0.1:1/a/b', 'blob:http://127.0.0.1:1/4dcf9f56'].map((href) => {
    Object.assign(globalThis, { location: { href } })
    return pageAddress('/gossip')
  })
  t.deepEqual(given, ['ws://127.0.0.1:1/gossip', 'ws://127.0.0.1:1/gossip'])
  for (const bad of ['', '127.0.0.1:4006/gossip', 'localhost:4006/gossip', 'tcp://127.0.0.1:4006'])
    t.throws(() => pageAddress(bad), /ERR_OPTION.*like "wss:/, bad)
  t.end()
})

test('parses addresses without URL.canParse, as in Safari 16', (t) => {
  const { canParse } = URL
  t.teardown(() => {
    Object.assign(URL, { canParse })
  })
  Reflect.deleteProperty(URL, 'canParse')
  t.equal(pageAddress('wss://example.org/gossip'), 'wss://example.org/gossip')
  t.throws(() => pageAddress('ws://[::'), /ERR_OPTION.*like "wss:/)
  t.end()
})

test('keeps the path and the query when URL has no setters and appends a slash, as in React Native', (t) => {
  defineGlobals(t, {
    URL: function(text: string) {
      return Object.freeze({ href: `${text}/`, protocol: text.replace(/:.*/, ':'), hash: '' })
    }
  })
  const given = ['https://example.org/gossip', 'ws://example.org?token=a', 'wss://example.org']
  t.deepEqual(given.map(pageAddress), ['wss://example.org/gossip', 'ws://example.org?token=a', 'wss://example.org/'])
  for (const bad of ['/gossip', 'tcp://example.org', 'wss://example.org/#top'])
    t.throws(() => pageAddress(bad), /ERR_OPTION.*like "wss:/, bad)
  t.end()
})

test('refuses a bare path outside a page, and says where it works', (t) => {
  t.throws(() => pageAddress('/gossip'), /ERR_OPTION.*in pages "\/gossip", not "\/gossip"/)
  t.end()
})

test('carries bytes and text both ways, and ends both directions together', async (t) => {
  const { near, far } = await pair(t)
  const [left, right] = [duplexOf(near), duplexOf(far)]
  const upstream = new Manual()
  left.sink(upstream.source)
  pull(pull.values<Uint8Array | string>(['from ', new TextEncoder().encode('the right')]), right.sink)
  t.deepEqual(await readAll(left.source), { end: true, bytes: 14, text: 'from the right' })
  t.equal(await inTime('upstream was aborted', upstream.aborted.promise), true)
  t.equal((await read(right)).end, true)
})

test('sends the chunks of one task as one message when they fit into 4 KiB, and splits a large first chunk', async (t) => {
  const cases: [chunks: number[], messages: number[]][] = [
    [[10, 0, 20, 30], [60]],
    [[4_000, 96, 1], [4_096, 1]],
    [[4_000, 97, 1], [4_000, 98]],
    [[10, 16_385, 10], [10, 8_192, 8_192, 1, 10]]
  ]
  for (const [lengths, expected] of cases) {
    const { near, far } = await pair(t)
    const [chunks, messages] = [lengths.map((length, i) => Buffer.alloc(length, i)), [] as Buffer[]]
    far.on('message', (data: Buffer) => messages.push(data))
    pull(pull.values(chunks), duplexOf(near).sink)
    await inTime('the socket was closed', once(far, 'close'))
    t.deepEqual(messages.map(({ length }) => length), expected)
    t.ok(Buffer.concat(messages).equals(Buffer.concat(chunks)))
  }
})

test('sends larger messages while the line keeps up, but none over 64 KiB', (t) => {
  for (const [bufferedAmount, largest] of [[0, 65_536], [1, 8_192]] as const) {
    const lengths: number[] = []
    const send = ({ length }: Uint8Array): number => lengths.push(length)
    const socket = { binaryType: '', readyState: 1, bufferedAmount, send, close() {}, addEventListener() {} }
    pull(pull.values(Array<Uint8Array>(30).fill(new Uint8Array(100_000))), duplexOf(socket).sink)
    t.deepEqual([lengths[0], Math.max(...lengths), lengths.reduce((sum, one) => sum + one)], [8_192, largest, 3_000_000])
  }
  t.end()
})

test('sends a last chunk when the connection is destroyed in the same task', async (t) => {
  const { near, far } = await pair(t)
  const [left, right, upstream] = [duplexOf(near), duplexOf(far), new Manual()]
  left.sink(upstream.source)
  upstream.open(null, 'bye')
  left.destroy()
  t.equal((await read(right)).text, 'bye')
})

test('ends with ERR_RESET at both ends when a WebSocket breaks or closes with an error', async (t) => {
  const acts: Record<string, (socket: WebSocket, upstream: Manual) => void> = {
    broken: (socket) => socket.terminate(),
    failed: (_, upstream) => upstream.open(new Error('enough'))
  }
  for (const [how, act] of Object.entries(acts)) {
    const { near, far } = await pair(t)
    const [left, right] = [duplexOf(near), duplexOf(far)]
    const [here, there] = [new Manual(), new Manual()]
    left.sink(here.source)
    right.sink(there.source)
    here.open(null, 'before')
    t.equal((await read(right)).text, 'before')
    act(near, here)
    const { end } = await read(right)
    t.equal(codeOf(end), 'ERR_RESET', how)
    t.equal(await inTime('upstream was aborted', there.aborted.promise), end, 'upstream gets the same error')
    t.equal(codeOf((await read(left)).end), 'ERR_RESET')
  }
})

test('blames the server only when the program has not closed the dialling WebSocket itself', async (t) => {
  for (const isClosedByProgram of [true, false]) {
    const close = Object.assign(() => void (close.calls += 1), { calls: 0 })
    const socket = Object.assign(new EventTarget(), { binaryType: '', readyState: 0, bufferedAmount: 0, send() {}, close })
    const ended = read(duplexOf(socket as unknown as WebSocketLike))
    if (isClosedByProgram) socket.close()
    t.equal(socket.close.calls, Number(isClosedByProgram), "a test's spy stays readable")
    // Browsers emit the same events in both cases.
    socket.dispatchEvent(new Event('error'))
    socket.dispatchEvent(Object.assign(new Event('close'), { code: 1006, reason: '' }))
    t.equal(/was not reached/.test(String((await ended).end)), !isClosedByProgram)
  }
})

test('blames the server when the program closes the WebSocket in its own listener for the error', async (t) => {
  // A browser's socket is closed by then, but another may still count as connecting.
  for (const [readyState, error] of [[3, undefined], [0, new Error('refused')]] as const) {
    const socket = Object.assign(new EventTarget(), { binaryType: '', readyState: 0, bufferedAmount: 0, send() {}, close() {} })
    socket.addEventListener('error', () => socket.close())
    const ended = read(duplexOf(socket as unknown as WebSocketLike))
    socket.readyState = readyState
    socket.dispatchEvent(Object.assign(new Event('error'), { error }))
    t.match(String((await ended).end), /was not reached|no connection was made/)
  }
})

test('names messageBytesMax when the server refuses a message for its size, and syncs with that option', async (t) => {
  const [store, hub] = [createStore({ host: 'page' }), createStore({ host: 'hub' })]
  const server = new WebSocketServer({ host, port: 0, maxPayload: 1_000 })
  t.teardown(() => Promise.all([store.close(), hub.close()]).then(() => server.close()))
  await once(server.on('connection', (socket) => replicate(hub, socket, { onEnd() {} })), 'listening')
  const dial = (): WebSocket => new WebSocket(`ws://${host}:${(server.address() as AddressInfo).port}`)
  store.register('text').write('x'.repeat(5_000))
  const error = await inTime('the session had ended', new Promise((onEnd) => replicate(store, dial(), { onEnd })))
  t.equal(codeOf(error), 'ERR_RESET')
  t.match(String(error), /messageBytesMax/)
  replicate(store, dial(), { messageBytesMax: 1_000 })
  await store.settled({ peers: 1 })
  t.equal(hub.register('text').value, 'x'.repeat(5_000))
})

test('lets the sink send last data after the source is aborted, and then closes', slow, async (t) => {
  for (const word of ['bye', '']) {
    const { near, far } = await pair(t)
    const [left, right] = [duplexOf(near), duplexOf(far)]
    const [here, there] = [new Manual(), new Manual()]
    left.sink(here.source)
    right.sink(there.source)
    t.equal((await ask(left.source, true)).end, true)
    there.open(null, 'unheard')
    t.equal((await read(left)).end, true, 'nothing more is read')
    if (word !== '') here.open(null, word)
    t.deepEqual(await readAll(right.source), { end: true, bytes: word.length, text: word })
  }
})

test('pauses sending while bufferedAmount is high, and allows more when each pause empties the buffer', async (t) => {
  type Listener = (event: { code: number; reason: string; data: unknown; error?: unknown }) => void
  const listeners = new Map<string, Listener>()
  const socket = {
    binaryType: '',
    readyState: 0,
    bufferedAmount: 0,
    send: ({ length }: Uint8Array) => {
      socket.bufferedAmount += length
    },
    close: () => {},
    addEventListener: (type: string, listener: Listener) => {
      listeners.set(type, listener)
    }
  }
  const emit = (type: string): void => listeners.get(type)?.({ code: 1000, reason: '', data: null })
  let asked = 0
  let pulled = deferred<void>()
  const aborted = deferred<Abort>()
  duplexOf(socket).sink((abort, cb) => {
    if (abort) return aborted.resolve(abort)
    asked += 1
    pulled.resolve()
    cb(asked > 100 ? true : null, new Uint8Array(limits.batchBytes))
  })
  t.equal(asked, 0, 'before it is open')
  socket.readyState = 1
  emit('open')
  const batches = [socket.bufferedAmount / limits.batchBytes]
  while (batches.length < 4) {
    socket.bufferedAmount = 0
    pulled = deferred<void>()
    await inTime('it went on', pulled.promise)
    batches.push(socket.bufferedAmount / limits.batchBytes)
  }
  t.deepEqual(batches, [2, 3, 5, 5], 'it never goes on above four buffered batches')
  emit('close')
  t.equal(await inTime('upstream was aborted', aborted.promise), true)
})

test('names the remedy when a bundler has replaced bufferutil with an empty module', (t) => {
  const Sender = {
    frame: () => {
      throw new TypeError('b.mask is not a function')
    }
  }
  t.throws(() => checkWs({ Sender }), /empty bufferutil.*serverExternalPackages/)
  t.end()
})

test('distinguishes a missing package ws from one that a bundler has broken', (t) => {
  const remedies = [
    "Cannot find package 'ws' imported from /app/node_modules/pull-gossip/dist/node/node.js",
    "Cannot find module 'ws'\nRequire stack:\n- /app/main.js",
    "Cannot find module './572.main.cjs'\nRequire stack:\n- /app/main.cjs",
    'Dynamic require of "events" is not supported'
  ].map((message) => remedyOf(new Error(message)))
  t.deepEqual(remedies, [
    'npm install ws',
    'npm install ws',
    "it failed to load: Cannot find module './572.main.cjs'",
    'it failed to load: Dynamic require of "events" is not supported'
  ])
  t.end()
})
