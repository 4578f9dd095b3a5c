/**
 * Tests that streams move much data over many turns of the event loop.
 */
import test from 'tape'
import { createStore, type Store } from '../../../../index.js'
import type { Time } from '../../../../lib/base/time.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import { ann, bob, hostOf } from '../../../addons/signed/hosts.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'

/** A time without timers, whose turns the test runs one by one. */
function turns(): Time & { turn(): boolean } {
  const due: (() => void)[] = []
  return {
    now: () => 0,
    soon: (run) => void due.push(run),
    after: () => () => {},
    turn: () => due.splice(0).map((run) => run()).length > 0
  }
}

function join(a: Store, b: Store): void {
  const [left, right] = [a.createStream(), b.createStream()]
  right.sink(doubleline.parse()(doubleline.stringify()(left.source)))
  left.sink(doubleline.parse()(doubleline.stringify()(right.source)))
}

/** Lets an empty host sync with peers that `fill` has written. Returns the cells of each turn. */
function firstSync(peers: number, fill: (store: Store) => void): number[] {
  const time = turns()
  const empty = createStore({ host: 'empty', time })
  const stores = Array.from({ length: peers }, (_, i) => createStore({ host: `peer${i}`, time }))
  for (const store of stores) fill(store)
  for (const store of stores) join(store, empty)
  const held = [0, empty.statistics().cells]
  while (time.turn()) held.push(empty.statistics().cells)
  return held.slice(1).map((cells, i) => cells - (held[i] as number))
}

const sum = (counts: number[]): number => counts.reduce((all, count) => all + count)

test('takes in a part of a first sync in each turn when the carrier never pauses', slow, (t) => {
  const counts = firstSync(1, (store) => {
    for (let i = 0; i < 50_000; i += 1) store.counter(`name/${i}`).increment()
  })
  t.equal(sum(counts), 50_000)
  t.ok(Math.max(...counts) <= 12_000, `at most ${Math.max(...counts)} changes in a turn`)
  t.end()
})

for (const [count, atOnce] of [[16 * 32, 16 * 32], [17 * 32, 0]] as const) {
  test(`stores ${atOnce} changes while the socket is read when a signed frame has ${count}`, (t) => {
    const clock = new Clock()
    const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
    const [left, right] = [a.createStream(), b.createStream()]
    let stored = 0
    left.sink(right.source)
    right.sink((abort, cb) =>
      left.source(abort, (end, frame) => {
        const { cells } = b.statistics()
        cb(end, frame)
        stored += b.statistics().cells - cells
      })
    )
    clock.run(100)
    for (let i = 0; i < count; i += 1) a.counter(`c${i}`).increment()
    clock.run(100)
    t.deepEqual([stored, b.statistics().cells], [atOnce, count])
    t.end()
  })
}

test('counts bytes too when values are large', (t) => {
  const counts = firstSync(1, (store) => {
    for (let i = 0; i < 400; i += 1) store.register(`name/${i}`).write('x'.repeat(10_000))
  })
  t.equal(sum(counts), 400)
  t.ok(Math.max(...counts) <= 100, `at most ${Math.max(...counts)} values in a turn`)
  t.end()
})
