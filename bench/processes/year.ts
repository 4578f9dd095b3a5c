/**
 * Plays a user's network for a day and for a year in virtual time, and renews the older one. Then
 * it measures new hosts that join each of the three. Names and elements are a 200th of the user's.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import type * as Main from '../../index.js'
import type * as Journals from '../../addons/entries/journal.js'
import type * as Sim from '../../addons/entries/sim.js'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'

const { createStore, link } = await built<typeof Main>('index')
const { openJournal, renew } = await built<typeof Journals>('journal')
const { VirtualClock } = await built<typeof Sim>('sim')

/** The hosts of one network, with their own time. The `keeper` runs throughout. */
class Network {
  readonly clock = new VirtualClock()
  readonly now = (): number => this.clock.date() + this.skippedMs
  readonly keeper: Main.Store
  #started = 0

  constructor(private skippedMs = 0, private readonly generation?: string) {
    this.keeper = this.start()
  }

  start(): Main.Store {
    const { clock: time, now, generation } = this
    return createStore({ host: `web-${this.#started += 1}`, time, now, generation })
  }

  /** Links two hosts, and waits until both are in sync. Returns a function that cuts the link. */
  connect(one: Main.Store, other: Main.Store): () => void {
    const waiting = new Set([one, other])
    for (const store of waiting) store.once('sync', () => waiting.delete(store))
    const cut = link(one, other)
    this.clock.settle()
    while (waiting.size > 0) this.clock.run(10)
    return cut
  }

  stop(store: Main.Store): void {
    this.clock.settle()
    void store.close({ leave: true })
    this.clock.run(100)
    this.keeper.forget(store.host)
  }

  /** Runs the timers until long work of a store is done. */
  async finish(work: Promise<unknown>): Promise<void> {
    const timer = setInterval(() => this.clock.run(1))
    await work.finally(() => clearInterval(timer))
  }

  /** Runs the timers of a second, and skips the rest of the day. */
  async endDay(): Promise<void> {
    this.clock.run(1_000)
    this.skippedMs += 86_399_000
    await setImmediate()
  }
}

type User = {
  /** The names or elements that are live on any day. */
  live: number
  liveIn(store: Main.Store): number
  /** Returns a function that plays a day. The first day is 0. */
  begin(network: Network): (day: number) => unknown
  /** The user's usual call, for the name or element number `i`. Repeated calls add no cells. */
  call(store: Main.Store, i: number): unknown
}

/** Six processes without disks have two rollouts a day. */
const startsPerDay = 12

const range = (length: number): number[] => Array.from({ length }, (_, i) => i)

/**
 * Each process counts in every counter. A count does not depend on what its host holds, so the
 * keeper imports the counts. Letting 4,380 processes catch up would take many minutes.
 */
const counters: User = {
  live: 10,
  liveIn: (store) => store.names().length,
  begin: (network) => (day) => {
    const changes = range(startsPerDay).flatMap((pod) => {
      const author = `pod-${day}-${pod}~${network.now().toString(36).padStart(9, '0').padEnd(18, '0')}`
      return range(counters.live).map((i) => ({ author, seq: i + 1, kind: 'counter', name: `calls/${i}`, body: [1, 0] }))
    })
    const lines = [{ pullGossip: 'changes', version: 1 }, ...changes].map((line) => `${JSON.stringify(line)}\n`)
    return network.finish(network.keeper.importFrom(lines))
  },
  call: (store, i) => store.counter(`calls/${i % counters.live}`).increment()
}

/**
 * Each process adds the same elements. An add compacts what its host holds, so these processes
 * must catch up. To save time, only one of the six restarts after the first day.
 */
const set: User = {
  live: 5,
  liveIn: (store) => store.set('routes').size,
  begin: (network) => (day) => {
    for (let left = day === 0 ? startsPerDay : 2; left > 0; left -= 1) {
      const store = network.start()
      network.connect(store, network.keeper)
      for (const i of range(set.live)) set.call(store, i)
      network.stop(store)
    }
  },
  call: (store, i) => store.set('routes').add(`route/${i % set.live}`)
}

/** Three lasting hosts create counters, and delete them a day later. */
const deletions: User = {
  live: 50,
  liveIn: (store) => store.names().length,
  begin(network) {
    const hosts = [network.keeper, network.start(), network.start()]
    for (const host of hosts.slice(1)) network.connect(host, network.keeper)
    return (day) => {
      for (const i of range(deletions.live)) {
        replace(hosts[i % hosts.length] as Main.Store, `orders/${day - 1}/${i}`, `orders/${day}/${i}`)
      }
    }
  },
  call: (store, i) => replace(store, `orders/${i % deletions.live}`, `orders/${(i + 1) % deletions.live}`)
}

