/**
 * Tests what the markers of a deletion hide of counters and registers, when hosts act apart.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { storesAt } from '../../../support/stores.js'

const [votes, motd] = [{ kind: 'counter', name: 'votes' }, { kind: 'register', name: 'motd' }] as const

/** Two hosts. `meet` lets them exchange all changes, and reads both. */
function apart() {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  const meet = (read: (store: Store) => unknown = () => null): unknown[] => {
    const unlink = link(a, b)
    clock.run(100)
    unlink()
    clock.run(100)
    return [read(a), read(b)]
  }
  return { a, b, meet }
}

const count = (store: Store): unknown => [store.counter('votes').value, store.names().length]
const value = (store: Store): unknown => [store.register('motd').value, store.names().length]

test('subtracts each count once when two hosts delete a counter, having seen different counts', (t) => {
  const { a, b, meet } = apart()
  a.counter('votes').increment(10)
  b.counter('votes').decrement(3)
  meet()
  a.counter('votes').increment(100)
  b.counter('votes').decrement(1)
  for (const store of [a, b]) store.delete(votes)
  t.deepEqual(meet(count), [[0, 0], [0, 0]])
  a.counter('votes').increment(5)
  b.counter('votes').decrement(2)
  t.deepEqual(meet(count), [[3, 1], [3, 1]])
  t.end()
})

test('keeps only the counts that the deleting host had not seen when a counter is deleted twice', (t) => {
  const { a, b, meet } = apart()
  for (const [seen, unseen] of [[10, 7], [200, -4]] as const) {
    b.counter('votes').increment(seen)
    meet()
    a.delete(votes)
    b.counter('votes').increment(unseen)
    t.deepEqual(meet(count), [[unseen, 1], [unseen, 1]])
  }
  t.end()
})

test('lists a deleted counter again when later counts add up to zero', (t) => {
  const { a, b, meet } = apart()
  b.counter('votes').increment(10)
  meet()
  a.delete(votes)
  meet()
  for (const amount of [1, -1]) b.counter('votes').increment(amount)
  t.deepEqual(meet(count), [[0, 1], [0, 1]])
  t.end()
})

test('hides a deleted register at every host, and shows it when it is written again', (t) => {
  const { a, b, meet } = apart()
  b.register('motd').write('old')
  meet()
  a.delete(motd)
  t.deepEqual(meet(value), [[undefined, 0], [undefined, 0]])
  b.register('motd').write('new')
  t.deepEqual(meet(value), [['new', 1], ['new', 1]])
  t.end()
})
