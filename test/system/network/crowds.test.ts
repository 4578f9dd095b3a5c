/**
 * Plays random histories that create and drop thousands of names, elements and events.
 *
 * Hosts run with and without peers. The tables must free their blocks and reuse them.
 */
import test from 'tape'
import { createBus, createGossip, createStore, isGossipError, link, type Bus, type Store } from '../../../index.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Shelf } from '../../../addons/sim/journal.js'
import { budget } from '../../../addons/entries/kinds.js'
import { Clock } from '../../support/clock.js'
import { faultsIn, seedsOf, toldOf } from '../../sim/seeds.js'

const limits = { graceMs: 2_000, skewMsMax: 300, pingMs: 500, timeoutMs: 5_000, haveMs: 20, bufferMs: 3_000, bufferMax: 500 }

type Host = { store: Store; bus: Bus }

class Crowd {
  readonly faults: string[] = []
  readonly clock = new Clock()
  private readonly chance: Chance
  private readonly hosts: readonly Host[]
  /** The function that cuts each link, by pair of hosts. */
  private readonly links = new Map<string, () => void>()

  constructor(seed: number) {
    this.chance = new Chance(seed)
    this.hosts = ['a', 'b', 'c'].map((host) => this.host(host))
  }

  private host(host: string): Host {
    const { chance, clock } = this
    const journal = chance.odds(0.4) ? { journal: new Shelf(chance).open(clock) } : {}
    const gossip = createGossip({
      host,
      time: clock,
      now: clock.date,
      random: () => chance.next(),
      limits,
      kinds: [budget],
      ...journal
    })
    const [store, bus] = [createStore({ gossip }), createBus({ gossip })]
    store.on('error', (error) => this.faults.push(`${host}: ${String(error)}`))
    return { store, bus }
  }

  /** Makes a burst of writes at a random host, or adds or cuts a link. */
  act(): void {
    const { chance, clock, hosts } = this
    const [{ store, bus }, other] = [chance.pick(hosts), chance.pick(hosts).store]
    const [many, tag, expire] = [chance.pick([1, 20, 2_500]), chance.whole(0, 1e6), clock.date() + chance.whole(500, 6_000)]
    const each = (write: (i: number) => void): void => {
      for (let i = 0; i < many; i += 1) write(i)
    }
    const acts: (() => void)[] = [
      () => each((i) => store.counter(`c${tag}.${i}`).increment(1, { expire })),
      () => each((i) => store.register(`r${tag}.${i}`).write(i, { expire })),
      () => each((i) => {
        store.set('tags').add(`${tag}.${i}`)
        if (i % 3 > 0) store.set('tags').delete(`${tag}.${i}`)
      }),
      () => store.set('tags').clear(),
      () => each((i) => bus.emit('many', i)),
      () => store.use(budget, 'credit').grant(5),
      () => {
        for (const { name } of store.names('c').slice(0, 400)) store.counter(name).extend(expire + 3_000)
      },
      () => this.turn(store, other),
      () => this.turn(store, other),
      () => this.turn(store, other)
    ]
    try {
      chance.pick(acts)()
    } catch (error) {
      // A name may have expired, and a bus may be full.
      if (!isGossipError(error) || (error.code !== 'ERR_EXPIRED' && error.code !== 'ERR_FULL')) throw error
    }
    clock.run(chance.pick([0, 20, 700, 5_000, 9_000]))
  }

  /** Links two hosts, or cuts their link. */
  private turn(one: Store, other: Store): void {
    if (one === other) return
    const key = [one.host, other.host].sort().join()
    this.links.get(key)?.()
    if (!this.links.delete(key)) this.links.set(key, link(one, other))
  }

  /** Links all hosts, waits, and returns the faults. */
  end(): string[] {
    const { clock, hosts: [a, b, c] } = this
    for (const cut of this.links.values()) cut()
    if (a !== undefined && b !== undefined && c !== undefined) {
      for (const [one, other] of [[a, b], [b, c], [c, a]] as const) link(one.store, other.store)
    }
    clock.run(60_000)
    const held = this.hosts.map(({ store }) =>
      JSON.stringify([store.set('tags').values().sort(), store.names().length, store.statistics().cells])
    )
    return [
      ...this.faults,
      ...(new Set(held).size === 1 ? [] : [`hosts differ: ${held.map((text) => text.slice(-60)).join(' ')}`])
    ]
  }
}

test('keeps hosts in agreement when thousands of names, elements and events are created and dropped', (t) => {
  const seeds = seedsOf(20, 2)
  t.deepEqual(
    faultsIn(seeds, (seed) => {
      const crowd = new Crowd(seed)
      for (let i = 0; i < 40; i += 1) crowd.act()
      return crowd.end()
    }),
    [],
    toldOf(seeds)
  )
  t.end()
})
