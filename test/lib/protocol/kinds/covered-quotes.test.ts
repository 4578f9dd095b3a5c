/**
 * Tests that hosts drop a counter's quotes that higher ones cover, and that counts stay exact.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { faultsIn, seedsOf, toldOf } from '../../../sim/seeds.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { storeAt, storesAt } from '../../../support/stores.js'

const hour = 3_600_000

const hostsOf = (clock: Clock, length: number): Store[] =>
  Array.from({ length }, (_, i) => storeAt(clock, `h${i}`, { audit: false }))

const cellsAt = (store: Store): string =>
  store.explain('n').flatMap(({ kind, cells }) => cells.map(({ author, seq }) => `${kind} ${author} ${seq}`)).sort().join()

for (const when of ['in turns', 'at once'] as const) {
  test(`keeps at most three cells for each writer when all reset a counter ${when}`, (t) => {
    const clock = new Clock()
    const [hub, stores] = [storeAt(clock, 'hub'), hostsOf(clock, 8)]
    for (const store of stores) link(hub, store)
    for (const resetter of stores) {
      for (const store of stores) store.counter('n').increment()
      clock.run(100)
      for (const store of when === 'at once' ? stores : [resetter]) store.counter('n').reset()
      clock.run(100)
    }
    stores[0]?.counter('n').increment(3)
    clock.run(100)
    t.deepEqual(stores.map((store) => store.counter('n').value), stores.map(() => 3))
    t.ok(stores.every((store) => store.statistics().cells <= 3 * stores.length), `${hub.statistics().cells} cells`)
    t.end()
  })
}

test('agrees on all cells when a covered reset replaces the quote with which its writer has restarted the counter', (t) => {
  const clock = new Clock()
  const [hub, counting, restarting, resetting] = hostsOf(clock, 4) as [Store, Store, Store, Store]
  const cut = link(restarting, hub)
  for (const store of [counting, resetting]) link(store, hub)
  counting.counter('n').increment(5, { expire: clock.date() + 10_000 })
  clock.run(20_000)
  restarting.counter('n').increment(1, { expire: clock.date() + hour })
  clock.run(1_000)
  counting.counter('n').increment(3)
  clock.run(1_000)
  cut()
  for (const store of [restarting, resetting]) store.counter('n').reset()
  clock.run(1_000)
  link(restarting, hub)
  clock.run(1_000)
  for (const store of [counting, restarting, resetting])
    t.deepEqual([store.counter('n').value, cellsAt(store)], [0, cellsAt(hub)])
  t.end()
})

test('brings no expired count back when a counter that was reset starts again just before hosts drop it', (t) => {
  const clock = new Clock()
  const stores = hostsOf(clock, 3)
  const [hub, counting, resetting] = stores as [Store, Store, Store]
  for (const store of [counting, resetting]) link(store, hub)
  const expire = clock.date() + 10_000
  counting.counter('n').increment(5, { expire })
  clock.run(1_000)
  resetting.counter('n').reset()
  clock.run(expire + 31.5 * 60_000 - clock.date())
  for (const store of [hub, counting]) {
    store.counter('n').increment(1, { expire: clock.date() + hour })
    clock.run(1_000)
  }
  t.deepEqual(stores.map((store) => store.counter('n').value), [2, 2, 2])
  t.end()
})

test('hides no count of a name that is used again when an absent host brings back a quote that its writer has dropped', (t) => {
  const clock = new Clock()
  const [hub, ann, bob, away] = storesAt(clock, 'hub', 'ann', 'bob', 'away')
  const cut = link(away, hub)
  for (const store of [ann, bob]) link(store, hub)
  for (const resetter of [ann, bob]) {
    hub.counter('n').increment(5)
    clock.run(1_000)
    resetter.counter('n').reset()
    clock.run(1_000)
    if (resetter === ann) cut()
  }
  hub.counter('n').extend(clock.date() + hour)
  clock.run(3 * hour)
  hub.counter('n').increment(7)
  clock.run(1_000)
  ann.counter('n').increment()
  link(away, hub)
  clock.run(300_000)
  t.deepEqual([hub, ann, bob, away].map((store) => store.counter('n').value), [8, 8, 8, 8])
  t.end()
})

/** Ann resets the hub's 5. Then `away` misses the counter's first expiry, and so keeps Ann's quote in force. */
function afterMissedExpiry(options: { audit: boolean }) {
  const clock = new Clock()
  const stores = ['hub', 'ann', 'bob', 'away'].map((host) => storeAt(clock, host, options))
  const [hub, ann, bob, away] = stores as [Store, Store, Store, Store]
  const cut = link(away, hub)
  for (const store of [ann, bob]) link(store, hub)
  const step = (run: () => unknown, ms = 1_000): void => void [run(), clock.run(ms)]
  step(() => hub.counter('n').increment(5))
  step(() => ann.counter('n').reset())
  cut()
  step(() => hub.counter('n').extend(clock.date() + 1_000), hour)
  return { clock, hub, ann, bob, away, step, values: () => stores.map((store) => store.counter('n').value) }
}

