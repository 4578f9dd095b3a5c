/**
 * Tests sessions as pure state machines in virtual time: hello, catch-up, claims, one-way streams.
 *
 * refusals.test.ts tests refusals, sending.test.ts the order of sending, and session-end.test.ts the end of
 * a session.
 */
import test from 'tape'
import type { Host } from '../../../sim/host.js'
import type { Link } from '../../../sim/link.js'
import { hello, made, nothing, together, World } from '../../../sim/world.js'
import { slow } from '../../../support/slow.js'

function claims(link: Link, from: Host): unknown[] {
  return link.messages(from).filter((message) => 'y' in message)
}

test('sends the hello first, without waiting for the peer', (t) => {
  const world = new World()
  const probe = world.probe(world.host('a', { life: () => 'life', net: 'fleet' }), { send: false, receive: false })
  t.deepEqual(probe.hear(), [{ v: 1, h: 'a', i: 'life', x: nothing, net: 'fleet', f: ['mute', 'deaf'] }])
  t.deepEqual(probe.hear(), [], 'and the only one until the peer says its own')
  t.end()
})

test('sends only empty claims, at once and both ways, when the digests are equal', (t) => {
  const world = new World()
  const { a, b, link } = together(world)
  a.increment('x')
  b.increment('y')
  world.run(200)
  link.cut()
  const again = world.link(a, b)
  world.run(100)
  t.deepEqual(again.messages().slice(2), [{ a: {}, y: true }, { a: {}, y: true }])
  t.ok(again.left.synced && again.right.synced)
  t.ok(JSON.stringify(again.sent).length < 500, 'an idle reconnect is small')
  t.end()
})

test('sends exactly the missing changes in a catch-up, above the vector and between its ranges', (t) => {
  const world = new World()
  const [a, b] = [world.host('a'), world.host('b')]
  for (const name of ['1', '2', '3', '4', '5', '6', '7', '8']) a.increment(name)
  const probe = world.probe(b).say(hello('c'), made([1, 'a~1'], [1, 4, 5, 7], ['1', '4', '5', '7']))
  probe.hear()
  const link = world.link(a, b)
  world.run(100)
  t.deepEqual(link.messages(a).flatMap(({ n }) => n ?? []), ['2', '3', '6', '8'])
  t.deepEqual([b.have('a~1'), link.changes(b)], [8, 0])
  t.end()
})

test('sends no change after an idle reconnect, and d changes after d writes', (t) => {
  const world = new World()
  const { a, b, link } = together(world)
  for (let i = 0; i < 50; i += 1) a.increment(`${i % 20}`)
  for (let i = 0; i < 30; i += 1) b.increment(`${i % 7}`)
  world.run(500)
  link.cut()
  const idle = world.link(a, b)
  world.run(500)
  t.equal(idle.changes(), 0)
  idle.cut()
  for (const name of ['0', '1', '19', '1']) a.increment(name)
  b.increment('3')
  const busy = world.link(a, b)
  world.run(500)
  t.deepEqual([busy.changes(a), busy.changes(b)], [3, 1], 'of a cell only the newest')
  t.deepEqual([b.read('1'), a.read('3')], [a.read('1'), b.read('3')])
  t.end()
})

test('makes a claim when everything is sent, and not before', (t) => {
  const world = new World()
  const [a, b] = [world.host('a', { limits: { batchBytes: 100 } }), world.host('b')]
  for (let i = 0; i < 40; i += 1) a.increment(`name ${i}`)
  const link = world.link(a, b)
  link.free = false
  const said: unknown[] = []
  for (let i = 0; i < 60; i += 1) {
    link.pass(link.right)
    const frame = link.pass(link.left)
    if (frame === null) break
    if (link.changes(a) < 40 && claims(link, a).length > 0) t.fail('claimed too early')
    said.push(frame)
    world.run(100)
  }
  t.deepEqual(said.at(-1), { a: {}, u: 40, y: true })
  t.equal(claims(link, a).length, 1)
  t.ok(said.length > 10, 'in many frames')
  t.end()
})

test('accepts a claim only up to the highest seq seen', (t) => {
  const world = new World()
  const b = world.host('b')
  const probe = world.probe(b).say(hello('a'), made([1, 'a~1'], [3, 5], ['x', 'y']), {
    a: { 1: 99 },
    d: { 1: [[200, 300]] },
    u: 2
  })
  t.equal(b.have('a~1'), 0, 'a position is no claim')
  probe.say({ a: {}, u: 2, y: true })
  t.equal(b.have('a~1'), 5)
  t.deepEqual(b.replica.log.author('a~1')?.held.ranges(), [])
  t.end()
})

