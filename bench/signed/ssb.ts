/**
 * ssb-db2 with ssb-ebt, in secret-stack.
 */
import { once, type EventEmitter } from 'node:events'
import { createRequire } from 'node:module'
import { promisify } from 'node:util'
import { freePort } from '../loopback.js'
import { changesOf, Received, type Network } from './member.js'

type Done = (error: Error | null) => void
type Peer = EventEmitter & {
  id: string
  db: { create(message: { content: object }, done: Done): void; onMsgAdded(listener: () => void): void }
  ebt: { request(id: string, isWanted: boolean): void }
  getAddress(scope: string): string
  connect(address: string, done: Done): void
}
type Stack = { (config: object): Peer; use(plugin: unknown): Stack }

const require = createRequire(import.meta.url)
const stack = (require('secret-stack') as (config: object) => Stack)({
  caps: { shs: Buffer.alloc(32, 'bench').toString('base64') }
})
for (const plugin of ['ssb-db2', 'ssb-db2/compat/ebt', 'ssb-ebt']) stack.use(require(plugin))
const { generate } = require('ssb-keys') as { generate: () => object }

/** For port 0, multiserver draws a random port, which may be taken. */
const connectionsAt = (port: number): object => ({
  incoming: { net: [{ scope: 'device', transform: 'shs', port, host: '127.0.0.1' }] },
  outgoing: { net: [{ transform: 'shs' }] }
})

export const network: Network = () => {
  let author: string | null = null
  return async (path) => {
    const connections = connectionsAt(await freePort())
    // By default each single change would wait 250 ms, which costs no CPU but the bench's time.
    const peer = stack({ keys: generate(), path, connections, timers: {}, db2: { addBatchThrottle: 5 } })
    await once(peer, 'multiserver:listening')
    peer.ebt.request(author ??= peer.id, true)
    const received = new Received()
    peer.db.onMsgAdded(received.add)
    const create = promisify(peer.db.create)
    return {
      received,
      write: (from, count) =>
        Promise.all(changesOf(from, count).map((change) => create({ content: { type: 'count', ...change } }))),
      listen: () => Promise.resolve(peer.getAddress('device')),
      connect: promisify(peer.connect)
    }
  }
}
