/**
 * Tests sliding expiries at a host that is down, is cut off, or has a wrong clock.
 */
import test from 'tape'
import type { Store } from '../../../../index.js'
import { distinct } from '../../../../addons/entries/kinds.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer, join, storeAt } from '../../../support/stores.js'
import { codeOf, thrown } from '../../../support/thrown.js'

const [second, minute, hour] = [1_000, 60_000, 3_600_000]
const limits = { pingMs: minute, timeoutMs: 5 * minute }

/** A hub, and an edge with a journal that expects it. They are connected. */
class Pair {
  readonly clock = new Clock()
  readonly hub = storeAt(this.clock, 'hub', { limits, journal: new Shelf(new Chance(2)).open(this.clock) })
  edge!: Store
  lives = 0
  cut = (): void => {}
  readonly #shelf = new Shelf(new Chance(1))

  constructor() {
    this.start()
    this.connect()
  }

  start(): void {
    const journal = this.#shelf.open(this.clock)
    this.edge = storeAt(this.clock, 'edge', { limits, expect: ['hub'], journal }).on('life', () => (this.lives += 1))
  }

  stop(): void {
    this.cut()
    void this.edge.on('undelivered', () => {}).close()
    this.clock.run(5 * second)
  }

  connect(): void {
    const streams = [this.edge.createStream({ onEnd() {} }), this.hub.createStream({ onEnd() {} })] as const
    join(...streams)
    this.cut = () => streams.forEach(({ source }) => source(true, () => {}))
    this.clock.run(second)
  }

  /** Counts with an hour to live, and lets `ms` pass. Returns the value that the writer has read. */
  count(store: Store, n: number, ms = second, name = 'calls'): number {
    const { value } = store.counter(name).increment(n, { expire: store.core.clock() + hour })
    this.clock.run(ms)
    return value
  }

  get values(): number[] {
    return [this.hub, this.edge].map((store) => store.counter('calls').value)
  }
}

test('has all counts after two hours of downtime, when another host has kept the counter alive', (t) => {
  const pair = new Pair()
  pair.count(pair.edge, 100)
  pair.stop()
  for (let i = 0; i < 4; i += 1) pair.count(pair.hub, 1, 30 * minute)
  pair.start()
  pair.connect()
  t.deepEqual(pair.edge.counter('calls').read(), { coherent: true, value: 104 })
  pair.count(pair.edge, 1)
  t.deepEqual(pair.values, [105, 105])
  t.end()
})

test('sends only the new elements after a break in which a sliding set has expired nowhere', (t) => {
  const pair = new Pair()
  const add = (element: string): boolean => pair.hub.set('seen').add(element, { expire: pair.clock.date() + hour })
  for (let i = 0; i < 100; i += 1) {
    add(`${i}`)
    pair.clock.run(2 * minute)
  }
  for (const element of ['during the first break', 'during the second']) {
    pair.cut()
    add(element)
    pair.clock.run(20 * minute)
    pair.connect()
    t.deepEqual([pair.hub, pair.edge].map((store) => store.peers()[0]?.changesOut), [1, 0])
    pair.clock.run(2 * minute)
  }
  t.equal(pair.edge.set('seen').size, 102)
  t.end()
})

test("gets an old element that has come back to the hub during a break, although the host's vector covers it", (t) => {
  const pair = new Pair()
  const [start, expire] = [pair.clock.date() - 2 * hour, pair.clock.date() + 30 * minute]
  const send = (seq: number, said: number): void => {
    const change = { s: [1, 'z~1'], k: 'set', q: [seq], n: ['seen'], p: [`@${start}.${seq}=${seq}`], c: [[seq, {}]], e: [said] }
    const peer = new FakePeer(pair.hub.createStream({ onEnd() {} })).hello('z').say({ a: {}, u: 0 }).say(change)
    peer.say({ a: { 1: 2 }, u: 1, y: true })
    pair.clock.run(second)
    peer.stop()
  }
  send(2, expire)
  pair.clock.run(3 * minute)
  pair.cut()
  send(1, start + hour)
  pair.clock.run(20 * minute)
  pair.connect()
  t.deepEqual(pair.edge.set('seen').values(), ['2', '1'])
  t.end()
})

test('leaves expired counts out of the next period when their writer returns', (t) => {
  const pair = new Pair()
  pair.count(pair.edge, 100)
  pair.stop()
  pair.clock.run(3 * hour)
  pair.count(pair.hub, 1)
  pair.start()
  pair.connect()
  t.deepEqual(pair.values, [1, 1])
  t.end()
})

test('keeps its earlier counts when it counts offline in a counter that it takes for expired', (t) => {
  for (const offlineMinutes of [65, 85, 91.5, 180]) {
    const pair = new Pair()
    pair.count(pair.edge, 100)
    pair.cut()
    for (let i = 0; i < 10; i += 1) pair.count(pair.hub, 1, offlineMinutes * minute / 10)
    pair.count(pair.edge, 1_000)
    pair.connect()
    t.deepEqual(pair.values, [1_110, 1_110], `after ${offlineMinutes} minutes`)
  }
  t.end()
})

test('keeps an offline count when the hub has started the counter again meanwhile', (t) => {
  const pair = new Pair()
  pair.count(pair.edge, 1, 40 * minute)
  pair.count(pair.edge, 1, 25 * minute, 'other')
  pair.cut()
  pair.count(pair.hub, 10, 30 * minute)
  pair.count(pair.edge, 100, 20 * minute)
  pair.count(pair.hub, 10, 20 * minute)
  pair.count(pair.edge, 1, second, 'other')
  pair.connect()
  t.deepEqual([pair.values, pair.lives], [[120, 120], 0])
  t.end()
})

