/**
 * Tests in virtual time how soon each sort of page dials a server that is down.
 */
import { MemoryLevel } from 'memory-level'
import test, { type Test } from 'tape'
import { createStore, type Store } from '../../../index.js'
import { GossipError } from '../../../lib/base/errors.js'
import type { Limits } from '../../../lib/base/limits.js'
import { presence } from '../../../addons/entries/records.js'
import { createRooms, journalsInLevel } from '../../../addons/entries/rooms.js'
import { replicate, stayConnected } from '../../../addons/entries/stream.js'
import { SmallNode } from '../../../addons/node/browser/small-node.js'
import { unreached, type Connection } from '../../../lib/transport/connection.js'
import { joined } from '../../../addons/transports/memory-pipe.js'
import { World } from '../client/world.js'
import { warningsIn } from '../../support/warnings.js'

type Page = { write(): unknown; wait(): Promise<unknown>; store?: Store }

/** A page's server, which notes the time of each dial. */
class Site extends World {
  readonly dials: number[] = []
  readonly warnings: string[]
  /** How long a dial takes to fail, and its error. */
  failMs = 0
  error: Error = unreached(new Error('refused'))
  #serve: ((connection: Connection) => unknown) | null = null
  #connection: Connection | undefined

  /** Without `hidden`, there is no document, as in Node. */
  constructor(t: Test, readonly hidden?: boolean, readonly limits: Partial<Limits> = {}) {
    super()
    this.warnings = warningsIn(t)
    if (hidden !== undefined) Reflect.set(globalThis, 'document', { hidden })
    else Reflect.deleteProperty(globalThis, 'document')
    t.teardown(() => Reflect.deleteProperty(globalThis, 'document'))
  }

  readonly dial = async (): Promise<Connection> => {
    this.dials.push(this.clock.now())
    if (this.#serve === null) return new Promise((_, reject) => this.clock.after(this.failMs, () => reject(this.error)))
    const [near, far] = joined()
    this.#serve(this.#connection = far)
    return near
  }

  serve(serve: ((connection: Connection) => unknown) | null): void {
    this.#serve = serve
    this.#connection?.destroy()
  }

  /** Lets time pass, and calls `act` every 20 seconds. Returns the longest time without a dial. */
  async longestGap(ms: number, act: () => unknown = () => {}): Promise<number> {
    const [from, first] = [this.clock.now(), this.dials.length]
    for (let passed = 0; passed < ms; passed += 20_000) {
      act()
      await this.run(Math.min(20_000, ms - passed))
    }
    const times = [from, ...this.dials.slice(first), from + ms]
    return Math.max(...times.slice(1).map((at, i) => at - (times[i] as number)))
  }
}

const storeIn = ({ clock, limits }: Site): Store => createStore({ host: 'page', time: clock, now: clock.date, limits })
const pageOf = (store: Store): Page => ({ store, write: () => store.counter('n').increment(), wait: () => store.ready() })

const sorts = {
  'a client': (site: Site): Page => {
    const route = (): undefined => void site.dials.push(site.clock.now())
    const page = site.page({ route, ...site.hidden !== undefined && { hidden: site.hidden } })
    const counter = page.watch(page.client.counter('n'))
    return { write: () => counter.increment(), wait: () => page.client.ready() }
  },
  'a node': (site: Site): Page => {
    const store = storeIn(site)
    const node = new SmallNode(store, String, site.dial, () => () => {})
    node.connect('ws://hub')
    return { ...pageOf(store), wait: () => node.ready() }
  },
  stayConnected: (site: Site): Page => {
    const store = storeIn(site)
    stayConnected(store, site.dial)
    return pageOf(store)
  },
  'a room': async (site: Site): Promise<Page> => {
    const { clock: time, random, limits } = site
    const rooms = await createRooms({ host: 'page', journal: journalsInLevel(new MemoryLevel()), time, random, limits })
    const [store] = await Promise.all([rooms.open('room'), site.run(100)])
    rooms.connect('sim://hub', { transports: { sim: { connect: site.dial, listen: () => Promise.reject(new Error('unused')) } } })
    return pageOf(store)
  }
}

for (const [sort, open] of Object.entries(sorts)) {
  for (const use of ['write', 'wait'] as const) {
    test(`${sort} dials every 2.5 seconds for a minute after a ${use}, and then backs off again`, async (t) => {
      const site = new Site(t, false)
      const page = await open(site)
      await site.run(100_000)
      void page[use]()
      t.ok(await site.longestGap(60_000) <= 2_510)
      await site.run(5_000)
      t.ok(await site.longestGap(300_000) > 10_000)
    })
  }

  for (const [where, hidden] of [['in a hidden page', true], ['in Node', undefined]] as const) {
    test(`${sort} keeps its backoff when it writes ${where}`, async (t) => {
      const site = new Site(t, hidden)
      const page = await open(site)
      await site.longestGap(600_000, page.write)
      t.ok(site.dials.length < 80, `${site.dials.length} dials`)
    })
  }
}

test('counts a write from before the outage, and a call of settled', async (t) => {
  const site = new Site(t, false)
  const server = createStore({ host: 'server', time: site.clock })
  site.serve((connection) => replicate(server, connection, { onEnd() {} }))
  const { write, store } = sorts.stayConnected(site)
  await site.run(100_000)
  write()
  await site.run(1_000)
  site.serve(null)
  t.ok(await site.longestGap(55_000) <= 2_510)
  write()
  await site.run(100_000)
  void store?.settled()
  t.ok(await site.longestGap(55_000) <= 2_510)
})

test('adds no pause to the time for which a browser has delayed a dial', async (t) => {
  const site = new Site(t, false)
  site.failMs = 2_000
  t.ok(await site.longestGap(200_000, sorts['a node'](site).write) <= 2_510)
})

test('dials every 2.5 seconds when the request for a token fails', async (t) => {
  const site = new Site(t, false)
  site.error = new TypeError('Failed to fetch')
  t.ok(await site.longestGap(200_000, (await sorts['a room'](site)).write) <= 2_510)
})

test('keeps its backoff when the server refuses it, or a limit is raised', async (t) => {
  for (const limits of [null, { backoffMsMin: 201 }, { backoffMsMax: 30_001 }]) {
    const site = new Site(t, false, limits ?? {})
    if (limits === null) site.error = new GossipError('ERR_RIGHT', 'not admitted')
    await site.longestGap(600_000, sorts['a node'](site).write)
    t.ok(site.dials.length < 80, `${site.dials.length} dials`)
  }
})

test('keeps its backoff when only presence writes', async (t) => {
  const site = new Site(t, false)
  presence(sorts['a node'](site).store as Store, 'here/').here('me')
  await site.run(600_000)
  t.ok(site.dials.length < 100, `${site.dials.length} dials`)
})

test('counts no failure for an extra dial, so that its warning comes no earlier', async (t) => {
  const counts: number[] = []
  for (const isInUse of [false, true]) {
    const site = new Site(t, false)
    const store = storeIn(site)
    let latest = 0
    stayConnected(store, site.dial, { onBackoff: ({ failures }) => (latest = failures) })
    await site.longestGap(600_000, isInUse ? pageOf(store).write : undefined)
    counts.push(latest)
  }
  t.ok(counts.every((count) => count > 20 && count < 80), `${counts.join(' and ')} failures`)
})
