/**
 * Tests in virtual time how soon each sort of dialler is back at a server that has few connections,
 * and that a crowd still backs off.
 */
import { MemoryLevel } from 'memory-level'
import test, { type Test } from 'tape'
import { createStore, type Store } from '../../../index.js'
import type { Limits } from '../../../lib/base/limits.js'
import { ignore } from '../../../lib/base/pull.js'
import type { Time } from '../../../lib/base/time.js'
import { createNode } from '../../../addons/entries/node.js'
import { createRooms, journalsInLevel } from '../../../addons/entries/rooms.js'
import { replicate, stayConnected } from '../../../addons/entries/stream.js'
import { SmallNode } from '../../../addons/node/browser/small-node.js'
import { unreached, type Connection } from '../../../lib/transport/connection.js'
import { connectionOf, type End } from '../client/wire.js'
import { World, type Server } from '../client/world.js'
import { slow } from '../../support/slow.js'
import { warningsIn } from '../../support/warnings.js'

type Hub = { start(): unknown; kill(): unknown; dial(): End | null }

type SiteOptions = {
  /** How many connections the hub has before the dialler's. */
  others?: number
  /** The dialler's `document.hidden`. Without it, there is no document, as in Node. */
  hidden?: boolean
  /** The dialler's limits. */
  limits?: Partial<Limits>
}

/** The other connections of a hub say nothing, and must stay nevertheless. */
const patient = { helloMs: 3_600_000, timeoutMs: 3_600_000 }

const { random } = Math

/** A hub and its dialler. Each random wait is three quarters of its bound, so that two sites can be compared. */
class Site extends World {
  readonly dials: number[] = []
  /** When the dialler first reported each number of failures. */
  readonly failedAt: number[] = []
  readonly warnings: string[]
  hub!: Hub
  /** Whether a dial of the stopped hub gets no answer, as behind a firewall. */
  isMute = false
  isConnected = (): boolean => false
  override readonly random = (): number => 0.75

  constructor(t: Test, readonly options: SiteOptions = {}) {
    super()
    this.warnings = warningsIn(t)
    Math.random = this.random
    t.teardown(() => (Math.random = random))
    if (options.hidden !== undefined) Reflect.set(globalThis, 'document', { hidden: options.hidden })
    else Reflect.deleteProperty(globalThis, 'document')
    t.teardown(() => Reflect.deleteProperty(globalThis, 'document'))
  }

