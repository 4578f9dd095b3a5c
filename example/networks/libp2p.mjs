/**
 * A protocol for libp2p: the stores of two peers replicate over one stream.
 *
 *     node libp2p.mjs
 */
import { createLibp2p } from 'libp2p'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createStore } from 'pull-gossip'
import { replicate } from 'pull-gossip/stream'

const protocol = '/calls/1'

/** Starts a peer whose store replicates with every peer that it is connected to. */
async function start() {
  const peer = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()]
  })
  const store = createStore({ host: String(peer.peerId) })
  // The handshake has proved the peer's name. Peers come and go, so none is expected to return.
  const join = (stream, { remotePeer }) => void replicate(store, stream, { host: String(remotePeer), expected: false })
  await peer.handle(protocol, join)
  peer.addEventListener('connection:open', ({ detail: connection }) => {
    if (connection.direction !== 'outbound') return
    connection.newStream(protocol).then((stream) => join(stream, connection), (error) => console.error(error.message))
  })
  return { peer, store }
}

const [alpha, beta] = await Promise.all([start(), start()])
await beta.peer.dial(alpha.peer.getMultiaddrs())
alpha.store.counter('calls').increment(2)
beta.store.counter('calls').increment(3)
await Promise.all([alpha, beta].map(({ store }) => store.settled()))
console.log(`alpha ${alpha.store.counter('calls').value}, beta ${beta.store.counter('calls').value}`)
await Promise.all([alpha, beta].map(({ store }) => store.close()))
for (const { peer } of [alpha, beta]) await peer.stop()
