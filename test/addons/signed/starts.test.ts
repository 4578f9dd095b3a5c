/**
 * Tests that a signed store, whose cells expire one by one, has no uses of a name.
 */
import test from 'tape'
import { Clock } from '../../support/clock.js'
import { ann, bob, give, hostOf, refusalsOf, seal } from './hosts.js'

test('writes no start, and refuses a count or an element that has one', (t) => {
  const clock = new Clock()
  const host = hostOf(clock, ann)
  const [refusals, start, expire, author] = [refusalsOf(host), clock.date(), clock.date() + 60_000, `${bob.id}/a~1`]
  host.counter('n').increment(1, { expire })
  give(clock, host, [
    seal(bob, author, 'counter', [{ seq: 1, name: 'n', expire, body: 10 }]),
    seal(bob, author, 'counter', [{ seq: 2, name: 'n', part: `@${start}.2`, expire, body: 100 }]),
    seal(bob, author, 'set', [{ seq: 3, name: 's', part: `@${start}.3=x`, expire, body: [3, {}] }])
  ])
  t.deepEqual([host.counter('n').value, host.set('s').size, refusals], [11, 0, { body: 2 }])
  t.deepEqual(host.explain('n')[0]?.cells.map(({ part }) => part), ['', ''])
  t.end()
})
