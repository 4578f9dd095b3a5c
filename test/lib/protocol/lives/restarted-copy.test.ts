/**
 * Tests an old journal that gets a new author before a peer has revealed that it is old.
 */
import test from 'tape'
import { link } from '../../../../index.js'
import { unconfirmedLivesMax } from '../../../../lib/protocol/lives/restore-unconfirmed.js'
import { Pair } from './pair.js'

/** The peer has counted 11. The host has lost 10 of that, and has counted 100 since. */
function restoredPair(): Pair {
  const pair = new Pair()
  pair.run(1, true)
  const backup = pair.shelf.copy()
  pair.run(10, true)
  pair.shelf.putBack(backup, true)
  pair.run(100, false)
  return pair
}

const move = ({ shelf }: Pair): void => shelf.putBack(shelf.copy(), false)
const countsOf = (pair: Pair): number[] => [pair.run(0, true), pair.peer.counter('n').value]

for (const isTold of [false, true]) {
  test(`counts each write once when the host restarts after ${isTold ? 'a late start with restored' : 'a move'}`, (t) => {
    for (const restarts of [1, 3]) {
      const pair = restoredPair()
      if (!isTold) move(pair)
      pair.run(0, false, { restored: isTold })
      for (let i = 0; i < restarts; i += 1) pair.run(1_000, false)
      t.deepEqual(countsOf(pair), [111 + 1_000 * restarts, 111 + 1_000 * restarts])
      t.deepEqual([...pair.shelf.copy().keys()].filter((key) => /^[uw]/.test(key)), [], 'no earlier content stays')
    }
    t.end()
  })
}

test('counts each write once when the journal of the copy is put back too', (t) => {
  const pair = restoredPair()
  move(pair)
  pair.run(1_000, false)
  const backup = pair.shelf.copy()
  pair.run(10_000, true)
  pair.shelf.putBack(backup, true)
  pair.run(100_000, false)
  t.deepEqual(countsOf(pair), [111_111, 111_111])
  t.end()
})

test('deletes the moved counts when the copy deletes a counter, and restarts before it meets a peer', (t) => {
  const pair = restoredPair()
  move(pair)
  pair.start().delete({ kind: 'counter', name: 'n' })
  pair.clock.run(300)
  link(pair.start(), pair.peer)
  pair.clock.run(1_000)
  t.equal(pair.peer.counter('n').value, 10, 'the copy has not seen these')
  t.end()
})

const expiring = { expireDefault: 3_600_000 }

for (
  const [which, amount, options] of [
    ['lower', 10],
    ['higher', 1_000],
    ['lower, expiring', 10, expiring],
    ['higher, expiring', 1_000, expiring]
  ] as const
) {
  test(`counts exactly when the copy resets a counter, and a peer has reset a ${which} count of the same author`, (t) => {
    const pair = new Pair()
    const { clock, shelf, peer } = pair
    pair.run(1, true, options)
    const backup = shelf.copy()
    pair.run(amount, true, options)
    peer.counter('n').reset()
    pair.run(5, true, options)
    shelf.putBack(backup, true)
    pair.run(100, false, options)
    const copy = pair.start({ ...options, restored: true })
    copy.counter('n').reset()
    clock.run(300)
    link(copy, peer)
    clock.run(1_000)
    t.deepEqual([copy, peer].map((store) => store.counter('n').value), [5, 5])
    t.end()
  })
}

test('remembers the unconfirmed writes of unconfirmedLivesMax lives, and of no more', (t) => {
  const countAfter = (moves: number): number => {
    const pair = restoredPair()
    for (let i = 0; i < moves; i += 1) {
      move(pair)
      for (const amount of [1_000, 1_000]) pair.run(amount, false)
    }
    return pair.run(0, true) - 2_000 * moves
  }
  t.equal(countAfter(unconfirmedLivesMax - 1), 111)
  t.notEqual(countAfter(unconfirmedLivesMax), 111)
  t.end()
})
