/**
 * Tests each limit of streams, members, floods and queries at its value and one above.
 */
import { createFlood, link, type Json } from '../../../index.js'
import type { Limits } from '../../../lib/base/limits.js'
import { Clock } from '../../support/clock.js'
import { codeOf, FakePeer, storeAt } from '../../support/stores.js'
import { made, one } from '../../sim/world.js'
import { thrown } from '../../support/thrown.js'
import { edge, visited } from '../../support/limits.js'

/** How much of what a peer says at once is read before time moves on, and by when all of it is. */
function paced(bounds: Partial<Limits>, changes: number): { at: number; by: number; waits: number } {
  const { clock, store, hand } = visited({ pingMs: 1_000, ...bounds })
  clock.run(1_000)
  const changesIn = (): number => store.statistics().recvChanges
  for (let seq = 1; seq <= changes; seq += 1) hand.say(one(seq, 'x'))
  clock.settle()
  const at = changesIn()
  const began = clock.now()
  while (changesIn() < changes) clock.run(1)
  return { at, by: clock.now() - began, waits: store.peers()[0]?.paced ?? 0 }
}

edge('changesBurstMax', 'so many changes and messages are read at once; then a peer is read at its pace', (t) => {
  const bounds = { changesBurstMax: 20, changesPerSecondMax: 100 }
  t.deepEqual(paced(bounds, 10), { at: 10, by: 0, waits: 0 }, 'at the limit: ten, and a message around each')
  const { at, waits } = paced(bounds, 15)
  t.deepEqual([at, waits > 0], [11, true], 'above')
})

edge(
  'changesPerSecondMax',
  'so many are read a second in the long run, nothing is lost, and who only waits is not taken for dead',
  (t) => {
    const { by } = paced({ changesBurstMax: 20, changesPerSecondMax: 100 }, 510)
    t.ok(Math.abs(by - 10_000) < 100, `1,020, 20 of them at once, took ${by} ms`)
    const slow = visited({ pingMs: 1_000, timeoutMs: 3_000, changesBurstMax: 1, changesPerSecondMax: 1 })
    slow.hand.say(made([1, 'a~1'], Array.from({ length: 100 }, (_, i) => i + 1), Array.from({ length: 100 }, () => 'x')))
    for (let i = 0; i < 20; i += 1) {
      slow.hand.say([])
      slow.clock.run(1_000)
    }
    t.deepEqual(slow.ends, [])
  }
)

edge('peersMax', 'so many streams are open; one more is not made, until one ends', (t) => {
  const { clock, store, hand } = visited({ peersMax: 2 })
  store.createStream()
  t.equal(thrown(() => store.createStream()), 'ERR_PEERS', 'one above')
  hand.stop()
  clock.run(100)
  t.equal(thrown(() => store.createStream()), null, 'there is room again')
  t.equal(thrown(() => store.createStream()), 'ERR_PEERS', 'for one')
})

edge('closeMs', 'close waits so long for a peer that never reads the bye, and no longer', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'b', { limits: { closeMs: 300 } })
  const hand = new FakePeer(store.createStream(), { deaf: true }).hello()
  let closed = false
  const closing = store.close().then(() => {
    closed = true
  })
  clock.run(299)
  await Promise.resolve()
  t.deepEqual([closed, hand.aborted], [false, null])
  clock.run(1)
  await closing
  t.deepEqual([closed, codeOf(hand.aborted), clock.pending], [true, 'ERR_TIMEOUT', 0])
})

/** Returns the doubts of a host `a` after `ms`. Its peer `b` has told it of members that are missing from the start. */
function doubtsAfter(ms: number, bounds: Partial<Limits>, missing: readonly string[]): string[] {
  const clock = new Clock()
  const a = storeAt(clock, 'a', { expect: 'all', limits: bounds })
  const b = storeAt(clock, 'b', { expect: 'all' })
  const cuts = missing.map((host) => link(b, storeAt(clock, host, { expect: 'all' })))
  clock.run(100)
  for (const cut of cuts) cut()
  link(a, b)
  clock.run(ms - 100)
  return a.doubts().map(({ host, why }) => `${host} ${why}`).sort()
}

edge(
  'memberMs',
  'a member that was last heard so long ago leaves the list at the next count; a millisecond less does not',
  (t) => {
    t.deepEqual(doubtsAfter(20_001, { memberMs: 20_000 }, ['c']), [])
    t.deepEqual(doubtsAfter(20_001, { memberMs: 20_001 }, ['c']), ['c missing'])
  }
)

edge('membersMax', 'so many members are listed; with one more, the host says that its list is incomplete', (t) => {
  t.deepEqual(doubtsAfter(1_000, { membersMax: 4 }, ['c', 'd']), ['c missing', 'd missing'])
  t.deepEqual(doubtsAfter(1_000, { membersMax: 3 }, ['c', 'd']), ['b unlisted', 'c missing', 'd missing'])
})

edge('capacity', 'so many messages of a flood are kept; with one more the oldest is dropped', (t) => {
  const clock = new Clock()
  const dropped: Json[] = []
  const flood = createFlood({
    host: 'a',
    time: clock,
    now: clock.date,
    limits: { capacity: 2 },
    onDrop: (message) => dropped.push(message)
  })
  flood.append(1)
  flood.append(2)
  t.deepEqual([Object.values(flood.data), dropped], [[1, 2], []])
  flood.append(3)
  t.deepEqual([Object.values(flood.data), dropped], [[2, 3], [1]])
})

edge('rankingsMax', 'so many different queries by value are live at once', (t) => {
  const store = storeAt(new Clock(), 'a', { limits: { rankingsMax: 2 } })
  const rank = (prefix: string): unknown => store.query({ prefix, kind: 'counter', order: 'value' }).subscribe(() => {})
  t.deepEqual(['a/', 'b/', 'c/'].map((prefix) => thrown(() => rank(prefix))), [null, null, 'ERR_FULL'])
})
