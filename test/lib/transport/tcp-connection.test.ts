/**
 * Tests the ways in which programs written for pull-net use a connection of `pull-gossip/tcp`.
 */
import { once } from 'node:events'
import net, { type AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import pull from 'pull-stream'
import toPull from 'stream-to-pull-stream'
import test, { type Test } from 'tape'
import { connect, createServer, type Connection } from '../../../addons/entries/tcp.js'
import { freePort } from '../../support/loopback.js'

type Ends = Pick<Connection, 'source' | 'sink'>

const ways: Record<string, (connection: Connection) => Ends> = {
  'wrapped with toPull.duplex': (connection) => toPull.duplex(connection as unknown as Duplex),
  'copied with a spread': (connection) => ({ ...connection })
}

for (const [way, wrap] of Object.entries(ways)) {
  test(`echoes all bytes when the connections are ${way}`, async (t) => {
    const server = createServer((connection) => {
      const { source, sink } = wrap(connection)
      sink(source)
    })
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
    t.teardown(() => void server.close())
    const sent = Array.from({ length: 20 }, (_, i) => Buffer.alloc(50_000, i))
    const { source, sink } = wrap(connect(server.address()?.port ?? 0, '127.0.0.1'))
    sink(pull.values(sent) as Connection['source'])
    const back = await new Promise<Uint8Array[]>((resolve, reject) => {
      pull.collect<Uint8Array>((error, chunks) => (error ? reject(error) : resolve(chunks)))(source)
    })
    t.ok(Buffer.concat(back).equals(Buffer.concat(sent)))
  })
}

test('has the address and destroy in a copy of a connection', async (t) => {
  const addresses: unknown[] = []
  const server = createServer((connection) => {
    const copy = { ...connection }
    addresses.push(copy.remoteAddress)
    copy.destroy()
  })
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => void server.close())
  const client = connect(server.address()?.port ?? 0, '127.0.0.1')
  t.ok(await new Promise((resolve) => client.source(null, resolve)), 'the client sees the end')
  client.destroy()
  t.deepEqual(addresses, ['127.0.0.1'])
})

async function portOf(t: Test, onSocket: (socket: net.Socket) => void): Promise<number> {
  const server = net.createServer(onSocket).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** Dials, sends a byte, and echoes the rest. */
function piped(port: number): Duplex {
  const connection = connect(port, '127.0.0.1')
  let isFirst = true
  connection.sink((abort, cb) => {
    if (!isFirst) return connection.source(abort, cb)
    isFirst = false
    cb(null, Buffer.of(1))
  })
  return connection as unknown as Duplex
}

const endings: [when: string, portOf: (t: Test) => Promise<number>, events: string[]][] = [
  ['the server closes', (t) => portOf(t, (socket) => socket.end('bye').resume()), ['close']],
  ['the server resets', (t) => portOf(t, (socket) => socket.once('data', () => socket.resetAndDestroy())), [
    'ERR_RESET',
    'close'
  ]],
  ['no server listens', () => freePort(), ['ERR_RESET', 'close']]
]

for (const [when, serve, expected] of endings) {
  test(`emits ${expected.join(' and ')} on a piped connection when ${when}`, async (t) => {
    const [port, events] = [await serve(t), [] as unknown[]]
    const heard = piped(port).on('error', (error: NodeJS.ErrnoException) => events.push(error.code))
    heard.on('close', () => events.push('close'))
    // The second connection has no listener for `error`, and must not throw.
    await Promise.all([heard, piped(port)].map((connection) => new Promise((resolve) => connection.on('close', resolve))))
    t.deepEqual(events, expected)
  })
}

test('keeps the fields that a program sets on a connection, and still closes it', async (t) => {
  const connection = piped(await portOf(t, (socket) => socket.on('error', () => {}).resume()))
  t.deepEqual([connection.closed, connection.destroyed, connection.errored], [false, false, null])
  Object.assign(connection, { closed: 'no', destroyed: true, errored: 3 })
  await new Promise((resolve) => connection.on('close', resolve).destroy())
  t.deepEqual([connection.closed, connection.destroyed, connection.errored], ['no', true, 3])
})
