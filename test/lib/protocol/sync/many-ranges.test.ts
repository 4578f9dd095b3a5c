/**
 * Tests that the work for a frame follows its size, whatever the order of its ranges, and however many
 * ranges the peer has stated before. Also tests that forgotten ranges cause no endless exchange.
 */
import test from 'tape'
import type { Store } from '../../../../index.js'
import { limits } from '../../../../lib/base/limits.js'
import { packRanges } from '../../../../lib/protocol/wire/packed-ranges.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { FakePeer, storeAt } from '../../../support/stores.js'
import { listWorkOf, workOf } from '../../../support/work.js'

const writer = 'writer~1'
const nothing = { [writer]: 0 }

/** The seqs of the writer's live changes are the multiples of 4. */
const liveSeqs = (count: number): number[] => Array.from({ length: count }, (_, i) => 4 * i + 4)
const rangesOf = (seqs: number[]): [number, number][] => seqs.map((seq) => [seq, seq])
const listed = (seqs: number[]): object => ({ [writer]: rangesOf(seqs) })
const packed = (seqs: number[]): object => ({ [writer]: packRanges(rangesOf(seqs), 0) })

function changesOf(seqs: number[]): object {
  const q = seqs.map((seq, i) => seq - (seqs[i - 1] ?? 0))
  return { s: [1, writer], k: 'counter', q, n: seqs.map((seq) => `n${seq}`), c: seqs.map(() => [1, 0]) }
}

type Scene = { clock: Clock; store: Store; source: FakePeer; peer: FakePeer; count: number }

/** A store with `count` changes, and a peer that has stated a range for each but the last. */
function sceneOf(count: number): Scene {
  const clock = new Clock()
  const store = storeAt(clock, 'pub', { audit: false })
  const source = new FakePeer(store.createStream()).hello('writer').say({ a: {} }).say(changesOf(liveSeqs(count)))
  clock.run(100)
  const peer = new FakePeer(store.createStream()).hello().say({ a: nothing, d: listed(liveSeqs(count - 1)) })
  clock.run(100)
  return { clock, store, source, peer, count }
}

/** Seqs in the lowest gaps, rising, falling and shuffled. */
const rising = liveSeqs(500).map((seq) => seq + 2)
const falling = [...rising].reverse()
const shuffled = new Chance(1).shuffled(rising)

/** Returns the frame to measure, and may prepare the scene for it. */
const frames: Record<string, (scene: Scene) => object> = {
  'a list of ranges between the known ones': () => ({ a: nothing, d: listed(rising) }),
  'packed ranges between the known ones': () => ({ a: nothing, ranges: packed(rising) }),
  'falling ranges in many messages': () => falling.map((seq) => ({ a: nothing, d: listed([seq]) })),
  'shuffled ranges that overlap': () => shuffled.map((seq) => ({ a: nothing, d: { [writer]: [[seq, seq + 5]] } })),
  'one author under many numbers': () => ({
    a: Object.fromEntries(falling.map((_, i) => [`${i + 1}~${writer}`, 0])),
    d: Object.fromEntries(falling.map((seq, i) => [`${i + 1}~${writer}`, [[seq, seq]]]))
  }),
  'a prefix that rises in small steps': () => rising.map((seq) => ({ a: { [writer]: seq } })),
  'repeated claims of all known ranges': () => rising.slice(0, 50).map(() => ({ a: nothing, y: true })),
  'claims of falling ranges': () => falling.map((seq) => ({ a: nothing, d: listed([seq]), y: 'these' })),
  'requests with falling ranges': () => falling.map((seq) => ({ w: nothing, d: listed([seq]) })),
  'changes with falling seqs': () => falling.map((seq) => changesOf([seq])),
  'empty acknowledgements before the end of the catch-up': ({ clock, source, count }) => {
    // This claim makes the store's own entry one prefix, so that its lag spans all of the peer's ranges.
    source.say({ a: { [writer]: 4 * count }, u: count, y: true })
    clock.run(100)
    return rising.map(() => ({ a: {} }))
  },
  'empty acknowledgements while a change is held back': ({ clock, store, source, peer, count }) => {
    // With only one other route, the store would hold nothing back.
    const third = new FakePeer(store.createStream()).hello('third').say({ a: { [writer]: 4 * count } })
    for (const one of [peer, third]) one.say({ a: nothing, d: listed([4 * count]), j: { [writer]: 1 }, asks: true, y: true })
    clock.run(100)
    source.say(changesOf([4 * count + 4]))
    clock.run(10)
    // The first acknowledgement may look at all ranges.
    peer.say({ a: {} })
    clock.run(1)
    return rising.map(() => ({ a: {} }))
  }
}

