/**
 * Tests each bound on what a peer can make a signed store verify or keep, at it and one above.
 */
import test from 'tape'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { thrown } from '../../support/thrown.js'
import { ann, bob, carl, eve, give, Hand, hostOf, link, record, refusalsOf, seal, type Row, type Sealed } from './hosts.js'
import { lookupsOf } from './lookups.js'

const evil = `${eve.id}/e~1`
const times = <Item>(count: number, make: (i: number) => Item): Item[] => Array.from({ length: count }, (_, i) => make(i))
const rowOf = (i: number): Row => ({ seq: i + 1, name: `n${String(i).padStart(4, '0')}`, body: 1 })
const one = (i: number, author = evil): Sealed => seal(eve, author, 'counter', [rowOf(i)])
const keysOf = (count: number): string[] => times(count, (i) => String(i).padStart(43, 'A'))

/** The bytes of a cell of `rowOf`. */
const cellBytes = 410

/** Gives messages to a new host. Returns how many cells it keeps, and what it refuses. */
function outcomeOf(messages: Sealed[], limits = {}): [number, Record<string, number>] {
  const clock = new Clock()
  const host = hostOf(clock, bob, { limits })
  const refused = refusalsOf(host)
  give(clock, host, messages)
  return [host.statistics().cells, refused]
}

/** The bye with which a new host answers a peer's doing. */
function byeAfter(act: (hand: Hand) => void, limits = {}): string | null {
  const clock = new Clock()
  const hand = new Hand(clock, hostOf(clock, bob, { limits }), eve, { follow: { follow: [], unfollow: [], all: false } })
  act(hand)
  return hand.bye
}

test('refuses a seal when it has more than 32 hashes', (t) => {
  t.deepEqual(outcomeOf([seal(eve, evil, 'counter', times(32, rowOf))]), [32, {}])
  t.deepEqual(outcomeOf([seal(eve, evil, 'counter', [rowOf(0)], { more: 'A'.repeat(32 * 22) })]), [0, { signature: 1 }])
  t.end()
})

test('ends the session when a frame has more than 256 seals', (t) => {
  const message = one(0)
  t.deepEqual([256, 257].map((count) => byeAfter((hand) => hand.send(...times(count, () => message)))), [null, 'size'])
  t.end()
})

test('forwards within the bounds when an author signs each change alone, or under one seq', (t) => {
  const clock = new Clock()
  const limits = { batchBytes: 1 << 20, frameBytesMax: 1 << 23, batchMessages: 4_096 }
  const [a, b] = [hostOf(clock, ann, { limits }), hostOf(clock, bob)]
  give(
    clock,
    a,
    times(10, (seq) => {
      const rows = times(32, (i) => ({ ...rowOf(32 * seq + i), seq: seq + 1 }))
      const { z } = seal(eve, evil, 'counter', rows)
      return rows.map((row) => ({ ...seal(eve, evil, 'counter', [row]), z }))
    }).flat()
  )
  link(a, b)
  clock.run(100)
  t.deepEqual([b.statistics().cells, b.peers().length], [320, 1])
  t.end()
})

test('refuses a change when its author has 64 cells under that seq', (t) => {
  t.deepEqual(outcomeOf(times(65, (i) => seal(eve, evil, 'counter', [{ ...rowOf(i), seq: 1 }]))), [64, { share: 1 }])
  t.end()
})

test('refuses a change when the lives of its identity fill authorBytesMax or livesMax', (t) => {
  const messages = [...times(4, (i) => one(i, `${eve.id}/d${i}~1`)), seal(ann, `${ann.id}/a~1`, 'counter', [rowOf(0)])]
  t.deepEqual(outcomeOf(messages, { authorBytesMax: 4 * cellBytes, livesMax: 4 }), [5, {}])
  t.deepEqual(outcomeOf(messages, { authorBytesMax: 4 * cellBytes - 1 }), [4, { share: 1 }])
  t.deepEqual(outcomeOf(messages, { livesMax: 3 }), [4, { authors: 1 }])
  t.end()
})

test('throws ERR_FULL at three quarters of the share, and still removes', (t) => {
  const a = hostOf(new Clock(), ann, { limits: { authorBytesMax: 8 * cellBytes } })
  const codes = times(7, (i) => thrown(() => a.counter(rowOf(i).name).increment()))
  t.deepEqual(codes, [...times(6, () => null), 'ERR_FULL'])
  t.deepEqual(times(6, (i) => a.delete({ kind: 'counter', name: rowOf(i).name })), times(6, () => true))
  t.end()
})

test('gives an identity a share of 64 MiB when authorBytesMax is left out', (t) => {
  t.equal(hostOf(new Clock(), ann).replica.limits.authorBytesMax, 64 * 1_024 * 1_024)
  t.end()
})

test('still writes when other identities have filled cellsMax, bytesMax or a set', (t) => {
  for (const limits of [{ cellsMax: 2 }, { bytesMax: 2 * cellBytes + 600 }]) {
    const clock = new Clock()
    const b = hostOf(clock, bob, { limits: { ...limits, elementsMax: 1 } })
    const refused = refusalsOf(b)
    give(clock, b, times(3, (i) => seal(eve, evil, 'set', [{ seq: i + 1, name: 's', part: `=${i}`, body: [i + 1, {}] }])))
    b.set('s').add('own')
    t.deepEqual([b.set('s').values(), refused], [['0', '1', 'own'], { room: 1 }])
  }
  t.end()
})

