/**
 * Makes the store and the adapter of `cluster-app.mjs` with pull-gossip. The workers find each
 * other through the primary.
 */
import cluster from 'node:cluster'
import { expiringCounter } from 'pull-gossip/kinds'
import { createNode } from 'pull-gossip/node'
import { rateLimitStore } from 'pull-gossip/rate-limit'
import { createAdapter } from 'pull-gossip/socket.io'

const node = createNode({
  host: `app-${process.pid}`,
  listen: 'tcp://127.0.0.1:0',
  connect: process.env.GOSSIP ?? [],
  mesh: true,
  kinds: [expiringCounter]
})
await node.ready()
process.env.GOSSIP ??= node.info()
cluster.worker?.once('disconnect', () => node.close())

export const store = rateLimitStore(node.store)
export const adapter = createAdapter(node)
