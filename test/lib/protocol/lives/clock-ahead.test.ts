/**
 * Tests clocks that were ahead for a while.
 *
 * Names that a host dropped too early come back, and its new counts replace no earlier ones.
 */
import test from 'tape'
import { createStore, link, type Store, type StoreOptions } from '../../../../index.js'
import { budget } from '../../../../addons/entries/kinds.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Clock } from '../../../support/clock.js'
import { join } from '../../../support/stores.js'
import { plant, replace } from '../../../sim/plant.js'

const hour = 3_600_000

/** A host whose clock can be set, with or without a journal, and a peer whose clock is right. */
class Pair {
  readonly clock = new Clock()
  readonly shelf = new Shelf(new Chance(1), { writeMs: 0.01 })
  readonly peer = createStore({ host: 'peer', time: this.clock, now: this.clock.date })
  readonly lives: string[] = []
  aheadMs = 0

  constructor(private readonly journaled: boolean) {}

  begin(options: Partial<StoreOptions> = {}): Store {
    this.shelf.crash()
    const store = createStore({
      host: 'web',
      time: this.clock,
      now: () => this.clock.date() + this.aheadMs,
      ...(this.journaled ? { journal: this.shelf.open(this.clock) } : {}),
      ...options
    })
    return store.on('life', ({ author }) => this.lives.push(author))
  }

  /** The values of a counter at the host and at its peer. */
  values(store: Store, name: string): (number | undefined)[] {
    return [store, this.peer].map((one) => one.counter(name).value)
  }
}

/** A host counts, is confirmed, and has a clock that is three hours ahead for a second: when it starts anew, or while it runs. */
function ahead(
  { restarts, journaled }: { restarts: 'before' | 'after' | 'both' | 'never'; journaled: boolean },
  hasStart: boolean
): (number | undefined)[] {
  const pair = new Pair(journaled)
  const { clock, peer } = pair
  const expire = clock.date() + hour
  let web = pair.begin()
  // A host that has expected its peer would keep its counts.
  const streams = [web.createStream({ onEnd() {} }), peer.createStream({ onEnd() {} })] as const
  join(...streams)
  let cut = (): void => streams.forEach(({ source }) => source(true, () => {}))
  // A counter that begins without an expiry has no start, so its author's next cell replaces the last one.
  const count = (amount: number): void => {
    web.counter('calls').increment(amount, hasStart ? { expire } : {})
    web.counter('calls').extend(expire)
  }
  count(100)
  peer.counter('calls', { expire }).increment(50)
  clock.run(3_000)
  cut()
  clock.run(1_000)
  pair.aheadMs = 3 * hour
  if (restarts === 'before' || restarts === 'both') web = pair.begin()
  // The clock is looked at once a minute at least.
  clock.run(70_000)
  pair.aheadMs = 0
  if (restarts === 'after' || restarts === 'both') web = pair.begin()
  count(1)
  cut = link(web, peer)
  clock.run(10_000)
  cut()
  return pair.values(web, 'calls')
}

test('keeps confirmed writes at the host and its peers after a clock was hours ahead', (t) => {
  for (const hasStart of [true, false]) {
    for (const restarts of ['before', 'after', 'both', 'never'] as const)
      t.deepEqual(ahead({ restarts, journaled: true }, hasStart), [151, 151], `with a journal, started anew: ${restarts}`)
    t.deepEqual(ahead({ restarts: 'never', journaled: false }, hasStart), [151, 151], 'without a journal')
  }
  const undo = plant([replace('whether names were dropped too early', () => () => false)])
  try {
    t.notDeepEqual(
      ahead({ restarts: 'both', journaled: true }, false),
      [151, 151],
      'detects a host that does not check its clock'
    )
  } finally {
    undo()
  }
  t.end()
})

test('keeps journal-only changes when the clock is hours ahead for a second after the start, and drops them if it stays ahead', (t) => {
  const pair = new Pair(true)
  const { clock } = pair
  const expire = clock.date() + hour
  pair.begin().counter('calls', { expire }).increment(100)
  clock.run(1_000)
  pair.aheadMs = 3 * hour
  const ahead = pair.begin()
  clock.run(1_000)
  t.deepEqual([ahead.counter('calls').value, ahead.statistics().cells], [0, 1], 'it reads as absent')
  pair.aheadMs = 0
  clock.run(1_000)
  t.equal(ahead.counter('calls').increment(1).value, 101)
  clock.run(1_000)
  pair.aheadMs = 3 * hour
  const later = pair.begin()
  clock.run(130_000)
  t.equal(later.statistics().cells, 0)
  t.equal(later.counter('calls').increment(1).value, 1, 'then it can be made anew')
  t.end()
})

