/**
 * Tests each limit of a session at its value and one above.
 */
import type { Frame, Source } from '../../../../index.js'
import type { Limits } from '../../../../lib/base/limits.js'
import { HashTree } from '../../../../lib/protocol/audit/hash-tree.js'
import { AuditReplies } from '../../../../lib/protocol/audit/reply.js'
import { parseAudit } from '../../../../lib/protocol/wire/parse-audit.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { Clock } from '../../../support/clock.js'
import { codeOf, FakePeer, storeAt } from '../../../support/stores.js'
import type { Host } from '../../../sim/host.js'
import { hello, met, one, type Probe } from '../../../sim/world.js'
import { edge, heard, later, messages, unknownBytes, visited } from '../../../support/limits.js'

/** The frames in which a store passes on the changes of one peer to another. */
function passedOn(bounds: Partial<Limits>, changes: readonly object[]): Frame[] {
  const { clock, store, hand } = visited(bounds)
  for (const change of changes) hand.say(change)
  clock.run(1_000)
  const reader = new FakePeer(store.createStream()).hello('c').say({ a: {}, u: 0 })
  clock.run(1_000)
  return reader.heard.filter((frame) => messages([frame]).some((message) => 'c' in message))
}

/** Reads frames only when it is told to: as many as there are, and the one that comes next. */
function asking(source: Source<Frame>, hear = (_frame: Frame): void => {}): { said: Frame[]; ask: () => void } {
  const said: Frame[] = []
  let open = false
  const ask = (): void => {
    while (!open) {
      open = true
      source(null, (_, frame) => {
        open = false
        if (frame === undefined) return
        said.push(frame)
        hear(frame)
      })
    }
  }
  return { said, ask }
}

edge('batchBytes', 'a frame of ours is closed once it is so large, by no more than one change', (t) => {
  const batchBytes = 1_000
  const frames = passedOn({ batchBytes }, Array.from({ length: 40 }, (_, i) => later(i + 1, `${i}`, 'x'.repeat(98))))
  const sizes = frames.map((frame) => JSON.stringify(frame).length)
  t.ok(sizes.length > 3, `${sizes.length} frames: ${sizes.join(', ')} bytes`)
  for (const size of sizes.slice(0, -1)) t.ok(Math.abs(size - batchBytes) < 110, `${size} bytes are no change of 110 bytes off`)
  t.equal(passedOn({ batchBytes: 1 }, [later(1, 'x', 1), later(2, 'y', 1)]).length, 2, 'and holds one change at least')
})

edge('batchMessages', 'a frame of ours is closed with so many messages; one more is in the next', (t) => {
  const sizes = (kinds: number): number[] => {
    const changes = Array.from({ length: kinds }, (_, i) => later(i + 1, 'x', 1, `k${i}`))
    return passedOn({ batchMessages: 3 }, changes).map((frame) => messages([frame]).length)
  }
  t.deepEqual([sizes(3), sizes(4), sizes(7)], [[3], [3, 1], [3, 3, 1]])
})

edge('messagesMax', 'a frame of so many messages is taken; one more ends the session', (t) => {
  const { clock, store, hand, ends } = visited({ messagesMax: 3 })
  hand.say([one(1, 'x'), one(2, 'y'), one(3, 'z')])
  clock.run(100)
  t.deepEqual([store.statistics().cells, ends], [3, []], 'at the limit')
  hand.say([one(4, 'v'), one(5, 'w'), one(6, 'x'), one(7, 'y')])
  clock.run(100)
  t.deepEqual([store.statistics().cells, ends, hand.heard.at(-1)], [3, ['ERR_SIZE'], { b: 'size' }], 'one above: none is taken')
})

edge(
  'refusalsMax',
  'so many refused changes are remembered one by one; for the author of one more nothing is believed to the end',
  (t) => {
    const refuseTwo = (refusalsMax: number): Host => {
      const { b, probe } = met({ refusalsMax })
      probe.say(one(1, 'x', [-1, 0]), one(2, 'y', [-1, 0]), one(3, 'x'), one(4, 'y'), { a: { 1: 4 }, u: 4, y: true })
      return b
    }
    t.equal(refuseTwo(2).have('a~1'), 4, 'at the limit: successors are held, so the claim is believed')
    t.equal(refuseTwo(1).have('a~1'), 0, 'one above')
  }
)

