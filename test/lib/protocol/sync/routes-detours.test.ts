/**
 * Tests when a host asks another peer for the changes that its source fails to bring.
 */
import test, { type Test } from 'tape'
import {
  acceptsNewPeerThatIsAhead,
  askMsAfterStall,
  askMsBesideDistantTrickle,
  askMsBesideQuietSource,
  askMsBesideSilenceAndQueue,
  asksAfterLoss,
  believesRelayInDetour,
  holdMsOfIdleAuthor,
  keepsDistantAuthor,
  leaveLateSource,
  offerAfterAuthorJoins,
  relapse,
  requestAfterCopy,
  secondStopMs,
  sendersAfterWithdrawalInDetour,
  sendersBeforeSync,
  sendingLinksOfAuthor,
  sendsBackToSource,
  stalledMsBesideLiar,
  stopMsBehindQueue
} from '../../../sim/detour-stories.js'

function near(t: Test, ms: number, expectedMs: number, what = ''): void {
  t.ok(ms >= 0.9 * expectedMs && ms <= 1.2 * expectedMs, `${ms} ms ${what}`)
}

test('asks another peer after 50 ms when the source is quiet', (t) => {
  near(t, askMsBesideQuietSource(), 50)
  near(t, askMsBesideQuietSource(true), 50, 'if that peer has a gap')
  t.ok(askMsAfterStall() <= 300, 'also soon after a stall')
  t.end()
})

test('stops a late source first, and asks another peer when nothing more is on its way', (t) => {
  const { stopMs, askMs } = leaveLateSource(600)
  near(t, stopMs, 200, 'until the stop')
  near(t, askMs, 600, 'until the echo')
  near(t, leaveLateSource(Infinity, true).askMs, 800, 'if the source falls silent')
  near(t, leaveLateSource(Infinity).askMs, 800, 'if it talks, but never echoes')
  t.ok(askMsBesideDistantTrickle() <= 2_000, 'within two seconds, even at a round trip of 200 ms')
  t.end()
})

test('keeps a late source for longer when the echo of the other peer shows a queue', (t) => {
  near(t, stopMsBehindQueue(0, { farMs: 120 }), 200, 'on a long line without a queue')
  near(t, stopMsBehindQueue(0, { farMs: 600 }), 200, 'on a line so long that no echo can be back')
  near(t, stopMsBehindQueue(100), 800, 'behind a queue of 100 ms')
  for (const queueMs of [250, 500, Infinity]) near(t, stopMsBehindQueue(queueMs), 2_000, `behind a queue of ${queueMs} ms`)
  near(t, askMsBesideSilenceAndQueue(), 800, 'if the source is silent')
  t.end()
})

test('takes a longer round trip for a queue only until it has lasted half a minute', (t) => {
  near(t, stopMsBehindQueue(100, { agoMs: 20_000 }), 800)
  near(t, stopMsBehindQueue(100, { agoMs: 40_000 }), 300)
  t.end()
})

test('believes the claim of a relay during a detour only when the link of the author has a queue', (t) => {
  t.deepEqual([believesRelayInDetour(0), believesRelayInDetour(600)], [false, true])
  t.end()
})

test('waits longer when a second peer is late too, and forgets that within half a minute', (t) => {
  for (const [afterMs, ms] of [[0, 800], [15_000, 400], [31_000, 200]] as const) near(t, secondStopMs(afterMs), ms)
  t.end()
})

test('leaves a link without a pause, and for longer, when it is late again soon', (t) => {
  const [soon, later] = [relapse(1_000), relapse(31_000)]
  t.equal(soon.pauseMs, 0)
  near(t, soon.stayMs, 20_000)
  near(t, later.pauseMs, 800, 'of pause after half a minute')
  near(t, later.stayMs, 5_000)
  t.end()
})

test('loses at most a second when a peer states changes that it never sends', (t) => {
  t.ok(stalledMsBesideLiar() <= 1_000)
  t.ok(stalledMsBesideLiar(false) <= 1_000, 'and answers no ping')
  t.end()
})

test('lets an author send on exactly one link unless that link is late', (t) => {
  t.ok(keepsDistantAuthor(), 'beside a faster relay')
  t.equal(sendingLinksOfAuthor(), 1, 'of two links')
  const ms = holdMsOfIdleAuthor()
  t.ok(ms >= 1_000 && ms <= 6_500, `again ${ms} ms after it was late, although it is idle`)
  t.end()
})

test('asks all peers to send when the source is gone, or has lost its route', (t) => {
  t.deepEqual([asksAfterLoss('session'), asksAfterLoss('offer')], [true, true])
  t.end()
})

test('chooses a source during a catch-up only when the author goes on writing', (t) => {
  t.deepEqual([sendersBeforeSync(true), sendersBeforeSync(false)], [1, 2])
  t.end()
})

test('repeats its request when a copy comes, and calls it urgent when close() or events wait', (t) => {
  t.ok(requestAfterCopy('nothing') && requestAfterCopy('nothing', true), 'after a late and an early copy')
  t.deepEqual((['nothing', 'close', 'events'] as const).map((what) => requestAfterCopy(what)?.['urgent']), [
    undefined,
    true,
    true
  ])
  t.end()
})

test('stays with the peer of a detour when the late source withdraws its offer', (t) => {
  t.deepEqual(sendersAfterWithdrawalInDetour(), { near: false, far: true })
  t.end()
})

test('accepts the changes of a new peer when that peer is ahead of the source', (t) => {
  t.ok(acceptsNewPeerThatIsAhead())
  t.end()
})

test('offers its measured distance before the first regular ping when a new link of the author becomes the source', (t) => {
  t.equal(offerAfterAuthorJoins(), 11)
  t.end()
})

test('passes a change back to its overtaken source only when no third peer offers a route', (t) => {
  t.deepEqual([sendsBackToSource(false), sendsBackToSource(true)], [true, false])
  t.end()
})
