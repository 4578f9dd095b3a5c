/**
 * Replicates between two nodes over TCP and over a WebSocket, then reopens a journal. Prints what the nodes hold.
 */
import { createNode } from 'pull-gossip/node'

const wait = { timeoutMs: 20_000 }
for (const listen of ['tcp://127.0.0.1:0', 'ws://127.0.0.1:0/gossip']) {
  const alpha = createNode({ host: 'alpha', listen, journal: 'alpha' })
  await alpha.ready(wait)
  const beta = createNode({ host: 'beta', connect: alpha.info() })
  await beta.ready(wait)
  // A journal renews its lock file every few seconds. Writes must go on after that.
  if (listen.startsWith('ws')) await new Promise((resolve) => setTimeout(resolve, 3_500))
  alpha.store.counter('calls').increment(2)
  beta.store.counter('calls').increment(3)
  await Promise.all([alpha.store.settled({ ...wait, peers: 1, disk: true }), beta.store.settled({ ...wait, peers: 1 })])
  console.log(`${listen.split(':')[0]} ${alpha.store.counter('calls').value} ${beta.store.counter('calls').value}`)
  await Promise.all([alpha.close(), beta.close()])
}

const again = createNode({ host: 'alpha', journal: 'alpha' })
await again.ready(wait)
console.log(`journal ${again.store.counter('calls').value}`)
await again.close()
