/**
 * Runs a small web server beside a node, and measures the longest turn of their event loop, as CPU time.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setImmediate, setTimeout } from 'node:timers/promises'
import type * as Nodes from '../../addons/entries/node.js'
import type * as Signed from '../../addons/entries/signed.js'
import { built } from '../built.js'
import { serve } from '../deeds.js'
import { watchTurns } from '../longest-turn.js'

const { createNode } = await built<typeof Nodes>('node')
const { createKeys, signed } = await built<typeof Signed>('signed')
const [journal = '', sort = '', host = ''] = process.argv.slice(2)

/** Short, so that the row need not wait long for audits and sweeps. */
const limits = { graceMs: 200, skewMsMax: 1_000 }
const who = sort === 'signed' ? { signed: await signed({ keys: await createKeys(), follow: 'all' }), net: 'bench' } : { host }
const node = createNode({ ...who, journal, listen: 'tcp://127.0.0.1:0', pingMs: 1_000, limits })
const { store } = node

const web = createServer((_, response) => response.end(String(store.counter('customer/0').value))).listen(0, '127.0.0.1')
// After a long pause on a busy machine, this timeout would close a connection whose next request is waiting.
web.keepAliveTimeout = 0
await Promise.all([once(web, 'listening'), node.ready()])

/** Does something many times, a few in each turn, as the requests to a server would. */
async function repeat(count: number, perTurn: number, deed: (i: number) => unknown): Promise<void> {
  for (let i = 0; i < count; i += 1) {
    deed(i)
    if (i % perTurn === 0) await setImmediate()
  }
  if (store.peers().length > 0) await store.settled()
}

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await setTimeout(20)
}

const session = {
  user: 'ann',
  cart: Array.from({ length: 30 }, (_, i) => ({ sku: `sku-${i}`, count: i, title: 'A thing'.repeat(4) }))
}

const deeds = {
  addresses: () => ({ web: `http://127.0.0.1:${(web.address() as AddressInfo).port}`, node: String(node.info()) }),
  /** The longest turn since the last call. */
  longest: watchTurns(),
  count: (prefix: string, count: number, ttlMs?: number) =>
    repeat(count, 500, (i) => store.counter(`${prefix}${i}`).increment(1 + i % 997, { expire: ttlMs && Date.now() + ttlMs })),
  sessions: (count: number) => repeat(count, 20, (i) => store.register(`session/${i}`).write(session)),
  connect: async (address: string) => {
    node.connect(address)
    await until(() => store.peers().length > 0)
  },
  cells: () => store.statistics().cells,
  /** Waits until the number of cells is within a range. */
  hold: (min: number, max: number) => until(() => store.statistics().cells >= min && store.statistics().cells <= max),
  /** Loses a change, as a damaged memory would, and waits until an audit has brought it back. */
  lose: async (text: string) => {
    const { replica } = store
    for (const cell of replica.log.names.find('counter', text)?.cells() ?? []) replica.drop(cell)
    await until(() => store.counter(text).value > 0)
  },
  compact: () => store.compact(),
  query: async (prefix: string) => {
    await store.query({ prefix, kind: 'counter', order: 'value', descending: true, limit: 10 }).ready()
    await store.query({ prefix, limit: 10 }).ready()
  },
  deleteAll: async (prefix: string) => {
    await store.deleteAll({ prefix })
    await store.settled()
  },
  fillSet: (name: string, size: number) => repeat(size, 200, (i) => store.set(name).add(`user${i}`)),
  /** One member of the set stays, while the others come and go. */
  turnOver: (size: number, from: number, count: number) =>
    repeat(count, 50, (i) => {
      store.set('online').add(`user${size + from + i}`)
      store.set('online').delete(`user${from + i + 1}`)
    }),
  expireSet: () => {
    store.set('online').extend(Date.now() + 500)
  }
}

export type Deeds = typeof deeds

serve(deeds)