test('keeps its earlier elements when it starts a set twice from empty while it is cut off', (t) => {
  const pair = new Pair()
  const add = (store: Store, element: string, minutes: number): void => {
    store.set('tags').add(element, { expire: pair.clock.date() + hour })
    pair.clock.run(minutes * minute)
  }
  add(pair.edge, 'earlier', 1)
  pair.cut()
  for (const store of [pair.hub, pair.hub, pair.edge, pair.hub, pair.hub, pair.edge])
    add(store, store.host, store === pair.hub ? 35 : 0)
  pair.connect()
  for (const store of [pair.hub, pair.edge]) t.deepEqual(store.set('tags').values().sort(), ['earlier', 'edge', 'hub'])
  t.end()
})

test("keeps the hub's new counts when a returning host brings back the hub's deletion of its old ones", (t) => {
  const pair = new Pair()
  pair.count(pair.hub, 1)
  pair.hub.delete({ kind: 'counter', name: 'calls' })
  pair.clock.run(second)
  pair.cut()
  pair.clock.run(55 * minute)
  pair.count(pair.edge, 10, 45 * minute)
  t.equal(pair.count(pair.hub, 100), 100)
  pair.connect()
  t.deepEqual(pair.values, [110, 110])
  t.end()
})

test('starts a counter from empty only once it has expired at the hub too, when its own clock is ahead', (t) => {
  for (const [aheadMinutes, waitMinutes, expected] of [[70, 0, 101], [20, 50, 101], [20, 65, 1]] as const) {
    const pair = new Pair()
    pair.stop()
    pair.edge = storeAt(pair.clock, 'fast', { limits, expect: ['hub'], now: () => pair.clock.date() + aheadMinutes * minute })
    pair.count(pair.hub, 100)
    pair.connect()
    pair.clock.run(waitMinutes * minute)
    pair.count(pair.edge, 1)
    t.deepEqual(pair.values, [expected, expected], `${aheadMinutes} minutes ahead, ${waitMinutes} minutes later`)
  }
  t.end()
})

test('starts a counter from empty again as soon as its fast clock is corrected', (t) => {
  const pair = new Pair()
  let aheadMs = 20 * minute
  pair.stop()
  pair.edge = storeAt(pair.clock, 'fast', { limits, expect: ['hub'], now: () => pair.clock.date() + aheadMs })
  pair.count(pair.hub, 100)
  pair.connect()
  aheadMs = 0
  pair.clock.run(65 * minute)
  t.equal(pair.count(pair.edge, 1), 1)
  t.end()
})

test("starts a counter from empty when the hub's time of day has waited minutes for its disk", (t) => {
  const clock = new Clock()
  const journal = new Shelf(new Chance(2)).open(clock)
  const { write } = journal
  const [hub, edge] = [storeAt(clock, 'hub', { journal }), storeAt(clock, 'edge', { expect: ['hub'] })]
  join(edge.createStream(), hub.createStream())
  edge.counter('calls').increment(100, { expire: clock.date() + 3 * minute })
  clock.run(minute)

  journal.write = (...batch) => void clock.after(3 * minute, () => write(...batch))
  for (let i = 0; i < 4; i += 1) {
    edge.counter('other').increment()
    clock.run(50 * second)
  }
  t.equal(edge.counter('calls').increment(1, { expire: clock.date() + hour }).value, 1)
  t.end()
})

test("starts a counter from empty when only a visitor's clock is behind", (t) => {
  const pair = new Pair()
  pair.stop()
  pair.edge = storeAt(pair.clock, 'slow', { limits, now: () => pair.clock.date() - 20 * minute })
  pair.count(pair.hub, 100)
  pair.connect()
  pair.clock.run(65 * minute)
  t.equal(pair.count(pair.hub, 1), 1)
  t.end()
})

test('reports an unsent count as lost after its expiry, when the hub may have kept the counter alive', async (t) => {
  const pair = new Pair()
  pair.stop()
  pair.edge = storeAt(pair.clock, 'job', { limits, expect: ['hub'] })
  pair.connect()
  pair.count(pair.edge, 1)
  pair.cut()
  pair.count(pair.edge, 1, 3 * hour)
  const closing = pair.edge.close().then(() => null, codeOf)
  pair.clock.run(2 * minute)
  t.equal(await closing, 'ERR_UNSENT')
})

test('refuses to add to an expired distinct count, which only extend brings back', (t) => {
  const clock = new Clock()
  const visitors = storeAt(clock, 'hub', { kinds: [distinct] }).use(distinct, 'visitors')
  visitors.add('ann', { expire: clock.date() + minute })
  clock.run(5 * minute)
  t.equal(thrown(() => visitors.add('bob', { expire: clock.date() + hour })), 'ERR_EXPIRED')
  t.equal(visitors.value, 0)
  visitors.extend(clock.date() + hour)
  t.equal(visitors.value, 1)
  t.end()
})

test('still frees expired values after a clock has jumped ahead and back while a host without a journal was cut off', (t) => {
  const pair = new Pair()
  let aheadMs = 0
  pair.stop()
  pair.edge = storeAt(pair.clock, 'job', { limits, expect: ['hub'], now: () => pair.clock.date() + aheadMs })
  pair.connect()
  pair.count(pair.edge, 1)
  pair.cut()
  aheadMs = 1_000 * hour
  pair.clock.run(2 * minute)
  aheadMs = 0
  pair.connect()
  pair.count(pair.edge, 1, 3 * hour, 'later')
  t.equal(pair.edge.statistics().cells, 0)
  t.end()
})