test('ends the session when the peer follows more than followsMax', slow, (t) => {
  const follow = (count: number) => (hand: Hand) => {
    const keys = keysOf(count)
    while (keys.length > 0) hand.tell({ follow: keys.splice(0, 20_000), unfollow: [], all: false })
  }
  t.deepEqual([50_000, 50_001].map((count) => byeAfter(follow(count))), [null, 'size'])
  t.equal(byeAfter((hand) => hand.tell(times(2, () => ({ follow: [], unfollow: [], all: false })))), 'size')
  t.equal(byeAfter((hand) => hand.tell({ follow: [ann.id], unfollow: [], all: false })), 'frame')
  t.end()
})

test('throws ERR_FULL when this host would follow more than followsMax', (t) => {
  const limits = { followsMax: 2 }
  const { me } = hostOf(new Clock(), ann, { follow: [], limits })
  t.deepEqual([bob, carl].map(({ id }) => thrown(() => me.follow(id))), [null, 'ERR_FULL'])
  t.equal(thrown(() => hostOf(new Clock(), ann, { follow: [bob, carl], limits })), 'ERR_FULL')
  t.end()
})

test('ends the session when a message has more than 256 digests', (t) => {
  const state = (count: number) => (hand: Hand) =>
    hand.tell({ digests: Object.fromEntries(keysOf(count).map((id) => [id, 'A'.repeat(22)])) })
  t.deepEqual([256, 257].map((count) => byeAfter(state(count))), [null, 'frame'])
  t.end()
})

test('reads a peer more slowly when its signatures store nothing', (t) => {
  const waits = [times(9, (i) => one(i)), times(9, (i) => ({ ...one(i), c: [2] })), times(11, (i) => ({ ...one(i), c: [2] }))]
    .map((messages) => {
      const clock = new Clock()
      const b = hostOf(clock, bob, { limits: { changesBurstMax: 10_000, changesPerSecondMax: 1_000 } })
      new Hand(clock, b, eve).send(...messages).send(one(20))
      return b.counter('n0020').value === 0
    })
  t.deepEqual(waits, [false, false, true])
  t.end()
})

test('reads a peer more slowly when it replays what was removed', (t) => {
  const clock = new Clock()
  const b = hostOf(clock, bob, { limits: { changesBurstMax: 10_000, changesPerSecondMax: 1_000 } })
  const adds = times(11, (i) => seal(eve, evil, 'set', [{ seq: i + 1, name: 's', part: `=${i}`, body: [i + 1, {}] }]))
  new Hand(clock, b, eve).send(seal(eve, evil, 'set', [{ seq: 12, name: 's', body: [0, { [evil]: 11 }, {}] }]), ...adds).send(
    one(20)
  )
  t.equal(b.counter('n0020').value, 0)
  clock.run(2_000)
  t.equal(b.counter('n0020').value, 1)
  t.end()
})

for (const part of ['', '=x']) {
  test(`does no work for each pair of lives and adds when each life ${part ? 'adds one element' : 'clears a set'}`, (t) => {
    const [clock, count] = [new Clock(), 64]
    const host = hostOf(clock, bob)
    const hand = new Hand(clock, host, eve)
    const lives = times(count, (i) => `${eve.id}/d~${i + 1}`)
    const bodyOf = (life: string): Row['body'] => (part ? [2, { [life]: 1 }] : [0, { [life]: 1 }, {}])
    hand.send(...lives.map((life) => seal(eve, life, 'set', [{ seq: 2, name: 's', part, body: bodyOf(life) }])))
    const adds = times(count, (i) => seal(eve, evil, 'set', [{ seq: i + 1, name: 's', part: `=${i}`, body: [i + 1, {}] }]))
    t.ok(lookupsOf(() => hand.send(...adds)) < 20 * count, 'to accept the adds')
    t.ok(lookupsOf(() => t.equal(host.set('s').size, part ? count + 1 : count)) < 20 * count, 'to read them')
    hand.send(seal(eve, lives[0] as string, 'set', [{ seq: 3, name: 's', body: [0, { [evil]: 2 }, { [evil]: [5] }] }]))
    t.deepEqual(['1', '2', '4'].map((element) => host.set('s').has(element)), [false, true, false], 'a later clear counts')
    t.end()
  })
}

test('believes claims about others when one identity has more than refusalsMax refusals', (t) => {
  const clock = new Clock()
  const [a, b] = [hostOf(clock, ann), hostOf(clock, bob, { limits: { refusalsMax: 2 } })]
  for (let i = 0; i < 3; i += 1) a.counter('n').increment()
  const forged = times(9, (i) => ({ ...one(i, `${eve.id}/d${i}~1`), c: [2] }))
  const hand = new Hand(clock, b, carl).send(...forged, ...record(clock, a)).claim({ [a.replica.own.id]: 3 })
  clock.run(200)
  t.ok(hand.heard.flat().some((message) => 'a' in message && Object.values(message.a).includes(3)))
  t.end()
})