for (const [what, frameOf] of Object.entries(frames)) {
  test(`does hardly more work when the peer has stated eight times the ranges before: ${what}`, slow, (t) => {
    const [few, many] = [1_000, 8_000].map((count) => {
      const scene = sceneOf(count)
      const frame = frameOf(scene)
      const work = listWorkOf(() => scene.peer.say(frame))
      t.equal(scene.peer.ended ?? scene.peer.aborted, null, 'the frame is accepted')
      return work
    }) as [number, number]
    t.ok(few > 500 && many < 2 * few, `${few} steps, and then ${many}`)
    t.end()
  })
}

for (const isMute of [false, true]) {
  const what = isMute ? 'claims of a peer that sends no changes' : 'acknowledgements before the end of the catch-up'
  test(`does not visit all authors for each of many ${what}`, (t) => {
    const clock = new Clock()
    const store = storeAt(clock, 'pub', { audit: false })
    const ids = Array.from({ length: 300 }, (_, i) => `writer${i}~1`)
    new FakePeer(store.createStream()).hello('relay').say({ a: {} }).say(
      ids.map((id, i) => ({ ...changesOf([1]), s: [i + 1, id] }))
    )
    const peer = new FakePeer(store.createStream()).hello('hand', { f: isMute ? ['mute'] : [] }).say({ a: {} })
    clock.run(100)
    const work = workOf(() => peer.say(ids.slice(1).map((id) => ({ a: { [id]: 1 }, ...isMute && { y: true } }))))
    t.ok(work > ids.length && work < 50 * ids.length, `${work} steps`)
    t.end()
  })
}

test('does not answer a duplicate whose range it forgets at once', (t) => {
  const { clock, source, peer } = sceneOf(100)
  clock.run(200)
  source.heard.length = peer.heard.length = 0
  source.say(changesOf([4, 8]))
  clock.run(200)
  t.deepEqual([source.heard, peer.heard], [[], []], 'an entry that seems to move is exchanged again at each ping')
  t.end()
})

test('counts a shuffled acknowledgement of thousands of ranges in full', slow, (t) => {
  const { clock, store } = sceneOf(3_000)
  const peer = new FakePeer(store.createStream()).hello('late')
  const seqs = new Chance(2).shuffled(liveSeqs(3_000))
  const lacked = seqs.splice(0, 5).sort((a, b) => a - b)
  peer.say([...seqs.map((seq) => ({ a: nothing, d: listed([seq]), o: true })), { a: {} }])
  clock.run(100)
  const sent = peer.heard.flat().flatMap((message) => ('c' in message ? message.n : []))
  t.deepEqual(sent, lacked.map((seq) => `n${seq}`), 'only the other changes are sent')
  t.end()
})

test('does not answer a claim when it forgets all new ranges of that claim at once', (t) => {
  const { clock, peer } = sceneOf(100)
  const claim = { a: nothing, d: listed(liveSeqs(100)), y: true }
  peer.say(claim)
  clock.run(200)
  peer.heard.length = 0
  peer.say(claim)
  clock.run(200)
  t.deepEqual(peer.heard, [], 'two hosts that answered would never fall silent')
  t.end()
})

test('forwards a new change whose range it forgets at once', (t) => {
  const { clock, source, peer } = sceneOf(100)
  clock.run(200)
  peer.heard.length = 0
  source.say(changesOf([6]))
  clock.run(200)
  t.deepEqual(peer.heard.flat().flatMap((message) => ('c' in message ? message.n : [])), ['n6'])
  t.end()
})

test('does not ask for refused changes again when the answer brings an element that it has removed', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'replica', { audit: false, limits: { authorBytesMax: 1_500 } }).on('refused', () => {})
  const added = { s: [1, writer], k: 'set', q: [1, 1], n: ['orders', 'orders'], p: ['=6', '=7'], c: [[1, {}], [2, {}]] }
  const tooLarge = { s: 1, k: 'counter', q: [4, 2, 2, 2, 2, 2, 2, 2], n: [...'abcdefgh'], c: Array(8).fill([1, 0]) }
  const hub = new FakePeer(store.createStream()).hello('hub').say({ a: {} }).say([added, tooLarge])
  const askCount = (): number => hub.heard.flat().filter((message) => 'w' in message && Object.keys(message.w).length > 0).length
  clock.run(100)
  store.set('orders').delete('7')
  clock.run(100)
  t.equal(askCount(), 1, 'the removal may have made space')
  hub.say([added, tooLarge])
  clock.run(2 * limits.askMs)
  t.equal(askCount(), 1, 'dropping the element again has made none')
  t.end()
})
