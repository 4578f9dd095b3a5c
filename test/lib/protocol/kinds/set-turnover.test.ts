/**
 * Tests sets with a high turnover: removed elements free their space, and hosts agree throughout.
 */
import test from 'tape'
import { bigint, link, type Store } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { storeAt, storesAt } from '../../../support/stores.js'
import { slow } from '../../../support/slow.js'

const elementsMax = 400

/** Two hosts in sync, with a small limit for sets. */
function pair(clock: Clock): [Store, Store] {
  const [a, b] = ['a', 'b'].map((host) => storeAt(clock, host, { limits: { elementsMax } })) as [Store, Store]
  link(a, b)
  clock.run(500)
  return [a, b]
}

test('adds and removes any number of elements when few are present at a time', slow, (t) => {
  for (const lasting of [[], ['stays', 'stays too']]) {
    const clock = new Clock()
    const [a, b] = pair(clock)
    const [here, there] = [a.set('alive'), b.set('alive')]
    lasting.forEach((element, i) => (i === 0 ? here : there).add(element))
    clock.run(500)
    for (let i = 0; i < 10 * elementsMax; i += 1) {
      ;(i % 3 === 0 ? there : here).add(`id ${i}`)
      clock.run(100)
      if (i >= 10) (i % 2 === 0 ? there : here).delete(`id ${i - 10}`)
    }
    clock.run(1_000)
    t.equal(here.size, 10 + lasting.length)
    t.deepEqual(here.values().sort(), there.values().sort())
    t.ok(lasting.every((element) => here.has(element)), 'what was added long ago is still in')
    t.ok(a.statistics().cells < elementsMax, `${a.statistics().cells} cells are left`)
  }
  t.end()
})

test('never fills a store with many sets that each keep one element', (t) => {
  const store = storeAt(new Clock(), 'a', { limits: { cellsMax: 2_000 } })
  const sets = Array.from({ length: 20 }, (_, i) => store.set(`room ${i}`))
  for (const set of sets) set.add('stays')
  t.doesNotThrow(() => {
    for (let i = 0; i < 400; i += 1) {
      for (const set of sets) {
        set.add(`passes ${i}`)
        set.delete(`passes ${i}`)
      }
    }
  })
  t.deepEqual(sets.map((set) => set.values()), sets.map(() => ['stays']))
  t.end()
})

test('restores no removed and forgotten element, and loses no add, when a host returns', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  const cut = link(a, b)
  const [here, there] = [a.set('alive'), b.set('alive')]
  for (let i = 0; i < 100; i += 1) here.add(`old ${i}`)
  clock.run(500)
  cut()
  there.add('meanwhile')
  there.add('old 0')
  for (let i = 0; i < 99; i += 1) here.delete(`old ${i}`)
  here.add('newer')
  here.delete('old 99')
  for (let i = 0; i < 200; i += 1) {
    here.add(`new ${i}`)
    here.delete(`new ${i}`)
  }
  t.ok(a.statistics().cells < 250, `${a.statistics().cells} cells are left of 301`)
  link(a, b)
  clock.run(1_000)
  t.deepEqual(here.values().sort(), ['meanwhile', 'newer', 'old 0'])
  t.deepEqual(there.values().sort(), here.values().sort())
  t.end()
})

test('lists names, and the kinds of one name, in the same order at all hosts', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  const writes: ((store: Store) => unknown)[] = [
    (store) => store.set('x').add('one'),
    (store) => store.counter('x', bigint).increment(),
    (store) => store.register('x').write(1),
    (store) => store.counter('x').increment(),
    (store) => store.counter('w').increment()
  ]
  for (const write of writes) write(a)
  for (const write of writes.reverse()) write(b)
  const names = [['counter', 'w'], ['counter', 'x'], ['counter:bigint', 'x'], ['register', 'x'], ['set', 'x']]
  for (const store of [a, b]) t.deepEqual(store.names().map(({ kind, name }) => [kind, name]), names)
  t.end()
})

test('compacts a large set, and never fills it, when the caller does not pause', slow, (t) => {
  for (const [staying, passing] of [[1, 9_000], [7_000, 1_000], [11_900, 10]] as const) {
    const clock = new Clock()
    const [a, b] = ['a', 'b'].map((host) => storeAt(clock, host, { limits: { elementsMax: 24_000 } })) as [Store, Store]
    const set = a.set('online')
    const stay = Array.from({ length: staying }, (_, i) => `stays ${i}`)
    for (const element of stay) set.add(element)
    for (let i = 0; i < 20_000; i += 1) {
      set.add(`passes ${i}`)
      set.delete(`passes ${i - passing}`)
    }
    const expected = [...stay, ...Array.from({ length: passing }, (_, i) => `passes ${19_999 - i}`)].sort().join()
    link(a, b)
    clock.run(1_000)
    t.ok([set, b.set('online')].every((one) => one.values().sort().join() === expected), `${staying} elements have stayed`)
  }
  t.end()
})
