/**
 * Signed stores in a hyperswarm, whose keys are their identities; here on a test network of this machine.
 *
 *     node hyperswarm-signed.cjs
 */
'use strict'
const Hyperswarm = require('hyperswarm')
const createTestnet = require('hyperdht/testnet')
const { createStore } = require('pull-gossip')
const { identityOf, signed } = require('pull-gossip/signed')
const { replicate } = require('pull-gossip/stream')

const topic = Buffer.alloc(32, 'lunch')

async function join(swarm, follow) {
  const me = await signed({ keys: swarm.keyPair, follow })
  const store = createStore({ signed: me, net: 'lunch' })
  swarm.on('connection', (socket) => replicate(store, socket))
  await swarm.join(topic).flushed()
  return store
}

async function main() {
  const network = await createTestnet(3)
  // Without a dht of one's own it is the public one.
  const swarms = [0, 1, 2].map(() => new Hyperswarm({ dht: network.createNode() }))
  const friends = swarms.slice(0, 2).map(({ keyPair }) => identityOf(keyPair.publicKey))
  const stores = []
  for (const swarm of swarms) stores.push(await join(swarm, friends))
  const [alpha, beta, stranger] = stores
  stranger.counter('calls').increment(1_000_000)
  alpha.counter('calls').increment(2)
  beta.counter('calls').increment(3)
  await Promise.all([alpha, beta].map((store) => store.settled({ peers: 2 })))
  console.log(`alpha ${alpha.counter('calls').value}, beta ${beta.counter('calls').value}`)
  await Promise.all(stores.map((store) => store.close()))
  await Promise.all(swarms.map((swarm) => swarm.destroy()))
  await network.destroy()
}

void main()
