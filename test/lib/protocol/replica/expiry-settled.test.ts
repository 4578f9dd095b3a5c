/**
 * Tests that expired names block neither `settled` nor coherence.
 */
import test from 'tape'
import { link } from '../../../../index.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { codeOf } from '../../../support/stores.js'
import { cellsOf, goTo, graceMs, keptMs, lifeMs, mortal, sorts } from './expiring-stores.js'

/** What a promise came to, if it did. */
function outcome(promise: Promise<unknown>): { is: unknown } {
  const told: { is: unknown } = { is: 'pending' }
  promise.then((value) => {
    told.is = value
  }, (error: unknown) => {
    told.is = codeOf(error)
  })
  return told
}

test('settles a write that has expired meanwhile together with the others', async (t) => {
  const clock = new Clock()
  const [a, b] = [mortal(clock, 'α', { expect: ['β'] }), mortal(clock, 'β')]
  a.counter('stays').increment()
  a.counter('n').increment(1, { expire: clock.date() + lifeMs })
  const told = outcome(a.settled())
  clock.run(lifeMs + keptMs)
  await runPromises()
  t.equal(told.is, 'pending')
  link(a, b)
  clock.run(graceMs)
  await runPromises()
  t.deepEqual([told.is, cellsOf(a, b)], [['β'], [1, 1]])
  t.end()
})

test('lets the first synced host confirm when all writes have expired', async (t) => {
  const clock = new Clock()
  const [a, b] = [mortal(clock, 'α', { expect: ['β'] }), mortal(clock, 'β')]
  a.counter('n').increment(1, { expire: clock.date() + lifeMs })
  const early = outcome(a.settled())
  clock.run(lifeMs + keptMs)
  const late = outcome(a.settled())
  await runPromises()
  t.deepEqual([early.is, late.is], ['pending', 'pending'], 'nobody is there')
  link(a, b)
  clock.run(60_000)
  await runPromises()
  t.deepEqual([early.is, late.is, b.names(), cellsOf(a, b), a.coherent], [['β'], ['β'], [], [0, 0], true])
  t.end()
})

test('settles a write that a peer refuses when its name expires', async (t) => {
  const clock = new Clock()
  const [full, other] = [mortal(clock, 'full', {}, { cellsMax: 1 }), mortal(clock, 'other')]
  full.counter('stays').increment()
  link(full, other)
  clock.run(500)
  other.counter('n').increment(1, { expire: clock.date() + lifeMs })
  const told = outcome(other.settled())
  clock.run(lifeMs + keptMs - 1)
  await runPromises()
  t.equal(told.is, 'pending')
  clock.run(10_000)
  await runPromises()
  t.deepEqual(told.is, ['full'])
  t.end()
})

test('ends the doubt about a refused change once its name is over', (t) => {
  const clock = new Clock()
  const [full, other] = [mortal(clock, 'full', {}, { cellsMax: 1 }), mortal(clock, 'other')]
  full.counter('stays').increment()
  link(full, other)
  clock.run(500)
  const end = clock.date() + lifeMs
  for (const { write } of sorts) write(other, { expire: end })
  clock.run(500)
  const doubts = (): string[][] => [full, other].map((store) => store.doubts().map(({ why }) => why))
  goTo(clock, end + keptMs - 1)
  t.deepEqual([doubts(), cellsOf(full, other)], [[['refused'], ['refused']], [1, 5]])
  clock.run(10_001)
  t.deepEqual([doubts(), cellsOf(full, other), full.coherent, other.coherent], [[[], []], [1, 1], true, true])
  t.end()
})