function replace(store: Main.Store, old: string, next: string): void {
  store.counter(next).increment()
  store.delete({ kind: 'counter', name: old })
}

const users = { counters, set, deletions }

export type UserName = keyof typeof users

export type Stage = 'day 1' | 'day 365' | 'renewed'

const user = users[process.argv[2] as UserName]
const networks = {} as Record<Stage, Network>

/** The two hosts that joined each network last. */
const pairs: Partial<Record<Stage, [writer: Main.Store, reader: Main.Store]>> = {}

/** Passes a network's values through a real journal and `renew`, to the keeper of a new network. */
async function renewed(old: Network, folder: string): Promise<Network> {
  const [from, to] = [join(folder, 'old'), join(folder, 'new')]
  const before = createStore({ host: 'keeper', now: old.now, journal: await openJournal(from) })
  await old.finish(copy(old.keeper, before))
  await before.close()
  const { generation } = await renew({ from, to, now: old.now })
  const after = createStore({ host: 'keeper', now: old.now, generation, journal: await openJournal(to) })
  const network = new Network(old.now() - old.clock.epoch, generation)
  await network.finish(copy(after, network.keeper))
  await after.close()
  return network
}

async function copy(source: Main.Store, target: Main.Store): Promise<void> {
  const lines: string[] = []
  await source.exportTo({ write: (text, done) => (lines.push(text), done()), end: (done) => done() })
  await target.importFrom(lines)
}

/** The CPU of one of `count` steps, in µs. */
function cpuUsOf(count: number, step: (i: number) => unknown): number {
  const beforeMs = cpuMs()
  for (let i = 0; i < count; i += 1) step(i)
  return (cpuMs() - beforeMs) * 1_000 / count
}

let playDay: (day: number) => unknown

const deeds = {
  /** Day 0 begins a new network. */
  async play(stage: Stage, day: number): Promise<void> {
    if (day === 0) playDay = user.begin(networks[stage] = new Network())
    await playDay(day)
    await networks[stage].endDay()
  },
  async renew(): Promise<void> {
    const folder = mkdtempSync(join(tmpdir(), 'pg-bench-year-'))
    networks.renewed = await renewed(networks['day 365'], folder).finally(() => rmSync(folder, { recursive: true }))
  },
  cellsPerName(stage: Stage): number {
    const { keeper } = networks[stage]
    if (user.liveIn(keeper) !== user.live) throw new Error(`${stage} has ${user.liveIn(keeper)} live names`)
    return keeper.statistics().cells / user.live
  },
  /**
   * Lets two new hosts catch up, and then connects them only to each other. So their calls leave
   * the network as it is. Returns µs of CPU; a connect includes both ends.
   */
  join(stage: Stage): Record<string, number> {
    const network = networks[stage]
    for (const store of pairs[stage] ?? []) network.stop(store)
    const pair = pairs[stage] = [network.start(), network.start()] as [Main.Store, Main.Store]
    const [writer, reader] = pair
    const first = cpuUsOf(2, (i) => network.connect(pair[i] as Main.Store, network.keeper)())
    if (reader.statistics().cells !== network.keeper.statistics().cells) throw new Error('a new host lacks cells')
    // Otherwise the collector's threads would add the garbage of the connects to what follows.
    globalThis.gc?.()
    const again = cpuUsOf(1, () => network.connect(writer, reader))
    const call = cpuUsOf(user.live, (i) => user.call(writer, i))
    network.clock.settle()
    return { 'a first connect': first, 'a connect in sync': again, 'a first call on a name': call }
  },
  /** Returns the µs of CPU of a call at a host that has joined. A sent call includes the reader's work. */
  call(stage: Stage): Record<string, number> {
    const { clock } = networks[stage]
    const [writer, reader] = pairs[stage] as [Main.Store, Main.Store]
    const call = cpuUsOf(2_000, (i) => user.call(writer, i))
    clock.settle()
    const sent = cpuUsOf(200, (i) => (user.call(writer, i), clock.settle()))
    if (reader.statistics().cells !== writer.statistics().cells) throw new Error('the reader lacks writes')
    return { 'a call': call, 'a call, sent singly': sent }
  }
}

export type Deeds = typeof deeds

serve(deeds)
