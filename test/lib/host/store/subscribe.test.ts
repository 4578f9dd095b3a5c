/**
 * Tests `subscribe` of handles, as React's `useSyncExternalStore` uses it, and `store.now()`.
 */
import test from 'tape'
import { bigint } from '../../../../index.js'
import { budget, distinct, expiringRegister, slidingWindow } from '../../../../addons/entries/kinds.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'

type Watched = { readonly value: unknown; subscribe: (listener: () => void) => () => void }

/** The values that a subscriber reads, one for each call. */
function seenBy(handle: Watched): unknown[] {
  const seen: unknown[] = []
  const { subscribe } = handle
  subscribe(() => seen.push(handle.value))
  return seen
}

test('calls a subscriber once, before a local write returns, for every kind', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { kinds: [budget, distinct, slidingWindow] })
  const seen = [
    store.counter('x'),
    store.counter('x', bigint),
    store.register('x'),
    store.set('x'),
    store.use(budget, 'x'),
    store.use(distinct, 'x'),
    store.use(slidingWindow, 'x')
  ].map(seenBy)
  store.counter('x').increment(2)
  store.counter('x', bigint).increment(3n)
  store.register('x').write({ a: 1 })
  store.set('x').add('ann')
  store.use(budget, 'x').grant(5)
  store.use(distinct, 'x').add('ann')
  store.use(slidingWindow, 'x').add(4)
  const expected = [[2], [3n], [{ a: 1 }], [['ann']], [{ available: 5, left: 5 }], [1], [4]]
  t.deepEqual(seen, expected)
  clock.run(10)
  t.deepEqual(seen, expected, 'and not again after the turn')
  t.end()
})

test('calls the subscriber of a window when counts leave it', (t) => {
  const clock = new Clock()
  const window = storeAt(clock, 'a', { kinds: [slidingWindow] }).use(slidingWindow, 'x', { spanMs: 6_000 })
  window.add(1)
  const seen = seenBy(window)
  clock.run(3_000)
  window.add(2)
  clock.run(3_100)
  t.deepEqual(seen, [3, 2])
  clock.run(3_000)
  t.deepEqual(seen, [3, 2, 0])
  t.end()
})

test('returns the same value until it changes when subscribe was used, and copies otherwise', (t) => {
  const store = storeAt(new Clock(), 'a', { kinds: [budget] })
  const write = (n: number): void => {
    store.register('x').write({ n })
    store.set('x').add(String(n))
    store.use(budget, 'x').grant(n)
  }
  for (const handle of [store.register('x'), store.set('x'), store.use(budget, 'x')]) {
    write(1)
    t.notEqual(handle.value, handle.value)
    t.equal(handle.subscribe, handle.subscribe)
    const before = handle.value
    t.equal(handle.value, before)
    write(2 + store.set('x').size)
    t.notDeepEqual(handle.value, before)
    t.equal(handle.value, handle.value)
  }
  t.end()
})

test('ends only its own subscription when a listener was added twice', (t) => {
  const counter = storeAt(new Clock(), 'a').counter('x')
  let calls = 0
  const listener = (): void => {
    calls += 1
  }
  const [one, other] = [counter.subscribe(listener), counter.subscribe(listener)]
  one()
  one()
  counter.increment()
  other()
  counter.increment()
  t.equal(calls, 1)
  t.end()
})

test('keeps the write and the order of events when a subscriber throws or writes', (t) => {
  const store = storeAt(new Clock(), 'a')
  const [errors, seqs]: [unknown[], number[]] = [[], []]
  store.on('error', (error) => errors.push(error)).on('change', ({ seq }) => seqs.push(seq))
  const counter = store.counter('x')
  counter.subscribe(() => {
    if (counter.value > 1) throw new Error('no')
    counter.increment()
  })
  counter.increment()
  t.deepEqual([counter.value, errors.length, seqs], [2, 1, [1, 2]])
  for (const wrong of [undefined, 1]) t.equal(thrown(() => counter.subscribe(wrong as never)), 'ERR_OPTION')
  t.end()
})

test('tells the time of the option now', (t) => {
  t.equal(storeAt(new Clock(), 'a', { now: () => 1_234_567 }).now(), 1_234_567)
  t.end()
})

test('calls the subscribers of values that end with time within a minute after a sleep, and not before', (t) => {
  const [clock, dayMs] = [new Clock(), 86_400_000]
  let sleptMs = 0
  const store = storeAt(clock, 'laptop', { kinds: [expiringRegister, slidingWindow], now: () => clock.date() + sleptMs })
  const calls = store.use(slidingWindow, 'calls', { spanMs: dayMs })
  const status = store.use(expiringRegister, 'status', { ttlMs: dayMs })
  const visits = store.counter('visits', { expire: store.now() + dayMs })
  calls.add(100)
  status.write('here')
  visits.increment()
  const seen = [calls, status, visits].map(seenBy)
  clock.run(600_000)
  t.deepEqual(seen, [[], [], []])
  // During a sleep, the system clock runs, and timers stand still.
  sleptMs = 2 * dayMs
  clock.run(60_000)
  t.deepEqual(seen, [[0], [undefined], [0]])
  t.end()
})
