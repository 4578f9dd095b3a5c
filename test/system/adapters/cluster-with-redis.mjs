/**
 * Makes the store and the adapter of `cluster-app.mjs` with Redis.
 */
import cluster from 'node:cluster'
import { createAdapter } from '@socket.io/redis-adapter'
import { RedisStore } from 'rate-limit-redis'
import { createClient } from 'redis'

const client = await createClient({ socket: { path: process.env.REDIS } }).connect()
const subscriber = await client.duplicate().connect()
cluster.worker?.once('disconnect', () => Promise.all([client.close(), subscriber.close()]))

export const store = new RedisStore({ sendCommand: (...args) => client.sendCommand(args) })
export const adapter = createAdapter(client, subscriber)