test('applies a claim of `these` only to the entries in its message', (t) => {
  const world = new World()
  const b = world.host('b')
  const probe = world.probe(b).say(hello('a'), made([1, 'a~1'], [3], ['x']), made([2, 'c~1'], [4], ['x']))
  probe.say({ a: { 1: 3, 2: 4 }, u: 2 }, { a: { 2: 4 }, u: 2, y: 'these' })
  t.deepEqual([b.have('a~1'), b.have('c~1')], [0, 4])
  probe.say({ a: {}, u: 2, y: true })
  t.deepEqual([b.have('a~1'), b.have('c~1')], [3, 4])
  t.end()
})

test('applies a claim to its ranges, not to the gaps between them', (t) => {
  const world = new World()
  const b = world.host('b')
  world.probe(b).say(hello('a'), made([1, 'a~1'], [9], ['x']), { a: { 1: 2 }, d: { 1: [[5, 6], [9, 9]] }, u: 1, y: true })
  t.equal(b.have('a~1'), 2)
  t.deepEqual(b.replica.log.author('a~1')?.held.ranges(), [[5, 6], [9, 9]])
  t.end()
})

test('sends neither changes nor claims in a mute session, and the peer gets synced without them', (t) => {
  const world = new World()
  const [a, b] = [world.host('a'), world.host('b')]
  a.increment('x')
  b.increment('y')
  const link = world.link(a, b, { left: { send: false } })
  world.run(200)
  t.deepEqual([link.changes(a), claims(link, a).length, b.read('x')], [0, 0, 0])
  t.deepEqual([link.changes(b), a.read('y'), a.have('b~1')], [1, 1, 1])
  t.ok(link.left.synced && link.right.synced)
  t.ok(link.messages(a).some((message) => 'a' in message && !('y' in message)), 'it says where it is all the same')
  t.end()
})

test('ignores the claims of a peer that declared itself mute', (t) => {
  const world = new World()
  const b = world.host('b')
  world.probe(b).say(hello('a', 'x', { f: ['mute'] }), made([1, 'a~1'], [3], ['x']), { a: { 1: 3 }, u: 1, y: true })
  t.equal(b.have('a~1'), 0)
  t.end()
})

test('neither sends changes or claims to a deaf session nor accepts any there, and gets synced', (t) => {
  const world = new World()
  const [a, b] = [world.host('a'), world.host('b')]
  a.increment('x')
  b.increment('y')
  const link = world.link(a, b, { left: { receive: false } })
  world.run(200)
  t.deepEqual([link.changes(b), claims(link, b).length, a.read('y'), b.read('x')], [0, 0, 0, 1])
  t.ok(link.left.synced && link.right.synced)
  const probe = world.probe(a, { receive: false }).say(hello('c'), made([1, 'c~1'], [1], ['z']), { a: { 1: 1 }, u: 1, y: true })
  t.deepEqual([a.read('z'), a.have('c~1'), probe.session.state], [0, 0, 'open'], 'though a peer that does not care sends some')
  t.end()
})

test('sends a change together with its expiry and part', (t) => {
  const world = new World()
  const { a, b } = together(world)
  const mood = a.replica.kind('mood')
  a.replica.write(mood, 'x', 'p', 1_800_000_000_000, '3')
  a.replica.write(mood, 'x', '', null, '4')
  world.run(200)
  const name = b.replica.log.names.find('mood', 'x')
  const cells = [...(name?.cells() ?? [])].map(({ part, expire, body }) => [part, expire, body])
  t.deepEqual(cells.sort(), [['', null, '4'], ['p', 1_800_000_000_000, '3']])
  t.equal(name?.expiry?.expire, 1_800_000_000_000, 'the name ends when the latest of them says')
  t.end()
})

test('applies the next claim to vector entries sent during a full pass', slow, (t) => {
  for (let stop = 1_200; stop < 6_000; stop += 230) {
    const world = new World()
    const [left, right] = [world.host('left', { limits: { batchBytes: 400 } }), world.host('right')]
    world.link(left, right, { latencyMs: 5, bytesPerMs: 2 })
    for (let ms = 0; ms < stop; ms += 1) {
      for (let i = 0; i < 2; i += 1) left.increment(`n${(2 * ms + i) % 100}`, 1)
      world.run(1)
    }
    world.run(60_000)
    t.equal(right.have(left.id), left.have(left.id), `stopped at ${stop} ms`)
  }
  t.end()
})
