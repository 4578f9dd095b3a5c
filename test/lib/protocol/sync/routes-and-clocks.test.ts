/**
 * Tests that a relay whose clock is ahead hides nothing in a mesh, and that a healthy mesh does not pay for that.
 */
import test from 'tape'
import {
  ackMsBehindOnlyRelay,
  afterStallWithSmallSkew,
  hasLockAfterJump,
  hasLockAfterLateSession,
  hasLockAfterOutageOfOtherRoute,
  hasLockAfterStallOfOtherRoute,
  isDistantRouteUsed,
  lostBehindFastRelay,
  ring,
  square,
  writeMsAfterCorrection,
  writeMsAfterCorrectionBesideRefusal
} from '../../../sim/fast-clock-stories.js'
import { Clock } from '../../../support/clock.js'
import { heapAfterGc } from '../../../support/gc.js'
import { slow } from '../../../support/slow.js'
import { FakePeer, storeAt } from '../../../support/stores.js'

test('delivers events and expiring values by another route when the clock of the nearest relay is ahead', (t) => {
  t.equal(lostBehindFastRelay(), 0)
  t.equal(lostBehindFastRelay(ring), 0, 'also two hops behind that relay')
  t.equal(lostBehindFastRelay(square(700)), 0, 'also if the other route takes 1.4 s')
  t.end()
})

test('delivers short-lived events when a relay is ahead by less than skewMsMax', (t) => {
  t.equal(lostBehindFastRelay(square(), 20_000, { limits: { bufferMs: 5_000 } }), 0)
  t.end()
})

test('delivers an expiring value when the session with right clocks begins after the first', (t) => {
  t.ok(hasLockAfterLateSession())
  t.end()
})

test('delivers an expiring value that a relay held when its clock jumped', (t) => {
  t.ok(hasLockAfterJump())
  t.ok(hasLockAfterJump({ journal: {} }), 'also if a journal makes the relay keep the value')
  t.end()
})

test('delivers an expiring value when the only route with right clocks stalls', (t) => {
  t.ok(hasLockAfterStallOfOtherRoute())
  t.end()
})

test('delivers an expiring value when the route with right clocks has returned after an outage', (t) => {
  t.ok(hasLockAfterOutageOfOtherRoute())
  t.end()
})

test('prefers a distant route when the clock of the nearest relay is ahead', (t) => {
  t.ok(isDistantRouteUsed())
  t.end()
})

test('acknowledges in a quiet mesh when the only relay is ahead, and waits for another route only once', (t) => {
  const [first, second] = ackMsBehindOnlyRelay()
  t.ok(first <= 2_500 && second <= 500, `${first} and ${second} ms`)
  t.end()
})

test('reports nothing and keeps the short route when events expire in a stall, with a second of skew', slow, (t) => {
  const { reports, writeMs } = afterStallWithSmallSkew()
  t.equal(reports, 0)
  t.ok(writeMs < 100, `${writeMs} ms`)
  t.end()
})

test('uses a relay again when its clock was corrected', slow, (t) => {
  t.ok(writeMsAfterCorrection(3_000) > 300, 'not while the dropped event lives')
  t.ok(writeMsAfterCorrection(20_000) < 100, 'after that')
  t.ok(writeMsAfterCorrection('new links') < 100, 'or on new links')
  t.end()
})

test('uses a corrected relay again when the reader has refused a change', slow, (t) => {
  t.ok(writeMsAfterCorrectionBesideRefusal() < 100)
  t.end()
})

test('keeps few ranges of the deferred claims when a peer that reports a fast clock lists very many', slow, (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'reader')
  new FakePeer(store.createStream()).hello('other')
  const relay = new FakePeer(store.createStream()).hello('relay').say({ a: {}, expired: Number.MAX_SAFE_INTEGER })
  const authors = Array.from({ length: 20 }, (_, n) => n + 1)
  for (const n of authors) relay.say({ s: [n, `writer${n}~1`], k: 'counter', q: [2], n: ['calls'], c: [1] })
  clock.run(10)
  const claim = (n: number): unknown => {
    const ranges = Array.from({ length: 20_000 }, (_, at) => [2 * at + 2, 2 * at + 2])
    return { a: { [n]: 0 }, d: { [n]: ranges }, u: authors.length, y: 'these' }
  }
  const before = heapAfterGc()
  for (const n of authors) relay.say(claim(n))
  clock.run(10)
  const bytes = heapAfterGc() - before
  t.equal(relay.ended, null)
  t.ok(bytes < 5_000_000, `${bytes} bytes`)
  t.end()
})