edge('repeatsMax', 'so many changes may be sent again, beyond two for each that was new; one more ends the session', (t) => {
  const { clock, store, hand, ends } = visited({ repeatsMax: 3 })
  hand.say(one(1, 'x')).say(one(2, 'y'))
  for (let i = 0; i < 7; i += 1) hand.say(one(i % 2 + 1, i % 2 === 0 ? 'x' : 'y'))
  clock.run(100)
  t.deepEqual([ends, store.peers()[0]?.duplicates], [[], 7], 'at the limit')
  hand.say(one(1, 'x'))
  clock.run(100)
  t.deepEqual([ends, hand.heard.at(-1), store.statistics().cells], [['ERR_REPEAT'], { b: 'repeat' }, 2], 'one above')
})

edge(
  'strangersMax',
  'so many authors of whom nothing is held are remembered of all peers, beyond a thousand for each; what is stated of one more is not',
  (t) => {
    const { world, b, probe } = met({ strangersMax: 3 })
    const vector = (name: string, count: number): object => ({
      a: Object.fromEntries(Array.from({ length: count }, (_, i) => [`${name}${i}~1`, 1])),
      u: 0
    })
    const known = ({ session: { peer } }: Probe): number => (peer?.vector.size ?? 0) + (peer?.unknownAuthors.size ?? 0)
    probe.say(vector('x', 1_002))
    const second = world.probe(b).say(hello('c'), vector('y', 1_003))
    t.deepEqual([known(probe), known(second)], [1_002, 1_001], 'of the three that are left to all, one took two, the other one')
    const third = world.probe(b).say(hello('d'), vector('z', 1_001))
    t.equal(known(third), 1_000, 'each has its thousand')
    probe.session.end(null)
    third.say(vector('z', 1_005))
    t.equal(known(third), 1_002, 'and what one had is there for others when it is gone')
  }
)

edge('asksMax', 'an ask may name so many names; one more ends the session', (t) => {
  const names = (count: number): unknown => ({ w: {}, n: Array.from({ length: count }, (_, i) => ['counter', `${i}`]) })
  const { clock, hand, ends } = visited({ asksMax: 3 })
  hand.say({ a: {}, u: 0 }).say(names(3))
  clock.run(100)
  t.deepEqual(ends, [], 'at the limit')
  hand.say(names(4))
  clock.run(100)
  t.deepEqual([ends, hand.heard.at(-1)], [['ERR_SIZE'], { b: 'size' }], 'one above')
})

edge('auditEntriesMax', 'a message of an audit has so many entries; one more ends the session', (t) => {
  const word = (count: number): unknown => ({ g: [0, 0], p: Array.from({ length: count }, () => ['AA', '']) })
  const { clock, hand, ends } = visited({ auditEntriesMax: 3 })
  hand.say({ a: {}, u: 0 }).say(word(3))
  clock.run(100)
  t.deepEqual(ends, [], 'at the limit')
  hand.say(word(4))
  clock.run(100)
  t.deepEqual([ends, hand.heard.at(-1)], [['ERR_SIZE'], { b: 'size' }], 'one above')
})

edge('auditPlacesMax', 'audits send so many cells an hour again; with one more they wait longer', (t) => {
  const sendsAfterAnHour = (cells: number): boolean => {
    const store = storeAt(new Clock(), 'a')
    for (let i = 0; i < cells; i += 1) store.counter(`n${i}`, { expire: Date.UTC(2100, 0) }).increment()
    const { audits, limits } = replicaOf(store)
    while (audits?.embody(100) === false);
    const treeOf = (salt: number): HashTree => new HashTree([...audits?.byFeature.values() ?? []], salt)
    const request = parseAudit({ g: [0, 0], p: [[`${treeOf(0).spansFrom(0)[0]}.`, '']] }, limits)
    const replies = new AuditReplies({ ...limits, auditPlacesMax: 4 })
    for (let day = -10; day <= 0; day += 1) replies.to(request, treeOf(-day), day * 86_400_000)
    return new Set(replies.to(request, treeOf(11), 3_600_000).resent).size > 0
  }
  t.deepEqual([sendsAfterAnHour(4), sendsAfterAnHour(5)], [true, false])
})

edge('helloMs', 'a peer that says no hello for so long is given up, not a moment earlier', (t) => {
  const clock = new Clock()
  const ends: string[] = []
  const store = storeAt(clock, 'b', { limits: { helloMs: 300 } })
  const hand = new FakePeer(store.createStream({ onEnd: (error) => ends.push(codeOf(error)) }))
  clock.run(299)
  t.deepEqual([ends, hand.heard.length], [[], 1], 'a millisecond earlier it is waited for')
  clock.run(1)
  t.deepEqual([ends, hand.heard.slice(1)], [['ERR_HELLO'], [{ b: 'hello' }]])
  t.equal(heard(hand, 'v'), 1, 'the first word was a hello all the same')
})

