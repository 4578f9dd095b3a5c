/**
 * Tests what a name reads as, and what listeners hear, before, at and after its expiry.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import {
  cellsOf,
  chain,
  changes,
  ends,
  goTo,
  graceMs,
  keptMs,
  lifeMs,
  mortal,
  newMs,
  phaseOf,
  skewMsMax,
  sorts
} from './expiring-stores.js'

test('moves a name through its phases to the millisecond, and then forgets it', (t) => {
  for (const { kind, write } of sorts) {
    const clock = new Clock()
    const stores = chain(clock, 'α', 'β')
    const end = clock.date() + lifeMs
    write(stores[0], { expire: end })
    const edges: [at: number, before: string, after: string, cells: number][] = [
      [end, 'live', 'absent', 1],
      [end + graceMs, 'absent', 'dying', 1],
      [end + keptMs, 'dying', 'resting', 1],
      [end + newMs, 'resting', 'unknown', 0]
    ]
    const seen = edges.map(([at]) => {
      goTo(clock, at - 1)
      const before = stores.map((store) => phaseOf(store))
      goTo(clock, at)
      return [before, stores.map((store) => phaseOf(store)), cellsOf(...stores)]
    })
    t.deepEqual(seen, edges.map(([, before, after, cells]) => [[before, before], [after, after], [cells, cells]]), kind)
  }
  t.end()
})

test('reads an expired name as never written: zero, undefined, empty, unlisted, without expiry', (t) => {
  const clock = new Clock()
  const [store] = chain(clock, 'α')
  const end = clock.date() + lifeMs
  for (const { write } of sorts) write(store, { expire: end })
  store.counter('other').increment()
  t.equal(store.names().length, 5)
  for (const at of [end, end + graceMs, end + keptMs, end + newMs]) {
    goTo(clock, at)
    t.deepEqual(sorts.map(({ read }) => read(store)), sorts.map(({ nothing }) => nothing), `${at - end} ms after`)
    t.deepEqual(sorts.map(({ expire }) => expire(store)), [null, null, null, null])
    const set = store.set('n')
    const reads = [set.size, set.has('α'), set.read(), store.register('n').read().value]
    t.deepEqual(reads, [0, false, { coherent: true, value: [] }, undefined])
    t.deepEqual(store.names(), [{ kind: 'counter', name: 'other' }])
  }
  t.end()
})

test('writes nothing and throws nothing when a write would not change an absent name', (t) => {
  const clock = new Clock()
  const [store] = chain(clock, 'α')
  for (const { write } of sorts) write(store, { expire: clock.date() + lifeMs })
  const told = changes(store)
  for (const wait of [lifeMs, graceMs, graceMs + skewMsMax]) {
    clock.run(wait)
    const [counter, set, register] = [store.counter('n'), store.set('n'), store.register('n')]
    t.deepEqual(
      [counter.increment(0).value, set.delete('α'), set.clear(), register.clear().value],
      [0, false, undefined, undefined]
    )
  }
  t.equal(told.count, 0)
  t.end()
})

test('reports an expiry once at each host that saw the name live, and again after each revival', (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  const told = [ends(a), ends(b)]
  const end = clock.date() + lifeMs
  for (const { write } of sorts) write(a, { expire: end })
  goTo(clock, end - 1)
  t.deepEqual(told, [[], []])
  goTo(clock, end)
  const all = sorts.map(({ kind }) => `${kind} n`).sort()
  t.deepEqual(told.map((one) => one.sort()), [all, all])
  goTo(clock, end + graceMs - 1)
  b.counter('n').extend(clock.date() + lifeMs)
  clock.run(lifeMs - 1)
  t.deepEqual(told.map(({ length }) => length), [4, 4])
  clock.run(1)
  t.deepEqual(told.map((one) => one.slice(4)), [['counter n'], ['counter n']])
  clock.run(2 * newMs)
  t.deepEqual(told.map(({ length }) => length), [5, 5])
  t.end()
})

test('reports only the last expiry of a name that was extended in time', (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  const told = [ends(a), ends(b)]
  a.counter('n').increment(1, { expire: clock.date() + lifeMs })
  for (let i = 0; i < 5; i += 1) {
    clock.run(lifeMs - 100)
    b.counter('n').extend(clock.date() + lifeMs)
  }
  t.deepEqual([told, a.counter('n').value], [[[], []], 1])
  clock.run(lifeMs)
  t.deepEqual(told, [['counter n'], ['counter n']])
  t.end()
})

test('reports no expiry at a host that learns of a name only after it expired', (t) => {
  const clock = new Clock()
  const [a] = chain(clock, 'α')
  const late = mortal(clock, 'γ')
  const told = ends(late)
  a.counter('n').increment(1, { expire: clock.date() + lifeMs })
  clock.run(lifeMs + 100)
  link(a, late)
  clock.run(2 * newMs)
  t.deepEqual([told, late.counter('n').value], [[], 0])
  t.end()
})

test('lets a listener of an expiry start the name anew at once', (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  let left = 3
  a.on('expire', ({ name }) => {
    if (left > 0) a.counter(name).increment(1, { expire: clock.date() + lifeMs })
    left -= 1
  })
  a.counter('n').increment(1, { expire: clock.date() + lifeMs })
  clock.run(3 * lifeMs + 1_000)
  t.deepEqual([a.counter('n').value, b.counter('n').value], [1, 1])
  clock.run(lifeMs)
  t.deepEqual([a.counter('n').value, b.counter('n').value, left], [0, 0, -1])
  t.end()
})

test('reports an expiry when the process wakes, however long it slept', (t) => {
  for (const sleptMs of [lifeMs, lifeMs + graceMs, lifeMs + keptMs, lifeMs + 2 * newMs]) {
    const clock = new Clock()
    let slept = 0
    const store = mortal(clock, 'α', { now: () => clock.date() + slept })
    const told = ends(store)
    store.counter('n').increment(1, { expire: clock.date() + lifeMs })
    slept = sleptMs
    clock.run(60_000)
    t.deepEqual([told, store.counter('n').value], [['counter n'], 0], `after ${sleptMs} ms`)
  }
  t.end()
})

test('reports an expiry during sleep before the change that creates the name again', (t) => {
  for (const sleptMs of [lifeMs + newMs, lifeMs + 2 * newMs]) {
    const clock = new Clock()
    let slept = 0
    const [a, b] = ['α', 'β'].map((host) => mortal(clock, host, { now: () => clock.date() + slept })) as [Store, Store]
    link(a, b)
    a.set('n').add('old', { expire: clock.date() + lifeMs })
    clock.run(500)
    const told = [a, b].map((store) => {
      const events: string[] = [...store.set('n').values()]
      store.on('expire', ({ name }) => events.push(`${name} ends`))
      store.on('change', ({ part }) => events.push(part))
      return events
    })
    slept = sleptMs
    a.set('n').add('new')
    clock.run(500)
    const all = ['old', 'n ends', '=new']
    t.deepEqual([told, a.set('n').values(), b.set('n').values()], [[all, all], ['new'], ['new']], `after ${sleptMs} ms`)
  }
  t.end()
})

test('counts both a listener’s write at the expiry and the change that creates the name again', (t) => {
  const clock = new Clock()
  let slept = 0
  const [a, b] = ['α', 'β'].map((host) => mortal(clock, host, { now: () => clock.date() + slept })) as [Store, Store]
  link(a, b)
  a.counter('n').increment(1, { expire: clock.date() + lifeMs })
  clock.run(500)
  for (const store of [a, b]) store.on('expire', () => store.counter('n').increment(10))
  slept = lifeMs + newMs
  a.counter('n').increment(1)
  clock.run(500)
  t.deepEqual([a, b].map((store) => store.counter('n').value), [21, 21])
  t.end()
})
