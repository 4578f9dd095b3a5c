/**
 * Tests when a host pings idle peers, and which pings it answers.
 */
import test from 'tape'
import { limits, type Store } from '../../../../index.js'
import type { Source } from '../../../../lib/base/pull.js'
import type { Frame } from '../../../../lib/protocol/wire/message.js'
import { answersCrossingPing, repliesAfterOpenPings } from '../../../sim/ping-stories.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { storeAt } from '../../../support/stores.js'

const { pingMs } = limits
const rounds = 4

/** Connects a peer over a line that delays the hub's frames. Returns the times of the hub's pings, as they come. */
function connect(clock: Clock, hub: Store, peer: Store, delayMs: number): number[] {
  const [near, far] = [hub.createStream(), peer.createStream()]
  const times: number[] = []
  const watched: Source<Frame> = (abort, cb) => near.source(abort, (end, frame) => {
    if (frame !== undefined && 't' in frame) times.push(clock.now())
    clock.after(delayMs, () => cb(end, frame))
  })
  near.sink(far.source)
  far.sink(watched)
  return times
}

/** Returns the times of a hub's pings to each peer. The peers connect one by one during `pingMs`. */
function pingsOf(count: number, delayMs = 1): number[][] {
  const clock = new Clock()
  const hub = storeAt(clock, 'hub')
  const pings = Array.from({ length: count }, (_, i) => {
    clock.run(Math.floor(pingMs / count))
    return connect(clock, hub, storeAt(clock, `peer${i}`), delayMs)
  })
  clock.run(rounds * pingMs)
  for (const times of pings) times.length = 0
  clock.run(rounds * pingMs)
  return pings
}

function gapsOf(pings: number[][]): number[] {
  return pings.flatMap((times) => times.slice(1).map((at, i) => at - (times[i] as number)))
}

test('pings each peer every pingMs when it has 100 peers', slow, (t) => {
  const pings = pingsOf(100)
  t.ok(pings.every((times) => times.length >= rounds))
  t.ok(new Set(pings.flat()).size >= 100 * rounds, 'each at its own time')
  t.equal(Math.max(...gapsOf(pings)), pingMs)
  t.end()
})

for (const delayMs of [1, 60]) {
  test(`pings 101 peers in 20 bunches, a little earlier than pingMs, when frames take ${delayMs} ms`, slow, (t) => {
    const pings = pingsOf(101, delayMs)
    const gaps = gapsOf(pings)
    t.ok(pings.every((times) => times.length >= rounds))
    t.ok(Math.min(...gaps) >= 0.95 * pingMs && Math.max(...gaps) <= pingMs, `${Math.min(...gaps)} to ${Math.max(...gaps)} ms`)
    const moments = new Set(pings.flat()).size
    t.ok(moments <= 21 * rounds, `${moments} moments in ${rounds} rounds`)
    t.end()
  })
}

test('answers a ping when it crosses an unanswered ping of its own', (t) => {
  t.ok(answersCrossingPing())
  t.end()
})

test('answers no answer when many pings were unanswered', (t) => {
  for (const count of [1, 63, 64, 65, 640]) t.deepEqual(repliesAfterOpenPings(count), { toAnswers: 0, toRequest: 1 }, `${count}`)
  t.end()
})
