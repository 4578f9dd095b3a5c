/**
 * Tests the ways in which programs written for pull-net use a connection of `pull-gossip/tcp`.
 */
import type { Duplex } from 'node:stream'
import pull from 'pull-stream'
import toPull from 'stream-to-pull-stream'
import test from 'tape'
import { connect, createServer, type Connection } from '../../lib/entries/tcp.js'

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
