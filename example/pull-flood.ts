/**
 * A flood piped as pull-flood's users piped it: node:net, stream-to-pull-stream, pull-json-doubleline.
 *
 *     node example/pull-flood.ts
 *
 * These published modules have faults of their own (a late socket error, aborted reads): other examples use our TCP and codec.
 */
import net, { type AddressInfo, type Socket } from 'node:net'
import doubleline from 'pull-json-doubleline'
import pull from 'pull-stream'
import toPull from 'stream-to-pull-stream'
import { createFlood, type Flood } from 'pull-gossip'

/** Pipes a flood through a socket. Only the client passes an `id`, because that makes it wait for the peer. */
function join(socket: Socket, flood: Flood, id?: string): void {
  // stream-to-pull-stream leaves an error that comes late to nobody. The stream ends all the same.
  socket.on('error', () => {})
  const connection = toPull.duplex(socket)
  pull(connection, doubleline.parse(), flood.createStream(id), doubleline.stringify(), connection)
}

// Each receives what the other appended before they were connected.
const options = { echo: false, replay: true }
const alpha = createFlood({ ...options, host: 'alpha', onMessage: (message) => console.log('alpha received', message) })
const beta = createFlood({ ...options, host: 'beta', onMessage: (message) => console.log('beta received', message) })

const server = net.createServer((socket) => join(socket, alpha))
server.listen(0, '127.0.0.1', () => join(net.connect((server.address() as AddressInfo).port, '127.0.0.1'), beta, 'alpha'))

alpha.append({ from: 'alpha' })
beta.append({ from: 'beta' })
await Promise.all([alpha.settled({ peers: 1, timeoutMs: 10_000 }), beta.settled({ peers: 1, timeoutMs: 10_000 })])

server.close(() => console.log('closed'))
await beta.close()
await alpha.close()
