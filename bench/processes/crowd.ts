/**
 * Connects many idle clients to one server. The argument names the server.
 */
import type * as Nodes from '../../addons/entries/node.js'
import { built } from '../built.js'
import { serve } from '../deeds.js'

const { createNode } = await built<typeof Nodes>('node')
const [server = ''] = process.argv.slice(2)

/** Servers limit how many clients may connect at the same time. */
const atOnce = 20

const clients: Record<string, (port: number, i: number) => Promise<unknown>> = {
  'ours': async (port, i) => {
    const node = createNode({ host: `client ${i}`, connect: `tcp://127.0.0.1:${port}` })
    await node.ready()
    await node.store.settled()
  },
  'NATS': async (port) => (await import('@nats-io/transport-node')).connect({ servers: `127.0.0.1:${port}` }),
  'Redis': async (port) => (await import('redis')).createClient({ url: `redis://127.0.0.1:${port}` }).connect()
}

const deeds = {
  connect: async (port: number, count: number) => {
    const connect = clients[server]
    if (connect === undefined) throw new Error(`there is no client of "${server}"`)
    for (let i = 0; i < count; i += atOnce) await Promise.all(Array.from({ length: atOnce }, (_, j) => connect(port, i + j)))
  }
}

export type Deeds = typeof deeds

serve(deeds)
