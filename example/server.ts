/**
 * A store behind a TCP port: every connection becomes a stream of the store, and all peers share its counters.
 *
 *     node example/server.ts [port]     a free port unless told
 *     node example/peer.ts <port>       in another terminal
 *
 * Ends when its last peer left, or when none came for ten seconds.
 */
import { createStore } from 'pull-gossip'
import { createServer } from 'pull-gossip/tcp'
import { doubleline } from 'pull-gossip/codec'

const store = createStore({ host: 'server' })
const visits = store.counter('visits')

const server = createServer((connection) => {
  const stream = store.createStream()
  stream.sink(doubleline.parse()(connection.source))
  connection.sink(doubleline.stringify()(stream.source))
})

const idle = setTimeout(finish, 10_000)
store.on('connect', ({ host }) => {
  clearTimeout(idle)
  console.log(`${host} came`)
})
store.on('change', (_, from) => console.log(`${visits.value} visits, says ${from ?? 'this host'}`))
store.on('disconnect', ({ host }) => {
  console.log(`${host} left`)
  if (store.peers().length === 0) finish()
})

visits.increment()
server.listen(Number(process.argv[2] ?? 0), '127.0.0.1', (error) => {
  if (error !== null) throw error
  console.log(`listening on port ${server.address()?.port}`)
  // For peer.ts, when it started us.
  process.send?.(server.address()?.port)
})

function finish(): void {
  server.close()
  void store.close().then(() => console.log(`closed after ${visits.value} visits`))
}
