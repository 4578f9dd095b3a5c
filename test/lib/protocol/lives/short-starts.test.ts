/**
 * Tests expired names at a host that runs for less than the minute in which it distrusts its clock.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { budget } from '../../../../addons/entries/kinds.js'
import { plant, replace } from '../../../sim/plant.js'
import { storeAt } from '../../../support/stores.js'
import { Pair } from './pair.js'

const hour = 3_600_000

class Machine extends Pair {
  aheadMs = 0

  begin(): Store {
    return this.start({ kinds: [budget], now: () => this.clock.date() + this.aheadMs })
  }

  /** Starts the host, and closes it in the same turn. Then some time passes. */
  visit(pauseMs: number, work: (store: Store) => unknown = () => {}): void {
    const store = this.begin()
    work(store)
    void store.close()
    this.clock.run(pauseMs)
  }

  holds(text: string): boolean {
    return [...this.shelf.copy()].join().includes(text)
  }
}

function write(store: Store, amount: number): void {
  const options = { expire: store.now() + hour }
  store.counter('n').increment(amount, options)
  store.set('s').add(`element-${amount}`, options)
  store.set('s').add('both', options)
  store.register('r').write(`value-${amount}`, options)
}

const valuesOf = (store: Store): unknown[] => [store.counter('n').value, store.set('s').values().sort()]

test('begins new values under the same author at the first write after a night, and removes the old ones later', (t) => {
  const machine = new Machine()
  machine.visit(11 * hour, (store) => write(store, 100))
  machine.visit(120_000, (store) => {
    write(store, 1)
    t.deepEqual([...valuesOf(store), store.register('r').value], [1, ['both', 'element-1'], 'value-1'])
  })
  machine.visit(1_000, (store) => {
    store.counter('n').increment()
    t.deepEqual([store.counter('n').value, store.explain('n')[0]?.cells.length], [2, 1])
  })
  t.notOk(machine.holds('-100'))
  t.end()
})

test('removes the old values once the clock is trusted when the host keeps running', (t) => {
  const machine = new Machine()
  machine.visit(11 * hour, (store) => write(store, 100))
  write(machine.begin(), 1)
  machine.clock.run(61_000)
  t.notOk(machine.holds('-100'))
  t.end()
})

for (const restarts of [0, 1, 2]) {
  for (const meets of [false, true]) {
    const how = `${meets ? 'a peer gets the write' : 'the host is alone'}, with ${restarts} restarts`
    test(`loses nothing when a name is written at a start with a clock that is ahead, and ${how}`, (t) => {
      const machine = new Machine()
      const { clock, peer } = machine
      let host = machine.begin()
      write(host, 100)
      clock.run(1_000)
      machine.aheadMs = 11 * hour
      host = machine.begin()
      write(host, 1)
      const cut = meets ? link(host, peer) : null
      clock.run(20_000)
      cut?.()
      if (restarts === 2) host = machine.begin()
      clock.run(20_000)
      machine.aheadMs = 0
      if (restarts > 0) host = machine.begin()
      host.counter('n').increment(10)
      clock.run(1_000)
      host = machine.begin()
      link(host, peer)
      // A peer whose vector covers the element that was dropped too early gets it by an audit.
      clock.run(meets ? 20_000 : 5_000)
      const values = [111, ['both', 'element-1', 'element-100']]
      t.deepEqual([host, peer].map(valuesOf), [values, values])
      t.end()
    })
  }
}

test('keeps the journal bounded when each start writes new names that expire', (t) => {
  const machine = new Machine()
  const [soon, later] = [1, 2].map((round) => {
    for (let day = 0; day < 40; day += 1)
      machine.visit(24 * hour, (store) => store.counter(`calls/${round}/${day}`).increment(1, { expire: store.now() + hour }))
    return machine.shelf.copy().size
  })
  t.ok(soon === later && (later ?? Infinity) < 12, `${soon} and ${later} entries`)
  t.end()
})

test('reports the expiry of a name that is dropped at the start', (t) => {
  const machine = new Machine()
  machine.visit(11 * hour, (store) => store.counter('n').increment(1, { expire: store.now() + hour }))
  machine.visit(hour)
  const [store, expired] = [machine.begin(), [] as string[]]
  store.on('expire', ({ name }) => expired.push(name))
  t.equal(store.statistics().cells, 0)
  machine.clock.run(100)
  t.deepEqual(expired, ['n'])
  t.end()
})