edge('pingMs', 'pings are sent so far apart, and a peer not heard for 2.3 of them is silent', (t) => {
  const { clock, store, hand } = visited({ pingMs: 1_000 })
  clock.run(999)
  t.equal(heard(hand, 't'), 0)
  clock.run(1)
  t.equal(heard(hand, 't'), 1)
  clock.run(999)
  t.equal(heard(hand, 't'), 1)
  clock.run(1)
  t.equal(heard(hand, 't'), 2)
  clock.run(299)
  t.notOk(store.peers()[0]?.silent)
  clock.run(1)
  t.ok(store.peers()[0]?.silent)
  t.deepEqual(store.doubts().map(({ host, why }) => [host, why]), [['a', 'silent']])
})

edge('timeoutMs', 'a peer not heard for so long is given up; any frame of its, an empty one too, is life', (t) => {
  const { clock, store, hand, ends } = visited({ pingMs: 1_000, timeoutMs: 3_000 })
  clock.run(2_999)
  t.ok(store.peers()[0]?.silent)
  hand.say([])
  t.notOk(store.peers()[0]?.silent, 'an empty frame is life')
  t.deepEqual(store.doubts().map(({ why }) => why), ['unclaimed'])
  clock.run(2_999)
  t.deepEqual([ends, store.peers()[0]?.silent], [[], true], 'a millisecond earlier it may come back')
  clock.run(1)
  t.deepEqual([ends, hand.heard.at(-1)], [['ERR_TIMEOUT'], { b: 'timeout' }])
})

edge('haveMs', 'an acknowledgement waits so long for others after the last, and no longer', (t) => {
  const { clock, hand } = visited({ haveMs: 200 })
  clock.run(1_000)
  const before = heard(hand, 'a')
  hand.say(one(1, 'x'))
  clock.settle()
  t.equal(heard(hand, 'a') - before, 1, 'the first comes at once')
  hand.say(one(2, 'x')).say(one(3, 'x'))
  clock.run(199)
  t.equal(heard(hand, 'a') - before, 1)
  clock.run(1)
  t.equal(heard(hand, 'a') - before, 2)
  t.deepEqual(messages(hand.heard).at(-1)?.['a'], { 2: 3 }, 'one for both')
})

edge('roundMs', 'a session that could not drain for so long makes a round, not a moment earlier', (t) => {
  const rounds = (ms: number): number => {
    const clock = new Clock()
    const store = storeAt(clock, 'b', { limits: { roundMs: 1_000, batchBytes: 1 } })
    const { source, sink } = store.createStream()
    let frames = 0
    // Two cells are overwritten after they were sent. If all were served at the end of the round, everything would be claimed.
    const { said, ask } = asking(source, (frame) => {
      if (!messages([frame]).some(({ c }) => c !== undefined)) return
      frames += 1
      if (frames === 3) { for (const name of ['x', 'y']) store.counter(name).increment() }
    })
    new FakePeer({ source, sink }, { deaf: true }).hello().say({ a: {}, u: 0 })
    ask()
    for (const name of ['x', 'y', 'z']) store.counter(name).increment()
    clock.run(ms)
    ask()
    t.equal(store.peers()[0]?.changesOut, 5, 'all is served')
    return messages(said).filter(({ y }) => y === 'these').length
  }
  t.deepEqual([rounds(999), rounds(1_000)], [0, 1])
})

edge('restMs', 'after more than 256 writes in one frame the next waits so long, after 256 it does not', (t) => {
  const frames = (writes: number, ms: number): number => {
    const { clock, store, hand } = visited({ restMs: 10 })
    hand.say({ a: {}, u: 0 })
    for (let i = 0; i < writes; i += 1) store.counter(`n${i}`).increment()
    clock.settle()
    store.counter('n0').increment()
    clock.run(ms)
    return heard(hand, 'c')
  }
  t.deepEqual([frames(256, 0), frames(257, 9), frames(257, 10)], [2, 1, 2])
})

edge('askMs', 'a question for what was refused waits so long after the last, and no longer', (t) => {
  const long = 'x'.repeat(10)
  const { clock, hand, refused } = visited({ askMs: 2_000, unknownBytesMax: 2 * unknownBytes(long) })
  hand.say({ a: {}, u: 0 }).say(later(1, 'x', long)).say(later(2, 'y', long)).say(later(3, 'z', long))
  clock.run(1_000)
  t.deepEqual([refused, heard(hand, 'w')], [[['unknown', 1, 'us']], 0])
  hand.say(later(4, 'x', long.slice(1)))
  clock.settle()
  t.equal(heard(hand, 'w'), 1, 'the first comes at once when there is room')
  clock.run(1_999)
  hand.say(later(5, 'y', long.slice(1)))
  clock.settle()
  t.equal(heard(hand, 'w'), 1)
  clock.run(1)
  t.equal(heard(hand, 'w'), 2)
})
