/**
 * Does work of a given size with hosts in one process, and tells its CPU.
 */
import { setImmediate, setTimeout } from 'node:timers/promises'
import type * as Main from '../../index.js'
import type * as Nodes from '../../addons/entries/node.js'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'
import { paddedName } from '../offer.js'

const { createBus, createStore, link } = await built<typeof Main>('index')
const { createNode, memory } = await built<typeof Nodes>('node')

/** Each does the work for one size, and returns its hosts. */
const works = {
  /** One host writes them, and a new host gets them. */
  'names': (count: number) => {
    const store = createStore({ host: 'alpha' })
    for (let i = 0; i < count; i += 1) store.counter(paddedName('n', i)).increment()
    return handOver(store)
  },
  /** Each has written to the same counter. One host takes them in, and a new host gets them. */
  'authors': async (count: number) => {
    const store = createStore({ host: 'alpha' })
    const stream = store.createStream()
    const changes = Array.from({ length: count }, (_, i) => ({
      s: [i + 1, `a${i}~1`],
      k: 'counter',
      q: [1],
      n: ['visits'],
      c: [1]
    }))
    const frames: unknown[] = [{ v: 1, h: 'relay', i: '1', x: '0'.repeat(32), f: ['deaf'] }, { a: {}, u: 0 }, ...changes]
      .reverse()
    stream.sink((abort, cb) => (abort || frames.length === 0 ? cb(true) : cb(null, frames.pop())))
    await until(() => store.statistics().cells === count)
    stream.source(true, () => {})
    return handOver(store)
  },
  /** Each connects to one host, syncs, and goes. The host goes on expecting it. */
  'peers that are away': async (count: number) => {
    const hub = createStore({ host: 'hub' })
    for (let i = 0; i < count; i += 1) {
      const peer = createStore({ host: `p${i}` })
      const cut = link(hub, peer)
      await new Promise((resolve) => {
        peer.once('sync', resolve)
      })
      cut()
      await peer.close()
    }
    return [hub]
  },
  /** One bus emits them while its peer is away, and the peer gets them afterwards. */
  'events kept': async (count: number) => {
    const [a, b] = ['alpha', 'beta'].map((host) => createBus({ host, bufferMax: count, replay: true })) as [Main.Bus, Main.Bus]
    for (let i = 0; i < count; i += 1) {
      a.emit('news', i)
      if (i % 1_000 === 0) await setImmediate()
    }
    let heard = 0
    b.on('news', () => {
      heard += 1
    })
    link(a, b)
    await until(() => heard === count)
    return [a, b].map((bus) => ({ close: () => bus.end() }))
  },
  /** They start together and know one address, until all know all. Then the first one makes 20 changes. */
  'hosts in a mesh': async (count: number) => {
    const shared = { mesh: true, transports: { memory: memory() }, limits: { pendingMax: count } }
    const nodes = Array.from({ length: count }, (_, i) => (
      createNode({ ...shared, host: `h${i}`, listen: `memory://h${i}`, connect: i === 0 ? [] : 'memory://h0' })
    ))
    await until(() => nodes.every((node) => node.peers().length >= Math.min(8, count - 1) && node.members().length === count))
    for (let i = 1; i <= 20; i += 1) {
      nodes[0]?.store.counter('calls').increment()
      await until(() => nodes.every(({ store }) => store.counter('calls').value === i))
    }
    return nodes
  }
} satisfies Record<string, (count: number) => Promise<{ close(): Promise<unknown> }[]>>

export type Work = keyof typeof works

async function handOver(store: Main.Store): Promise<Main.Store[]> {
  const other = createStore({ host: 'beta' })
  link(store, other)
  await until(() => other.statistics().cells === store.statistics().cells)
  return [store, other]
}

async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await setTimeout(20)
}

const deeds = {
  /** The CPU of one work in ms, without that of closing its hosts. */
  work: async (work: Work, count: number) => {
    const beforeMs = cpuMs()
    const hosts = await works[work](count)
    const spentMs = cpuMs() - beforeMs
    await Promise.all(hosts.map((host) => host.close()))
    return spentMs
  }
}

export type Deeds = typeof deeds

serve(deeds)
