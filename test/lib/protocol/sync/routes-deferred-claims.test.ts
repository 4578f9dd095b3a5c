/**
 * Tests what a host sends to a peer that is behind, or that waits for a claim, while changes are held back.
 */
import test from 'tape'
import {
  answerBesideRequest,
  answerToPlainAsk,
  checkpointsAtEndOfRound,
  claimedBehindDeletions,
  isCaughtUpBy,
  lastResortMs,
  probesAfterCrossedClaim,
  sendsAfterTakeover,
  sendsInsertInRestartedPass,
  sendsOwnWrite,
  sendsRemovalWhileDeferring,
  sendsWriteAfterOldDeletion,
  sentByPassBehindRemoval,
  sentForConfirmation,
  sentForOneAuthor,
  sentWhileClosing
} from '../../../sim/deferral-stories.js'

const releases: [string, () => number, number, number][] = [
  ['after their time on a slow line when the peer fails to ask', () => lastResortMs.stuck(3), 3_300, 4_000],
  ['after half a minute at most', () => lastResortMs.stuck(50), 30_000, 31_000],
  ['never while the peer advances', () => lastResortMs.advancing(), Infinity, Infinity],
  ['within two seconds when the source has skipped one', () => lastResortMs.skipping(), 350, 2_000],
  ['later when a catch-up has skipped one', () => lastResortMs.skipping(true), 10_000, 11_000],
  ['later when a peer with a gap is behind', () => lastResortMs.skippingBehind(), 9_000, 11_000],
  ['within a second when the peer lacks only a claim', () => lastResortMs.unclaimed(0), 350, 1_000],
  ['later when that claim would cost many copies', () => lastResortMs.unclaimed(10), 10_000, 11_000],
  ['not for a costly claim that the peer does not need', () => lastResortMs.streaming('nothing'), Infinity, Infinity],
  ['for a deferred claim when that has become cheap', () => lastResortMs.streaming('claim'), 10_000, 22_000],
  ['not for a refused change in a store without events', () => lastResortMs.streaming('refused value'), Infinity, Infinity],
  ['after five seconds when events may wait behind a refused change', () => lastResortMs.streaming('events'), 4_900, 5_100]
]

for (const [name, play, leastMs, mostMs] of releases) {
  test(`releases held-back changes ${name}`, (t) => {
    const ms = play()
    t.ok(ms >= leastMs && ms <= mostMs, `${ms} ms`)
    t.end()
  })
}

test('goes on sending an author when its changes were overdue', (t) => {
  t.ok(sendsAfterTakeover())
  t.end()
})

test('claims by a round when the peer defers its answer, and has acknowledged what was held back', (t) => {
  t.deepEqual(answerBesideRequest({ asks: true }), [['sent', 'partial claim'], [], ['round']])
  t.notOk(answerBesideRequest({ asks: true }, true).flat().includes('round'), 'a new ask needs a new round')
  t.ok(sendsRemovalWhileDeferring(), 'removals are not held back meanwhile')
  t.end()
})

test('claims no write that a deletion has dropped when the cell that has won against it is held back', (t) => {
  t.deepEqual([claimedBehindDeletions(true), claimedBehindDeletions(false)], [[], []])
  t.notOk(sendsWriteAfterOldDeletion(), 'the register is held back again once the peer has the deletion')
  t.end()
})

test('answers with all changes and a full claim when the peer is a released host, or cannot wait', (t) => {
  for (const fields of [{}, { asks: true, urgent: true }])
    t.deepEqual(answerBesideRequest(fields), [['large 2', 'large 3', 'sent', 'full claim'], [], []])
  t.end()
})

test('is in sync after one round, or two after a silence, but never by partial claims', (t) => {
  const [round, partial] = [{ a: {}, y: 'these' }, { a: {}, y: 'these', o: true }]
  t.deepEqual([[partial], [round]].map((claims) => isCaughtUpBy(claims, false)), [false, true])
  t.deepEqual([[partial, round, partial], [round, round]].map((claims) => isCaughtUpBy(claims, true)), [false, true])
  t.end()
})

test('confirms the writes of a peer without copies, unless that peer has refused changes', (t) => {
  t.deepEqual(answerToPlainAsk(), { sent: [], hasAck: true })
  t.deepEqual(answerToPlainAsk(true).sent, ['large 2', 'full claim'])
  t.end()
})

test('asks for a confirmation without copies, unless a removal blocks the claim of its writes', (t) => {
  t.deepEqual(sentForConfirmation(1), ['own', 'ask'])
  t.notOk(probesAfterCrossedClaim(), 'also if a claim of the peer crosses the request')
  t.deepEqual(sentForConfirmation(2), ['removal', 'own', 'full claim', 'ask'])
  t.end()
})

test('keeps other authors held back when the peer asks for one', (t) => {
  t.deepEqual(sentForOneAuthor(), ['asked'])
  t.notOk(sendsInsertInRestartedPass(), 'and their inserts when that restarts a full pass twice')
  t.end()
})

test('sends no long backlog in a full pass when a removal is held back', (t) => {
  const names = sentByPassBehindRemoval()
  t.deepEqual([names.includes('name 9'), names.includes('large 2')], [true, false])
  t.end()
})

test('holds nothing back when it closes', (t) => {
  t.deepEqual(sentWhileClosing(), ['large 2', 'full claim', 'ask'])
  t.end()
})

test('holds back its own writes on request, but not when a caller waits', (t) => {
  t.deepEqual([sendsOwnWrite(false), sendsOwnWrite(true)], [false, true])
  t.end()
})

test('keeps the counts of members behind a held-back change when an earlier round ends', (t) => {
  t.deepEqual(checkpointsAtEndOfRound(), { hasRound: true, count: 1 })
  t.end()
})
