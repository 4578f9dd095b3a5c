/**
 * A store that shares the sockets of hyperswarm with corestore, and tells its peer the key of a
 * hypercore.
 */
import Corestore from 'corestore'
import createTestnet from 'hyperdht/testnet.js'
import Hyperswarm from 'hyperswarm'
import Protomux from 'protomux'
import { createStore } from 'pull-gossip'
import { replicate } from 'pull-gossip/stream'

const network = await createTestnet(3) // Without a dht of its own, a swarm joins the public one.
const [alpha, beta] = [{ host: 'alpha' }, { host: 'beta', id: 'alpha' }].map(({ host, id }) => {
  const [swarm, cores, store] = [new Hyperswarm({ dht: network.createNode() }), new Corestore(`./${host}`), createStore({ host })]
  swarm.on('connection', (socket) => {
    cores.replicate(socket)
    replicate(store, Protomux.from(socket), { id }) // Only beta, the client, waits for its peer.
  })
  return { swarm, cores, store }
})
const topic = Buffer.alloc(32, 'notes')
await alpha.swarm.join(topic).flushed()
beta.swarm.join(topic)

const notes = alpha.cores.get({ name: 'notes' })
await notes.append('first note')
alpha.store.register('notes').write(notes.key.toString('hex'))
await alpha.store.settled({ peers: 1 })
const copy = beta.cores.get({ key: Buffer.from(beta.store.register('notes').value, 'hex') })
console.log(String(await copy.get(0))) // prints: first note
for (const { swarm, cores, store } of [alpha, beta]) await store.close().then(() => Promise.all([swarm.destroy(), cores.close()]))
await network.destroy()
