/**
 * Tests how two hosts compare long version vectors by sketches.
 */
import test from 'tape'
import { createStore as createPageStore } from '../../../../addons/entries/browser.js'
import { Club } from '../../../addons/private/groups.js'
import { crowd, crowdedPair, crowdFrames, keysIn, sketchStories } from '../../../sim/sketch-stories.js'
import { hello, made, World } from '../../../sim/world.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { FakePeer, join, storeAt } from '../../../support/stores.js'

for (const [name, story] of Object.entries(sketchStories)) {
  test(name, (t) => {
    t.doesNotThrow(() => story())
    t.end()
  })
}

const tally = Array.from({ length: 9 }, () => 0)

function offerOf(writers: number): unknown {
  const world = new World({ hosts: { audit: false } })
  const host = world.host('a')
  world.visit(host, ...crowdFrames(writers))
  return world.probe(host).hear()[0]?.['f']
}

test("offers sketches from 64 authors on, of which the host's own is one", (t) => {
  t.deepEqual([62, 63].map(offerOf), [undefined, ['sketch']])
  t.end()
})

test('exchanges exactly the new changes, however many writers have written at each end', slow, (t) => {
  const { world, a, b } = crowdedPair(3_000)
  const written = (from: number, count: number, name: string, seq: number): object[] =>
    Array.from({ length: count }, (_, i) => made([i, `writer-${from + i}~1`], [seq], [name]))
  for (const [i, count] of [2, 5, 20, 100, 300, 1_000].entries()) {
    world.visit(a, hello('visitor'), ...written(0, count, `a${i}`, 2 + i))
    world.visit(b, hello('visitor'), ...written(2_000, count, `b${i}`, 2 + i))
    const link = world.link(a, b, { latencyMs: 10 })
    world.run(1_000)
    t.deepEqual([b.read(`a${i}`), a.read(`b${i}`), link.changes(), link.left.peer?.lag], [count, count, 2 * count, 0])
    link.cut()
  }
  t.end()
})

test('sends the differing entries in several messages when most writers have written', slow, (t) => {
  const { world, a, b } = crowdedPair(1_000)
  world.visit(a, hello('visitor'), ...Array.from({ length: 600 }, (_, i) => made([i, `writer-${i}~1`], [2], ['y'])))
  const link = world.link(a, b, { latencyMs: 10 })
  world.run(500)
  t.deepEqual([b.read('y'), link.changes(), link.left.synced, link.right.synced, link.left.peer?.lag], [600, 600, true, true, 0])
  t.end()
})

test('ends only the session of a peer whose sums are malformed, missing, repeated or not agreed on', (t) => {
  const { world, a, b } = crowdedPair()
  const link = world.link(a, b)
  const sums = 'A'.repeat(128)
  const have = (given: unknown, counts: unknown = tally): object => ({ a: {}, sums: given, tally: counts })
  const invalid = [null, 7, [sums], '', `${sums}A`, sums.repeat(2), `é${sums.slice(1)}`, undefined]
  const sessions: [features: string[], ...frames: object[]][] = [
    ...invalid.map((given): [string[], object] => [['sketch'], have(given)]),
    [['sketch'], have(sums), have(sums)],
    ...[null, [], tally.map(String)].map((counts): [string[], object] => [['sketch'], have(sums, counts)]),
    [[], have(sums)],
    [[], have('')]
  ]
  for (const [f, ...frames] of sessions) {
    const probe = world.probe(a).say(hello('c', 'other', { f }))
    probe.hear()
    t.deepEqual(probe.say(...frames).hear(), [{ b: 'frame' }], JSON.stringify(frames))
  }
  a.increment('y')
  world.run(200)
  t.deepEqual([b.read('y'), link.left.state], [1, 'open'])
  t.end()
})

test('sends its whole vector, and takes nothing as acknowledged, when a peer makes its sums up', (t) => {
  const { world, a } = crowdedPair()
  const probe = world.probe(a).say(hello('c', 'other', { f: ['sketch'] }))
  probe.hear()
  const heard = probe.say({ a: {}, sums: 'A'.repeat(128), tally }).hear()
  t.deepEqual([keysIn(heard).length, probe.session.peer?.lag], [300, 300])
  t.end()
})

test('loses no change when a peer echoes the sums, and claims what it does not hold', (t) => {
  const { world, a, b } = crowdedPair()
  b.increment('y')
  const liar = world.probe(a).say(hello('c', 'other', { f: ['sketch'] }))
  liar.say(liar.hear()[1], { a: { [b.id]: 1 }, y: true }).hear()
  world.link(a, b)
  world.run(200)
  t.equal(a.read('y'), 1)
  t.end()
})

test('compares by sketches, but states its own entry, when the host is a member of a private group', slow, async (t) => {
  const club = await Club.open()
  const [ann, pub] = [club.member('ann'), club.pub()]
  for (let i = 0; i < 256; i += 1) {
    const member = club.member(`member-${i}`)
    member.register(`name/${i}`).write(i)
    const stream = member.createStream({ receive: false })
    join(stream, pub.createStream({ expected: false }))
    club.clock.run(20)
    stream.source(true, () => {})
  }
  club.visit(ann, pub)
  ann.counter('y').increment()
  const { sent, received, errors } = club.visit(ann, pub)
  t.deepEqual([sent, received].map((texts) => texts.join().match(/"\d+~[^"]+":/g)?.map((key) => key.split('~')[1])), [
    ['ann'],
    ['ann']
  ])
  t.deepEqual([ann.register('name/255').value, received.join().includes('"sums"'), errors], [255, true, [null]])
})

test("sends a digest and sums when the store is a page's, without a journal", (t) => {
  const clock = new Clock()
  const stores = [storeAt(clock, 'a'), createPageStore({ host: 'b', time: clock, now: clock.date })]
  const [server, page] = stores.map((store) => {
    const peer = new FakePeer(crowd(clock, store).createStream()).hello('c', { f: ['sketch'] })
    clock.run(10)
    return peer.heard.map((frame) => ('v' in frame ? frame.x : frame))
  })
  t.deepEqual([page, page?.length], [server, 2])
  t.end()
})

test('brings one write in 1.3 kB, and in a second at 32 kbit/s, when the hosts have 3,000 writers', slow, (t) => {
  const { world, a, b } = crowdedPair(3_000)
  a.increment('y')
  const link = world.link(a, b, { latencyMs: 50, bytesPerMs: 4 })
  world.run(1_000)
  t.equal(b.read('y'), 1)
  t.ok(link.bytes() <= 1_300, `${link.bytes()} bytes`)
  t.end()
})
