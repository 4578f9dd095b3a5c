/**
 * A peer of server.ts: counts a visit, waits until the server has it, and leaves.
 *
 *     node example/peer.ts [port]     starts the server itself unless told where one listens
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import pull from 'pull-stream'
import { createStore } from 'pull-gossip'
import { connect } from 'pull-gossip/tcp'
import { doubleline } from 'pull-gossip/codec'

const store = createStore({ host: `peer ${process.pid}`, expect: ['server'] })
const visits = store.counter('visits')
visits.increment()
console.log('before:', visits.read())

connect(process.argv[2] === undefined ? await startServer() : Number(process.argv[2]), '127.0.0.1', (error, connection) => {
  if (error !== null || connection === undefined) throw error ?? new Error('there is no connection')
  const stream = store.createStream('server')
  pull(connection, doubleline.parse(), stream, doubleline.stringify(), connection)
})

// Ready: we hold what the server held. Settled: it holds what we wrote.
await store.ready({ timeoutMs: 10_000 })
const hosts = await store.settled({ timeoutMs: 10_000 })
console.log('after:', visits.read(), 'known to', hosts.join())
await store.close()

async function startServer(): Promise<number> {
  const server = fork(new URL('./server.ts', import.meta.url))
  const [port] = (await once(server, 'message')) as [number]
  return port
}