test('keeps them also when a peer sends a change of the same name meanwhile', (t) => {
  const pair = new Pair(true)
  const { clock, peer } = pair
  const expire = clock.date() + hour
  pair.begin().counter('calls', { expire }).increment(100)
  peer.counter('calls', { expire }).increment(50)
  clock.run(1_000)
  pair.aheadMs = 3 * hour
  const web = pair.begin()
  link(web, peer)
  clock.run(1_000)
  pair.aheadMs = 0
  clock.run(70_000)
  link(web, peer)
  clock.run(5_000)
  t.deepEqual(pair.values(web, 'calls'), [150, 150])
  t.end()
})

test('receives changes again that were ignored as too late while the clock was hours ahead', (t) => {
  const pair = new Pair(false)
  const { clock, peer } = pair
  // Audits leave out names that end so soon.
  peer.counter('calls').increment(50, { expire: clock.date() + 600_000 })
  peer.counter('others').increment(1)
  pair.aheadMs = 3 * hour
  const web = pair.begin()
  link(web, peer)
  clock.run(1_000)
  t.deepEqual(pair.values(web, 'calls'), [0, 50])
  pair.aheadMs = 0
  web.counter('calls').increment(1)
  link(web, peer)
  clock.run(5_000)
  t.deepEqual(pair.values(web, 'calls'), [51, 51])
  t.end()
})

test('detects a clock that goes back without any write, and starts a new session with the peer', (t) => {
  const pair = new Pair(false)
  const { clock, peer } = pair
  const expire = clock.date() + hour
  const web = pair.begin()
  link(web, peer)
  web.counter('calls', { expire }).increment(100)
  clock.run(3_000)
  pair.aheadMs = 3 * hour
  clock.run(70_000)
  t.deepEqual(pair.values(web, 'calls')[1], 100)
  pair.aheadMs = 0
  clock.run(70_000)
  t.equal(pair.lives.length, 1, 'a new life began')
  link(web, peer)
  clock.run(5_000)
  t.deepEqual(pair.values(web, 'calls'), [100, 100])
  t.end()
})

test('counts a write once when it happens at the moment the clock goes back', (t) => {
  const pair = new Pair(false)
  const { clock, peer } = pair
  const expire = clock.date() + hour
  const web = pair.begin()
  web.counter('short').increment(1, { expire: clock.date() + 1_000 })
  web.counter('calls', { expire }).increment(100)
  clock.run(3_000)
  pair.aheadMs = 40 * 60_000
  clock.run(70_000)
  clock.run(70_000)
  pair.aheadMs = 0
  web.counter('calls', { expire }).increment(1)
  t.equal(pair.lives.length, 1)
  link(web, peer)
  clock.run(5_000)
  t.deepEqual(pair.values(web, 'calls'), [101, 101])
  t.end()
})

test('begins no new life when the clock goes back by less than skewMsMax, or past no expiry', (t) => {
  const pair = new Pair(true)
  const { clock } = pair
  const web = pair.begin()
  web.counter('short').increment(1, { expire: clock.date() + 1_000 })
  web.counter('calls').increment(1)
  clock.run(3 * hour)
  pair.aheadMs = -hour
  web.counter('calls').increment(1)
  clock.run(70_000)
  t.deepEqual([pair.lives, web.counter('calls').value], [[], 2])
  t.end()
})

for (const counts of [false, true]) {
  test(`begins ${counts ? 'a new life when a fast clock expired a name that the host wrote' : 'no new life when a fast clock expired only names of others'}`, (t) => {
    const pair = new Pair(true)
    const { clock, peer, lives } = pair
    const web = pair.begin({ kinds: [budget] })
    link(web, peer)
    web.use(budget, 'ann').grant(100)
    web.counter('past').increment(1, { expire: clock.date() + 1_000 })
    clock.run(2 * hour)
    const expire = clock.date() + hour
    peer.counter('calls', { expire }).increment(50)
    if (counts) web.counter('calls').increment()
    clock.run(3_000)
    pair.aheadMs = 3 * hour
    clock.run(200_000)
    t.equal(web.statistics().cells, 1, 'the name is dropped')
    pair.aheadMs = 0
    clock.run(70_000)
    t.equal(lives.length, counts ? 1 : 0)
    link(web, peer)
    clock.run(5_000)
    t.deepEqual(pair.values(web, 'calls'), counts ? [51, 51] : [50, 50])
    t.equal(web.use(budget, 'ann').available, 100, 'the host keeps its rights to budgets')
    web.counter('later').increment()
    clock.run(1_000)
    t.deepEqual(pair.values(web, 'later'), [1, 1])
    if (!counts) t.equal(web.explain('later')[0]?.cells[0]?.seq, 3, 'sequence numbers go on')
    t.end()
  })
}
