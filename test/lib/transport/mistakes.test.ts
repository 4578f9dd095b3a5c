/**
 * Tests the usual mistakes in piping a store over TCP: each is reported, with the right code.
 */
import http from 'node:http'
import net, { type AddressInfo } from 'node:net'
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import { createBus, createStore, type Store, type StoreOptions } from '../../../index.js'
import { doubleline } from '../../../addons/entries/codec.js'
import { stayConnected } from '../../../addons/entries/stream.js'
import { connect, createServer, type Connection } from '../../../addons/entries/tcp.js'
import { until } from '../../support/deadline.js'
import { freePort, readAll } from '../../support/loopback.js'
import { warningsOf } from '../../support/process-warnings.js'

const loopback = '127.0.0.1'
const { parse, stringify } = doubleline as unknown as Record<'parse' | 'stringify', () => unknown>

/** `pull` without types, because they would refuse these mistakes. */
const pipe = pull as unknown as (...stages: unknown[]) => void

function pipeRight(stream: unknown, tcp: unknown): void {
  pipe(stream, stringify(), tcp, parse(), stream)
}

function storeOf(t: Test, host: string, options: Partial<StoreOptions> = {}): Store {
  const store = createStore({ host, ...options, limits: { closeMs: 50, ...options.limits } })
  t.teardown(() => store.close())
  return store
}

function dial(t: Test, port: number): Connection {
  const tcp = connect(port, loopback)
  t.teardown(() => tcp.destroy())
  return tcp
}

function serve(t: Test, onStream: (tcp: Connection) => void): number {
  const server = createServer((tcp) => {
    t.teardown(() => tcp.destroy())
    onStream(tcp)
  }).listen(0, loopback)
  t.teardown(() => void server.close())
  return server.address()?.port ?? 0
}

function serveStore(t: Test): number {
  const store = storeOf(t, 'server')
  return serve(t, (tcp) => pipeRight(store.createStream({ onEnd() {} }), tcp))
}

async function portOf(t: Test, server: net.Server): Promise<number> {
  await once(server.listen(0, loopback), 'listening')
  t.teardown(() => void server.close())
  return (server.address() as AddressInfo).port
}

type Mistake = [what: string, make: (t: Test, stream: unknown) => void | Promise<void>, code: string]

const mistakes: Mistake[] = [
  [
    'the codecs are swapped',
    (t, stream) => pipe(stream, parse(), dial(t, serveStore(t)), stringify(), stream),
    'ERR_FRAME'
  ],
  ['there is no codec', (t, stream) => pipe(stream, dial(t, serveStore(t)), stream), 'ERR_OPTION'],
  [
    'the decoder is missing',
    (t, stream) => pipe(stream, stringify(), dial(t, serveStore(t)), stream),
    'ERR_FRAME'
  ],
  ['no server listens', async (t, stream) => pipeRight(stream, dial(t, await freePort())), 'ERR_RESET'],
  [
    'the port belongs to a web server',
    async (t, stream) => pipeRight(stream, dial(t, await portOf(t, http.createServer()))),
    'ERR_CUT'
  ],
  ['the server answers in a binary codec', async (t, stream) => {
    const server = net.createServer((socket) => socket.on('error', () => {}).end(Uint8Array.of(0, 0, 0, 1, 0xa0)).resume())
    pipeRight(stream, dial(t, await portOf(t, server)))
  }, 'ERR_CUT']
]

for (const [what, make, code] of mistakes) {
  test(`warns once with ${code} when ${what}`, async (t) => {
    const warnings = warningsOf(t)
    await make(t, storeOf(t, 'client').createStream('server'))
    await until('it warns', () => warnings.length > 0)
    t.match(warnings.join('\n'), new RegExp(`^.*"client".*${code}.*$`))
  })
}

const returnsNothing = (): unknown => pull.map(() => {})
const returnsPromise = (): unknown => pull.map(async (data) => data)

/** The stages after the stream and before it, at both ends. */
const ownStages: [what: string, stagesOf: (tcp: unknown) => unknown[], code: string][] = [
  [
    'a stage after the decoder returns nothing',
    (tcp) => [stringify(), tcp, parse(), returnsNothing()],
    'ERR_FRAME'
  ],
  [
    'a stage before the encoder returns nothing',
    (tcp) => [returnsNothing(), stringify(), tcp, parse()],
    'ERR_FRAME'
  ],
  ['the encoder is async', (tcp) => [stringify(), returnsPromise(), tcp, parse()], 'ERR_(OPTION|RESET)']
]

