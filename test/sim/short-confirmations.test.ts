/**
 * Plays random histories of confirmations in two frames, and checks that they find the planted bugs.
 */
import test from 'tape'
import { Log } from '../../lib/protocol/log/log.js'
import { AckRequest } from '../../lib/protocol/sync/vectors/ack-request.js'
import { AckRetry } from '../../lib/protocol/sync/vectors/ack-retry.js'
import { ChangeReceiver } from '../../lib/protocol/sync/change-receiver.js'
import { ImpliedClaim } from '../../lib/protocol/sync/vectors/implied-claim.js'
import { Sender } from '../../lib/protocol/sync/sender.js'
import { slow } from '../support/slow.js'
import { plant, replacerOf } from './plant.js'
import { seedsOf, testOnce, toldOf } from './seeds.js'
import { shortConfirmationsHistory } from './short-confirmations.js'
import { getter, method } from './spot.js'
import { hello, made, met } from './world.js'

const replace = replacerOf({
  'how a change is stored': method(Log, (it) => it.put),
  'what a call of settled asks for': method(AckRequest, (it) => it.wantPlain),
  'what an incomplete answer to a plain request leads to': method(AckRetry, (it) => it['checkPlainAnswer']),
  'when an overdue acknowledgement is asked for': method(AckRetry, (it) => it.look),
  'whether a claim is implied': getter(ImpliedClaim, (it) => it.isImplied),
  "what a gap in the peer's vector leads to": method(ImpliedClaim, (it) => it.acknowledged),
  'whether the sender of a change holds its seq': method(ChangeReceiver, (it) => it['provesSeq']),
  'whether a request goes with the changes': method(Sender, (it) => it['frameOf'])
})

/** A peer acknowledges only the second of two changes. Returns the fields of the messages that it then gets. */
function answerToIncompleteVector(isAwaited: boolean): string[] {
  const { world, b, probe, probe: { session } } = met()
  probe.say({ a: {}, u: 0, y: true }).hear()
  session.sender.requestAck()
  probe.hear()
  probe.say({ t: [1, session.heartbeat.sentAt, 0] }, { a: {}, u: 0, y: true }).hear()
  for (const name of ['x', 'y']) b.increment(name)
  if (isAwaited) session.sender.requestPlainAck()
  probe.hear()
  probe.say({ a: { [b.id]: 0 }, d: { [b.id]: [[2, 2]] }, u: 0, y: true })
  world.run(100)
  return probe.hear().flatMap((message) => Object.keys(message))
}

/** A faster peer has brought the clear of a set, and claimed its add. Returns the lag of the author, which then sends both. */
function lagAfterLateCopy(): number | undefined {
  const { world, b, probe } = met()
  const add = { ...made([1, 'a~1'], [1], ['tags'], [[1, {}]], 'set'), p: ['=x'] }
  const clear = made([1, 'a~1'], [2], ['tags'], [[0, { 'a~1': 1 }, {}]], 'set')
  probe.say({ a: {}, y: true }).hear()
  world.probe(b).say(hello('faster'), clear, { a: { 1: 2 }, u: 1, y: true })
  return probe.say(add, clear).session.peer?.lag
}

/** A bug that pings repair a few seconds later has a `story`, which returns true without the bug. */
const mutations = [
  {
    name: 'a change behind a dropped one implies its claim',
    seed: 78,
    patch: replace('how a change is stored', (real) =>
      function(author, seq, ...rest) {
        author.lastStored = seq - 1
        return real.call(this, author, seq, ...rest)
      })
  },
  { name: 'a plain request is never sent', seed: 3, patch: replace('what a call of settled asks for', () => () => {}) },
  {
    name: 'no request with a ping follows an incomplete answer',
    story: () => answerToIncompleteVector(true).includes('t'),
    patch: replace('what an incomplete answer to a plain request leads to', () => () => {})
  },
  {
    name: 'a lost last frame is never noticed',
    seed: 2,
    patch: replace('when an overdue acknowledgement is asked for', () => () => {})
  },
  { name: 'every claim counts as implied', seed: 1, patch: replace('whether a claim is implied', () => () => true) },
  {
    name: "a gap in the peer's vector brings no claim",
    story: () => answerToIncompleteVector(false).includes('u'),
    patch: replace("what a gap in the peer's vector leads to", () => () => {})
  },
  {
    name: 'a late copy of a dropped change leaves a gap in the vector of its sender',
    story: () => lagAfterLateCopy() === 0,
    patch: replace('whether the sender of a change holds its seq', (real) =>
      function(outcome, ...rest) {
        return outcome !== 'lacked' && real.call(this, outcome, ...rest)
      })
  },
  {
    name: 'a request counts as sent although its frame lacks it',
    seed: 25,
    patch: replace('whether a request goes with the changes', (real) =>
      function(batch, now) {
        real.call(this, batch, now)
        return batch.frame
      })
  }
]

/** The first fault of some histories; null if all are right. */
async function firstFault(seeds: readonly number[]): Promise<string | null> {
  for (const seed of seeds) {
    const [fault] = await shortConfirmationsHistory(seed)
    if (fault !== undefined) return `seed ${seed}: ${fault}`
  }
  return null
}

test('confirms each write in time, and none too early, when journals are slow and frames are lost', async (t) => {
  const seeds = seedsOf(500)
  t.equal(await firstFault(seeds), null, toldOf(seeds))
})

test('shows no lag when a slower line brings a change that a later one has removed', async (t) => {
  t.equal(await firstFault([466]), null)
  t.equal(lagAfterLateCopy(), 0)
})

for (const { name, seed = 1, story, patch } of mutations) {
  testOnce(`finds the planted bug: ${name}`, slow, async (t) => {
    if (story !== undefined) t.ok(story(), 'the story holds without the bug')
    const undo = plant([patch])
    t.teardown(undo)
    if (story !== undefined) return t.notOk(story())
    const fault = await firstFault([seed, ...Array.from({ length: 200 }, (_, i) => i + 1)])
    t.ok(fault, fault ?? 'no history finds it')
  })
}