for (const isExtended of [false, true]) {
  test(`undoes no later reset at a host that has missed an expiry when the counter ${isExtended ? 'expires' : 'lasts'}`, (t) => {
    const { clock, hub, ann, bob, away, step, values } = afterMissedExpiry({ audit: false })
    step(() => hub.counter('n').increment(3))
    step(() => bob.counter('n').reset())
    step(() => link(away, hub))
    if (isExtended) step(() => hub.counter('n').extend(clock.date() + hour))
    step(() => ann.counter('n').increment())
    t.deepEqual(values(), [1, 1, 1, 1])
    t.end()
  })
}

for (const first of ['increment', 'extend', 'reset', 'delete'] as const) {
  test(`loses no new count to the quote of a host that has missed an expiry when the first write is ${first}`, (t) => {
    const { clock, hub, bob, away, step, values } = afterMissedExpiry({ audit: true })
    const counter = hub.counter('n')
    const seen = new Set<number>()
    if (first === 'reset' || first === 'delete') step(() => bob.counter('n').increment(2))
    if (first === 'extend') step(() => counter.extend(clock.date() + hour))
    if (first === 'reset') step(() => counter.reset())
    if (first === 'delete') step(() => hub.delete({ kind: 'counter', name: 'n' }))
    bob.on('change', () => seen.add(bob.counter('n').value))
    step(() => t.equal(counter.increment(7).value, 7))
    step(() => link(away, hub), 300_000)
    t.deepEqual(values(), [7, 7, 7, 7])
    // `extend` begins a use with a new cell, so the hub's old cell comes back too, and may arrive before its quote.
    const allowed = first === 'extend' ? [0, 5 + 7] : [0]
    t.deepEqual([...seen].filter((value) => !allowed.includes(value)), [7], 'no other value is shown meanwhile')
    t.end()
  })
}

/**
 * Hosts count, reset and meet at random. Beside each, a model keeps all totals and the highest quotes, and
 * drops nothing. Every host is read after each step, so that its cached quotes are used.
 */
function quoteHistory(seed: number): string[] {
  const [clock, chance] = [new Clock(), new Chance(seed)]
  const stores = hostsOf(clock, chance.pick([3, 7, 20]))
  const zeros = (): number[] => Array<number>(2 * stores.length).fill(0)
  const hosts = stores.map((store, index) => ({ store, index, totals: zeros(), quotes: zeros() }))
  type Host = typeof hosts[number]
  const higher = (a: number[], b: number[]): number[] => a.map((one, i) => Math.max(one, b[i] ?? 0))
  const valueOf = ({ totals, quotes }: Host): number =>
    totals.reduce((sum, total, i) => sum + (i % 2 === 0 ? 1 : -1) * (total - (quotes[i] ?? 0)), 0)
  const meet = (a: Host, b: Host): void => {
    const cut = link(a.store, b.store)
    clock.run(50)
    cut()
    clock.run(10)
    for (const field of ['totals', 'quotes'] as const) a[field] = b[field] = higher(a[field], b[field])
  }
  for (let step = 0; step < 30 * Math.min(stores.length, 7); step += 1) {
    const [host, other, dice, amount] = [chance.pick(hosts), chance.pick(hosts), chance.whole(0, 9), chance.pick([-3, 1, 2, 7])]
    if (dice < 4) {
      host.store.counter('n').increment(amount)
      host.totals = host.totals.map((total, i) => total + (i === 2 * host.index + Number(amount < 0) ? Math.abs(amount) : 0))
    } else if (dice < 6) {
      if (dice === 4) host.store.counter('n').reset()
      else host.store.delete({ kind: 'counter', name: 'n' })
      if (dice === 5 || valueOf(host) !== 0) host.quotes = host.totals
    } else if (host !== other) meet(host, other)
    const wrong = hosts.find((one) => one.store.counter('n').value !== valueOf(one))
    if (wrong !== undefined)
      return [`step ${step}: ${wrong.store.host} has ${wrong.store.counter('n').value}, not ${valueOf(wrong)}`]
  }
  const [first, ...others] = hosts as [Host, ...Host[]]
  for (const host of [...others, ...others]) meet(first, host)
  if (hosts.some((one) => one.store.counter('n').value !== valueOf(first))) return ['the values differ in the end']
  return new Set(stores.map(cellsAt)).size === 1 ? [] : ['the hosts keep different cells']
}

test('counts like hosts that drop no quote, in random histories', slow, (t) => {
  const seeds = seedsOf(100)
  t.deepEqual(faultsIn(seeds, quoteHistory), [], toldOf(seeds))
  t.end()
})