test('drops nothing when the clock is ahead at two starts, and right at a start between them', (t) => {
  const machine = new Machine()
  machine.visit(1_000, (store) => write(store, 100))
  for (const aheadMs of [11 * hour, 0, 11 * hour]) {
    machine.aheadMs = aheadMs
    machine.visit(120_000)
  }
  machine.aheadMs = 0
  t.deepEqual(valuesOf(machine.begin()), [100, ['both', 'element-100']])
  t.end()
})

test('finds the planted bug: a write destroys the old value although the clock is not trusted', (t) => {
  const countAfterSetback = (): number => {
    const machine = new Machine()
    for (const [aheadMs, amount] of [[0, 100], [11 * hour, 1]] as const) {
      machine.aheadMs = aheadMs
      machine.visit(1_000, (store) => {
        // A counter that begins without an expiry has no start that would tell its uses apart.
        store.counter('n').increment(amount)
        store.counter('n').extend(store.now() + hour)
      })
    }
    machine.aheadMs = 0
    return machine.begin().counter('n').value
  }
  t.equal(countAfterSetback(), 101)
  t.teardown(plant([replace('which dropped changes are set aside', () => () => {})]))
  t.equal(countAfterSetback(), 1)
  t.end()
})

test('keeps a deletion when the deleted counter is written at a start with a clock that is ahead', (t) => {
  const machine = new Machine()
  machine.visit(1_000, (store) => {
    write(store, 100)
    store.delete({ kind: 'counter', name: 'n' })
    write(store, 10)
  })
  machine.aheadMs = 11 * hour
  machine.visit(1_000, (store) => t.equal(store.counter('n').increment(1, { expire: store.now() + hour }).value, 1))
  machine.aheadMs = 0
  t.equal(machine.begin().counter('n').value, 11)
  t.end()
})

test('keeps both deletions when a counter is deleted again at a start with a clock that is ahead', (t) => {
  const machine = new Machine()
  for (const [aheadMs, deleted, kept] of [[0, 1_000, 100], [11 * hour, 10, 1]] as const) {
    machine.aheadMs = aheadMs
    machine.visit(1_000, (store) => {
      write(store, deleted)
      store.delete({ kind: 'counter', name: 'n' })
      write(store, kept)
    })
  }
  machine.aheadMs = 0
  t.equal(machine.begin().counter('n').value, 101)
  t.end()
})

test('keeps the old elements when others come and go at a start with a clock that is ahead', (t) => {
  for (const count of [1, 100]) {
    const machine = new Machine()
    machine.visit(1_000, (store) => store.set('s').add('old', { expire: store.now() + hour }))
    machine.aheadMs = 11 * hour
    machine.visit(1_000, (store) => {
      const set = store.set('s', { expire: store.now() + hour })
      for (let i = 0; i < count; i += 1) set.add(`${i}`)
      for (let i = 0; i < count; i += 1) set.delete(`${i}`)
    })
    machine.aheadMs = 0
    t.deepEqual(machine.begin().set('s').values(), ['old'], `${count} elements`)
  }
  t.end()
})

test('spends no more than was granted when a shared budget gets a grant at a start with a clock that is ahead', (t) => {
  const machine = new Machine()
  const { clock } = machine
  const [host, peer] = [machine.begin(), storeAt(clock, 'spender', { kinds: [budget] })]
  const grant = (store: Store, amount: number): unknown => store.use(budget, 'b').grant(amount, { expire: store.now() + hour })
  const cut = link(host, peer)
  grant(host, 10)
  clock.run(500)
  peer.use(budget, 'b').spend(6)
  clock.run(500)
  cut()
  machine.aheadMs = 11 * hour
  machine.visit(1_000, (store) => grant(store, 1))
  machine.aheadMs = 0
  const [mine, theirs] = [machine.begin().use(budget, 'b'), peer.use(budget, 'b').value.available]
  t.ok(theirs >= 6 && mine.value.available + theirs <= 11, `${mine.value.available} and ${theirs} are available`)
  mine.reclaim()
  t.equal(mine.value.available + theirs, 11)
  t.end()
})
