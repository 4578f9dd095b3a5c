/**
 * A plugin for secret-stack: the stores of two peers replicate over the peers' existing connection.
 *
 *     npm ci --prefix example/networks && node --import tsx example/networks/secret-stack.cjs
 */
'use strict'
const { randomBytes } = require('node:crypto')
const SecretStack = require('secret-stack')
const pull = require('pull-stream')
// As installed: require('pull-gossip').
const { createStore } = require('../../index.ts')

const gossip = {
  name: 'gossip',
  version: '1.0.0',
  manifest: { replicate: 'duplex' },
  permissions: { anonymous: { allow: ['replicate'] } },
  init(peer) {
    const store = createStore({ host: peer.id })
    peer.on('rpc:connect', (rpc, isClient) => {
      const stream = store.createStream({ host: rpc.id })
      if (isClient) pull(stream, rpc.gossip.replicate(() => {}), stream)
    })
    return {
      store: () => store,
      replicate() {
        return store.createStream({ host: this.id })
      }
    }
  }
}

const Stack = SecretStack({ global: { caps: { shs: Buffer.alloc(32, 'calls').toString('base64') } } }).use(gossip)

function start() {
  const incoming = { net: [{ scope: 'device', transform: 'shs', port: 0, host: '127.0.0.1' }] }
  return Stack({ global: { seed: randomBytes(32), connections: { incoming, outgoing: { net: [{ transform: 'shs' }] } } } })
}

async function main() {
  const [alpha, beta] = [start(), start()]
  await new Promise((resolve) => {
    setTimeout(resolve, 200)
  })
  beta.connect(alpha.getAddress('device'), (error) => {
    if (error) throw error
  })
  alpha.gossip.store().counter('calls').increment(2)
  beta.gossip.store().counter('calls').increment(3)
  await Promise.all([alpha, beta].map(({ gossip }) => gossip.store().settled({ peers: 1 })))
  console.log(`alpha ${alpha.gossip.store().counter('calls').value}, beta ${beta.gossip.store().counter('calls').value}`)
  await Promise.all([alpha, beta].map(({ gossip }) => gossip.store().close()))
  for (const peer of [alpha, beta]) peer.close(true, () => {})
}

void main()
