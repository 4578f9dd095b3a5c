/**
 * Stores that find each other by a topic through hyperswarm, also behind home routers; here on a test network of this machine.
 *
 *     node hyperswarm.cjs
 */
'use strict'
const Hyperswarm = require('hyperswarm')
const createTestnet = require('hyperdht/testnet')
const { createStore } = require('pull-gossip')
const { replicate } = require('pull-gossip/stream')

const topic = Buffer.alloc(32, 'calls')

/** A store that is in a swarm. */
function join(host, options) {
  const store = createStore({ host })
  const swarm = new Hyperswarm(options)
  // The swarm dials again when a connection breaks.
  swarm.on('connection', (socket) => replicate(store, socket))
  return { store, swarm }
}

async function main() {
  const network = await createTestnet(3)
  // Without a dht of one's own it is the public one.
  const [alpha, beta] = ['alpha', 'beta'].map((host) => join(host, { dht: network.createNode() }))
  await alpha.swarm.join(topic, { server: true, client: false }).flushed()
  beta.swarm.join(topic, { server: false, client: true })
  alpha.store.counter('calls').increment(2)
  beta.store.counter('calls').increment(3)
  await Promise.all([alpha, beta].map(({ store }) => store.settled({ peers: 1 })))
  console.log(`alpha ${alpha.store.counter('calls').value}, beta ${beta.store.counter('calls').value}`)
  for (const { store, swarm } of [alpha, beta]) {
    await store.close()
    await swarm.destroy()
  }
  await network.destroy()
}

void main()