  /** The options of a dialler, which is a process of its own. */
  get dialler(): { host: string; time: Time; now: () => number; random: () => number; limits: Partial<Limits> } {
    return { host: 'dialler', time: this.#process(), now: this.date, random: this.random, limits: this.options.limits ?? {} }
  }

  readonly dial = async (): Promise<Connection> => {
    this.dials.push(this.clock.now())
    const end = this.hub.dial()
    if (end === null && this.isMute) return new Promise(ignore)
    if (end === null) throw unreached(new Error('refused'))
    return connectionOf(end)
  }

  get transports() {
    return { sim: { connect: this.dial, listen: () => Promise.reject(new Error('unused')) } }
  }

  readonly onBackoff = ({ failures }: { failures: number }): void => void (this.failedAt[failures - 1] ??= this.clock.now())

  async serveStore(): Promise<Server> {
    const server = this.server('hub', { limits: patient })
    const fill = (): void => this.#fill(() => server.node.store.createStream())
    this.hub = { start: () => (server.start(), fill()), kill: () => server.kill(), dial: () => server.dial() }
    fill()
    await this.run(100)
    return server
  }

  async serveRooms(): Promise<void> {
    let [ends, serve]: [End[], ((end: End) => unknown) | null] = [[], null]
    const start = async (): Promise<void> => {
      const journal = journalsInLevel(new MemoryLevel())
      const rooms = await createRooms({ host: 'hub', journal, time: this.#process(), now: this.date, limits: patient })
      this.#fill(() => rooms.createStream({ allow: true }))
      serve = (end) => replicate(rooms, connectionOf(end), { allow: true, onEnd: ignore })
    }
    const kill = (): void => {
      for (const end of ends) end.close()
      ;[ends, serve] = [[], null]
    }
    const dial = (): End | null => {
      if (serve === null) return null
      const [near, far] = this.wire()
      ends.push(far)
      serve(far)
      return near
    }
    this.hub = { start, kill, dial }
    await start()
  }

  watch(store: Store): void {
    this.isConnected = () => store.peers().some(({ connected }) => connected)
  }

  /** Stops the hub for this long. Returns the time from its start until the dialler is back. */
  async restart(downMs: number): Promise<number> {
    this.hub.kill()
    await this.run(downMs)
    await this.hub.start()
    const startedAt = this.clock.now()
    while (!this.isConnected() && this.clock.now() < startedAt + 100_000) await this.run(100)
    return this.clock.now() - startedAt
  }

  /** Stops the hub after a stable link, and lets this much time pass. Returns the times of the dials since the stop. */
  async outage(ms: number): Promise<number[]> {
    await this.run(20_000)
    if (!this.isConnected()) throw new Error('the dialler has no link')
    const [stoppedAt, before] = [this.clock.now(), this.dials.length]
    this.hub.kill()
    await this.run(ms)
    return this.dials.slice(before).map((at) => at - stoppedAt)
  }

  #fill(open: () => unknown): void {
    for (let i = 0; i < (this.options.others ?? 0); i += 1) open()
  }

  #process(): Time {
    const { clock } = this
    return { now: () => clock.now(), soon: (run) => clock.soon(run), after: (ms, run) => clock.after(ms, run) }
  }
}

const sorts = {
  'a client': async (site: Site): Promise<void> => {
    const server = await site.serveStore()
    const { hidden } = site.options
    const page = site.page({ route: () => (site.dials.push(site.clock.now()), server), ...hidden !== undefined && { hidden } })
    page.watch(page.client.on('backoff', (_, wait) => site.onBackoff(wait)).counter('n'))
    site.isConnected = () => page.client.coherent
  },
  stayConnected: async (site: Site): Promise<void> => {
    await site.serveStore()
    const store = createStore(site.dialler)
    stayConnected(store, site.dial, { onBackoff: site.onBackoff })
    site.watch(store)
  },
  'a small node': async (site: Site): Promise<void> => {
    await site.serveStore()
    const store = createStore(site.dialler)
    new SmallNode(store, String, site.dial, () => ignore).on('backoff', (_, wait) => site.onBackoff(wait)).connect('ws://hub')
    site.watch(store)
  },
  'a full node': async (site: Site): Promise<void> => {
    await site.serveStore()
    const node = createNode({ ...site.dialler, connect: 'sim://hub', transports: site.transports })
    site.watch(node.on('backoff', (_, wait) => site.onBackoff(wait)).store)
  },
  'a connection of rooms': async (site: Site): Promise<void> => {
    await site.serveRooms()
    const rooms = await createRooms({ ...site.dialler, journal: journalsInLevel(new MemoryLevel()) })
    const connection = rooms.connect('sim://hub', { transports: site.transports })
    site.isConnected = () => connection.status.value.connected
  }
}

async function siteOf(t: Test, open: (site: Site) => Promise<void>, options?: SiteOptions): Promise<Site> {
  const site = new Site(t, options)
  await open(site)
  await site.run(1_000)
  return site
}

/** The dials of a minute's outage with the backoff alone: after 150 ms, 300 ms, 600 ms and so on. */
const backoffDials = 8

for (const [sort, open] of Object.entries(sorts)) {
  test(`${sort} is back within three seconds of each of twenty quick restarts`, slow, async (t) => {
    const site = await siteOf(t, open)
    const waits: number[] = []
    for (let i = 0; i < 20; i += 1) {
      await site.run(2_000)
      waits.push(await site.restart(500 + 100 * i))
    }
    t.ok(Math.max(...waits) <= 3_000, waits.join())
  })

  test(`${sort} dials at least every eight seconds in an outage of a minute, and rarely in a long one`, async (t) => {
    const dials = await (await siteOf(t, open, { hidden: false })).outage(1_200_000)
    const gaps = dials.slice(1).flatMap((at, i) => ((dials[i] as number) < 60_000 ? [at - (dials[i] as number)] : []))
    t.ok(Math.max(...gaps) <= 7_500, gaps.join())
    t.ok(dials.filter((at) => at > 600_000).length <= 600 / 22.5 + 1, 'only the backoff is left')
  })

  test(`${sort} keeps its backoff as the seventeenth connection, and in a hidden page`, async (t) => {
    const counts: number[] = []
    for (const options of [{ others: 15 }, { others: 16 }, { hidden: true }]) {
      counts.push((await (await siteOf(t, open, options)).outage(60_000)).length)
    }
    t.deepEqual(counts.map((count) => count > backoffDials), [true, false, false], counts.join())
  })

  if (sort !== 'a client') {
    test(`${sort} keeps its backoff when a limit is raised`, async (t) => {
      for (const limits of [{ backoffMsMin: 201 }, { backoffMsMax: 30_001 }, { stableMs: 10_001 }]) {
        t.equal((await (await siteOf(t, open, { limits })).outage(60_000)).length, backoffDials, Object.keys(limits).join())
      }
    })
  }

  if (sort !== 'a connection of rooms') {
    test(`${sort} counts its failures at the same times as in a crowd`, async (t) => {
      const [few, crowd] = [await siteOf(t, open), await siteOf(t, open, { others: 16 })]
      for (const site of [few, crowd]) await site.outage(200_000)
      t.ok(few.failedAt.length > 10)
      t.deepEqual(few.failedAt.map((at, i) => Math.abs(at - (crowd.failedAt[i] ?? 0)) < 100), crowd.failedAt.map(() => true))
    })
  }
}

for (const sort of ['stayConnected', 'a full node'] as const) {
  test(`${sort} counts its failures at the same times as in a crowd when its dials time out`, async (t) => {
    const [few, crowd] = [await siteOf(t, sorts[sort]), await siteOf(t, sorts[sort], { others: 16 })]
    for (const site of [few, crowd]) {
      site.isMute = true
      await site.outage(300_000)
    }
    t.ok(few.failedAt.length > 10)
    t.deepEqual(few.failedAt.map((at, i) => Math.abs(at - (crowd.failedAt[i] ?? 0)) < 100), crowd.failedAt.map(() => true))
  })
}

const unheard = {
  stayConnected: async (site: Site): Promise<void> => {
    await site.serveStore()
    const store = createStore(site.dialler)
    stayConnected(store, site.dial)
    site.watch(store)
  },
  'a connection of rooms': sorts['a connection of rooms']
}

for (const [sort, open] of Object.entries(unheard)) {
  test(`${sort} warns of an outage at the same time as in a crowd`, async (t) => {
    for (const others of [0, 16]) {
      const site = await siteOf(t, open, { others })
      // The eighth failure comes after seven waits, which take 19.05 seconds.
      await site.outage(18_900)
      const before = site.warnings.length
      await site.run(300)
      t.deepEqual([before, site.warnings.length], [0, 1], `beside ${others} others`)
    }
  })
}

test('lets only sixteen clients of a crowd hurry, and counts no connection that has ended', slow, async (t) => {
  const site = new Site(t)
  const server = await site.serveStore()
  const open = async (count: number) => {
    const pages = Array.from({ length: count }, () => site.page())
    for (const page of pages) page.watch(page.client.counter('n'))
    await site.run(1_000)
    return pages
  }
  for (const page of await open(20)) page.crash()
  await site.run(1_000)
  const pages = await open(100)
  await site.run(20_000)
  server.kill()
  await site.run(60_000)
  t.equal(pages.filter(({ urls }) => urls.length > 1 + backoffDials).length, 16)
})

test('says few again when the streams of a store or of rooms have ended', async (t) => {
  const site = new Site(t)
  const journal = journalsInLevel(new MemoryLevel())
  const [store, rooms] = [createStore(site.dialler), await createRooms({ ...site.dialler, journal })]
  for (const open of [() => store.createStream({ onEnd: ignore }), () => rooms.createStream({ allow: true, onEnd: ignore })]) {
    const saysFew = async (): Promise<boolean> => {
      let hello = ''
      open().source(null, (_, frame) => void (hello = JSON.stringify(frame)))
      await site.run(10)
      return /"few"|true\]/.test(hello)
    }
    const said: boolean[] = []
    for (let i = 0; i < 17; i += 1) said.push(await saysFew())
    // None of these streams gets a hello, so they all time out.
    await site.run(120_000)
    t.deepEqual([said.indexOf(false), await saysFew()], [16, true])
  }
})

test('stops its extra dials when the server answers late, and does not stay', async (t) => {
  for (const sort of ['stayConnected', 'a full node'] as const) {
    const site = await siteOf(t, sorts[sort])
    await site.run(20_000)
    site.latencyMs = 2_000
    await site.restart(100)
    await site.run(3_000)
    const before = site.dials.length
    site.hub.kill()
    await site.run(60_000)
    t.ok(site.dials.length - before <= backoffDials, `${sort}: ${site.dials.length - before} dials`)
  }
})
