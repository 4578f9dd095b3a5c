/**
 * A plugin for secret-stack: the stores of two peers replicate over the peers' existing connection.
 *
 *     node secret-stack.cjs
 */
'use strict'
const { randomBytes } = require('node:crypto')
const { once } = require('node:events')
const { createServer } = require('node:net')
const SecretStack = require('secret-stack')
const pull = require('pull-stream')
const { createStore } = require('pull-gossip')

const gossip = {
  name: 'gossip',
  version: '1.0.0',
  manifest: { replicate: 'duplex' },
  permissions: { anonymous: { allow: ['replicate'] } },
  init(peer) {
    const store = createStore({ host: peer.id })
    // The handshake has proved the peer's name. Peers come and go, so none is expected to return.
    // muxrpc has no backpressure, so a busy name is sent once a second.
    const streamTo = (host) => store.createStream({ host, expected: false, delayMs: 1_000 })
    peer.on('rpc:connect', (rpc, isClient) => {
      if (!isClient) return
      const stream = streamTo(rpc.id)
      pull(stream, rpc.gossip.replicate(() => {}), stream)
    })
    return {
      store: () => store,
      replicate() {
        return streamTo(this.id)
      }
    }
  }
}

const Stack = SecretStack({ global: { caps: { shs: Buffer.alloc(32, 'calls').toString('base64') } } }).use(gossip)

/** For port 0, secret-stack draws a random port, which may be taken. */
async function freePort() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  await once(server.close(), 'close')
  return port
}

async function start() {
  const incoming = { net: [{ scope: 'device', transform: 'shs', port: await freePort(), host: '127.0.0.1' }] }
  const peer = Stack({ global: { seed: randomBytes(32), connections: { incoming, outgoing: { net: [{ transform: 'shs' }] } } } })
  await once(peer, 'multiserver:listening')
  return { peer, store: peer.gossip.store() }
}

async function stop({ peer, store }) {
  await store.close()
  peer.close(true, () => {})
}

function dial(from, to) {
  from.peer.connect(to.peer.getAddress('device'), (error) => {
    if (error) throw error
  })
}

async function main() {
  const [alpha, beta, visitor] = await Promise.all([start(), start(), start()])
  dial(visitor, alpha)
  visitor.store.counter('calls').increment(1)
  await visitor.store.settled()
  await stop(visitor)

  dial(beta, alpha)
  alpha.store.counter('calls').increment(1)
  beta.store.counter('calls').increment(3)
  await Promise.all([alpha, beta].map(({ store }) => store.settled()))
  console.log(`alpha ${alpha.store.counter('calls').value}, beta ${beta.store.counter('calls').value}`)
  await Promise.all([alpha, beta].map(stop))
}

void main()
