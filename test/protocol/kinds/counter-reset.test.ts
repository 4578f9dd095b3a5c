/**
 * Tests `reset()` and `exists` of counters.
 */
import test from 'tape'
import { bigint, link } from '../../../index.js'
import { Clock } from '../../support/clock.js'
import { storeAt, storesAt } from '../../support/stores.js'
import { thrown } from '../../support/thrown.js'

test('keeps what another host counts while a counter is reset', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  link(a, b)
  b.counter('x').increment(5)
  clock.run(100)
  b.counter('x').increment(2)
  t.equal(a.counter('x').reset().value, 0)
  clock.run(100)
  t.deepEqual([a.counter('x').value, b.counter('x').value], [2, 2])
  for (const store of [a, b]) store.counter('x').reset()
  clock.run(100)
  t.equal(a.counter('x').value, -2, 'two resets at once both subtract')
  t.equal(a.counter('x').reset().value, 0)
  a.counter('x', bigint).increment(2n ** 70n)
  t.equal(a.counter('x', bigint).reset().value, 0n)
  t.end()
})

test('tells a counter that is 0 from one that was never written or has expired', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  const counter = store.counter('x', { expire: store.now() + 60_000 })
  counter.reset()
  t.equal(counter.exists, false)
  counter.increment()
  t.deepEqual([counter.reset().value, counter.exists], [0, true])
  counter.increment()
  clock.run(60_000)
  t.deepEqual([store.counter('x', { expire: 'never' }).reset().value, counter.exists], [0, false], 'a reset revives nothing')
  await store.close()
  t.equal(thrown(() => counter.reset()), 'ERR_CLOSED')
})
