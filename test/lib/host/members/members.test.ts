/**
 * Tests what a store with `expect: 'all'` knows of a member that it hears only through a relay.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'

/** Links three stores in a line: a, b, c. `cut` ends the link between b and c. */
function line() {
  const clock = new Clock()
  const [a, b, c] = ['a', 'b', 'c'].map((host) => storeAt(clock, host, { expect: 'all' })) as [Store, Store, Store]
  link(a, b)
  const cut = link(b, c)
  const doubtsAfter = (ms: number): string[] => {
    clock.run(ms)
    return a.doubts().map(({ host, why }) => `${host} ${why}`)
  }
  clock.run(1_000)
  return { a, b, c, cut, doubtsAfter }
}

test('misses no member when it is idle behind a relay', (t) => {
  const { doubtsAfter } = line()
  t.deepEqual(Array.from({ length: 60 }, () => doubtsAfter(1_000)).flat(), [])
  t.end()
})

test('misses a member within a second when the relay loses it, and no longer when it is back', (t) => {
  const { b, c, cut, doubtsAfter } = line()
  cut()
  t.deepEqual(doubtsAfter(1_000), ['c missing'])
  link(b, c)
  t.deepEqual(doubtsAfter(1_000), [])
  t.end()
})

test('never misses a member when it loses one of its two links', (t) => {
  const { a, c, doubtsAfter } = line()
  const cut = link(a, c)
  t.deepEqual(doubtsAfter(1_000), [])
  cut()
  doubtsAfter(100)
  t.deepEqual(Array.from({ length: 20 }, () => doubtsAfter(100)).flat(), [])
  t.end()
})

test('does not miss a member when it has left', (t) => {
  const { c, doubtsAfter } = line()
  void c.close({ leave: true })
  t.deepEqual([doubtsAfter(1_000), doubtsAfter(60_000)], [[], []])
  t.end()
})