for (const [what, stagesOf, code] of ownStages) {
  test(`ends with a coded error, also in stayConnected, when ${what}`, async (t) => {
    const pipeWrong = (tcp: unknown, stream: unknown): void => pipe(stream, ...stagesOf(tcp), stream)
    const server = storeOf(t, 'server')
    const port = serve(t, (tcp) => pipeWrong(tcp, server.createStream({ onEnd() {} })))
    const client = storeOf(t, 'client')
    const errors = await Promise.all([
      new Promise((onEnd) => pipeWrong(dial(t, port), client.createStream({ onEnd }))),
      new Promise((resolve) =>
        stayConnected(client, () => dial(t, port), { pipe: pipeWrong, onBackoff: ({ error }) => resolve(error) })
      )
    ])
    for (const error of errors) t.match(String(error), new RegExp(code))
  })
}

/** Ways to use a connection both as a stream of Node and as a pull-stream. `start` pipes it. */
const mixtures: [what: string, use: (tcp: Duplex, start: () => void) => void][] = [
  ['writes a login before the pipe', (tcp, start) => (tcp.write('token\n'), start())],
  ['awaits a greeting before the pipe', (tcp, start) => void once(tcp, 'data').then(start)],
  ['pipes in its listener for data', (tcp, start) => tcp.once('data', start)],
  ['writes after the pipe', (tcp, start) => (start(), tcp.write('token\n'))],
  ['listens for data after the pipe', (tcp, start) => (start(), tcp.on('data', () => {}))]
]

for (const [what, use] of mixtures) {
  test(`warns with ERR_BUSY when a client ${what}`, async (t) => {
    const warnings = warningsOf(t)
    const tcp = dial(t, serve(t, (peer) => (peer as unknown as Duplex).write('\n')))
    use(tcp as unknown as Duplex, () => pipeRight(storeOf(t, 'client').createStream(), tcp))
    await until('it warns', () => warnings.length > 0)
    t.match(warnings.join(), /ERR_BUSY/)
  })
}

test('warns the end that sent unreadable data', async (t) => {
  const warnings = warningsOf(t)
  const stream = storeOf(t, 'client').createStream()
  pipe(stream, pull.map(() => 'no JSON\n\n'), dial(t, serveStore(t)), parse(), stream)
  await until('it warns', () => warnings.length > 0)
  t.match(warnings.join(), /ERR_BYE.*"server"/)
})

test('throws when a socket of Node, an uncalled codec or a used stream is piped', (t) => {
  const store = storeOf(t, 'client')
  const stream = () => store.createStream({ onEnd() {} })
  t.throws(() => pipe(new net.Socket(), parse(), stream()), /ERR_OPTION/)
  t.throws(() => pipe(new net.Socket(), stream()), /ERR_OPTION/)
  t.throws(() => pipe(stream(), stringify, pull.drain()), /ERR_OPTION/)
  t.throws(() => pipe(pull.empty(), parse, stream()), /ERR_OPTION/)
  const used = stream()
  pipe(pull.empty(), used)
  t.throws(() => pipe(pull.empty(), used), /ERR_BUSY/)
  t.end()
})

test('throws when a store, a bus, or the first argument of a callback is piped', (t) => {
  const store = storeOf(t, 'client')
  for (const host of [store, createBus({ host: 'bus' })]) {
    t.throws(() => pipe(host, stringify()), /ERR_OPTION/)
    t.throws(() => pipe(pull.empty(), parse(), host), /ERR_OPTION/)
  }
  t.throws(() => pipe(null, parse()), /ERR_OPTION/)
  t.end()
})

const handlers: [what: string, handlerOf: (store: Store) => (tcp: Connection) => void, named: RegExp][] = [
  [
    'has a misspelt option',
    (store) => (tcp) => pipeRight(store.createStream({ onClose() {} } as never), tcp),
    /ERR_OPTION/
  ],
  ['passes a number as the id', (store) => (tcp) => pipeRight(store.createStream(tcp.remotePort as never), tcp), /ERR_OPTION/],
  ['gives all clients one stream', (store) => {
    const stream = store.createStream({ onEnd() {} })
    pipe(pull.empty(), stream)
    return (tcp) => pipeRight(stream, tcp)
  }, /ERR_BUSY/],
  ['finds the store full', (store) => {
    store.createStream({ onEnd() {} })
    return (tcp) => pipeRight(store.createStream(), tcp)
  }, /ERR_PEERS/]
]

for (const [what, handlerOf, named] of handlers) {
  test(`warns once, drops the client and keeps serving when the handler of a server ${what}`, async (t) => {
    const warnings = warningsOf(t)
    const port = serve(t, handlerOf(storeOf(t, 'server', { limits: { peersMax: 1 } })))
    for (let i = 0; i < 3; i += 1) await readAll(dial(t, port).source)
    t.equal(warnings.length, 1)
    t.match(warnings.join(), named)
  })
}

test('drops a client without a warning when the store of the server is closed', async (t) => {
  const [warnings, store] = [warningsOf(t), storeOf(t, 'server')]
  await store.close()
  const { text } = await readAll(dial(t, serve(t, (tcp) => pipeRight(store.createStream(), tcp))).source)
  t.deepEqual([text, warnings], ['', []])
})
