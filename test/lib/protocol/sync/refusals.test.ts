/**
 * Tests how a session refuses changes, requests them again, and stores changes of unknown kinds.
 */
import test from 'tape'
import { limits } from '../../../../lib/base/limits.js'
import { registers } from '../../../../lib/protocol/kinds/register.js'
import { digestOf } from '../../../../lib/protocol/sync/vectors/vector-digest.js'
import { counter } from '../../../sim/host.js'
import { elementsAfterRefusedClear, heardOnceThereIsRoom, lackedAfterTwoRefusals } from '../../../sim/stories.js'
import { fast, hello, made, met, together, World } from '../../../sim/world.js'

test('reports a refusal’s code to the sender, puts both in doubt, and ignores claims about the author', (t) => {
  const world = new World()
  const [a, b] = [world.host('a'), world.host('b', { limits: { nameBytesMax: 4 } })]
  a.increment('x')
  a.increment('long name')
  a.increment('y')
  const link = world.link(a, b)
  world.run(200)
  t.deepEqual([b.refused, a.refused], [[['name', 1, 'us']], [['name', 1, 'peer']]])
  t.deepEqual([b.read('x'), b.read('y'), b.have('a~1')], [1, 1, 1])
  t.deepEqual(b.replica.log.author('a~1')?.held.ranges(), [[3, 3]])
  t.deepEqual([a.doubts, b.doubts].map(([doubt]) => doubt?.why), ['refused', 'refused'])
  t.equal(link.right.state, 'open')
  link.cut()
  const again = world.link(a, b)
  world.run(200)
  t.equal(again.changes(a), 1, 'the next session tries it again')
  t.deepEqual(a.doubts.map(({ why }) => why), ['refused'])
  t.end()
})

test('reports a change that is refused again only when its code differs', (t) => {
  const { world, probe } = met({ nameBytesMax: 4 })
  const reportsAfter = (change: object): unknown[] => {
    probe.say(change)
    world.run(limits.haveMs)
    return probe.hear().filter((message) => 'a' in message).map(({ r }) => r)
  }
  const invalid = [[-1, 0]]
  t.deepEqual(reportsAfter(made([1, 'a~1'], [1], ['x'], invalid)), [{ body: 1 }])
  t.deepEqual(reportsAfter(made(1, [1], ['x'], invalid)), [], 'the same change, as an audit resends it')
  t.deepEqual(reportsAfter(made(1, [2], ['x'], invalid)), [{ body: 1 }], 'a newer change of that cell')
  t.deepEqual(reportsAfter(made(1, [2], ['long name'])), [{ name: 1 }], 'the same seq with another code')
  t.end()
})

test('forgets a refusal once a newer change of its cell is held', (t) => {
  const world = new World()
  const b = world.host('b')
  const probe = world.probe(b).say(hello('a'), made([1, 'a~1'], [1, 2], ['x', 'y'], [[-1, 0], [1, 0]]), {
    a: { 1: 2 },
    u: 2,
    y: true
  })
  t.deepEqual([b.refused, b.have('a~1')], [[['body', 1, 'us']], 0])
  probe.say(made(1, [3], ['x']), { a: { 1: 3 }, u: 3, y: true })
  t.equal(b.have('a~1'), 3)
  t.equal(probe.session.refusals.standing().size, 0)
  t.end()
})

test('ignores claims for dropped adds after refusing a set’s clear, and gets the adds from other hosts', (t) => {
  t.deepEqual(elementsAfterRefusedClear(), ['element'])
  t.end()
})

test('ignores claims for a register’s dropped cells while it lacks the write that they have lost against', (t) => {
  const cell = (author: unknown, seq: number, body: unknown[], kind = 'register'): object =>
    made(author, [seq], ['title'], [body], kind)
  const deleter = [2, 'deleter~1']
  const [clear, marker] = [cell(deleter, 1, [6]), cell(deleter, 2, [5], '-register')]
  const refused = cell(deleter, 3, [7, 'x'.repeat(200)])
  /** The writer's first change has the stamp 5, and the peer has dropped it. */
  const claimedAfter = (...changes: object[]): number => {
    const world = new World()
    const register = registers.create({ ...limits, bodyBytesMax: 100 })
    const b = world.host('b', { kinds: [counter, register, register.markers] })
    const claim = { a: { 1: 2, 2: 3 }, u: changes.length + 1, y: true }
    world.probe(b).say(hello('a'), made([1, 'writer~1'], [2], ['n']), ...changes, claim)
    t.deepEqual(b.refused, [['body', 1, 'us']])
    return b.have('writer~1')
  }
  t.deepEqual([claimedAfter(marker, refused), claimedAfter(refused, marker)], [0, 0])
  t.deepEqual([claimedAfter(clear, marker, refused), claimedAfter(refused)], [0, 0], 'any write may have dropped a cell')
  t.end()
})

test('accepts claims about other authors after refusing an add to a set', (t) => {
  const { b, probe } = met({ cellsMax: 1 })
  const add = { ...made([2, 'x~1'], [1], ['set'], [[1, {}]], 'set'), p: ['=element'] }
  probe.say({ a: {}, u: 0 }, made([1, 'y~1'], [2], ['n']), add, { a: { 1: 2, 2: 1 }, u: 2, y: true })
  t.deepEqual([b.refused, b.have('x~1'), b.have('y~1')], [[['room', 1, 'us']], 0, 2])
  t.end()
})

test('requests and receives refused changes when there is room again', (t) => {
  const world = new World()
  const [a, b] = [world.host('a'), world.host('b', { limits: { cellsMax: 2 } })]
  for (const name of ['1', '2', '3', '4']) a.increment(name)
  const link = world.link(a, b)
  world.run(200)
  t.deepEqual([b.refused, b.replica.log.size], [[['room', 2, 'us']], 2])
  world.run(20_000)
  t.deepEqual(link.messages(b).filter((message) => 'w' in message), [], 'not before there is room')
  b.replica.limits.cellsMax = 3
  b.replica.askAgain()
  world.run(200)
  t.deepEqual([b.replica.log.size, b.have('a~1')], [3, 3])
  b.replica.limits.cellsMax = 4
  b.replica.askAgain()
  world.run(200)
  t.equal(b.replica.log.size, 3, 'questions wait for each other')
  world.run(b.replica.limits.askMs)
  t.deepEqual([b.replica.log.size, b.have('a~1'), a.doubts, b.doubts], [4, 4, [], []])
  t.end()
})

test('requests an author beyond authorsMax once another author is forgotten', (t) => {
  t.ok(heardOnceThereIsRoom())
  t.end()
})

test('forgets a refused add that another host has removed, once there is room', (t) => {
  const world = new World({ hosts: { audit: false } })
  const [x, y, full] = [world.host('x'), world.host('y'), world.host('full', { limits: { cellsMax: 2 } })]
  world.link(x, y, fast)
  const link = world.link(y, full, fast)
  x.increment('a')
  x.increment('b')
  world.run(200)
  x.add('set', 'element')
  world.run(200)
  x.increment('a')
  y.delete('set', 'element')
  world.run(200)
  t.deepEqual([y, full].map(({ doubts }) => doubts[0]?.why), ['refused', 'refused'])
  full.makeSpace()
  world.run(20_000)
  t.deepEqual([y.doubts, full.doubts, link.right.refusals.standing().size, full.have(x.id)], [[], [], 0, 4])
  const { length } = link.messages(full).filter((message) => 'w' in message)
  world.run(60_000)
  t.equal(link.messages(full).filter((message) => 'w' in message).length, length, 'then it asks no more')
  t.end()
})

test('becomes coherent after more refusals than it records, once there is room for all', (t) => {
  const world = new World({ hosts: { audit: false } })
  const [a, full] = [world.host('a'), world.host('full', { limits: { cellsMax: 1, refusalsMax: 2 } })]
  for (let i = 0; i < 9; i += 1) a.increment(`n${i}`)
  world.link(a, full, fast)
  world.run(200)
  t.deepEqual(a.refused, [['room', 8, 'peer']])
  full.makeSpace()
  world.run(20_000)
  t.deepEqual([full.cells().size, a.doubts, full.doubts], [9, [], []])
  a.increment('n0')
  a.increment('n0')
  world.run(200)
  t.equal(full.have(a.id), 11, 'claims are believed again')
  t.end()
})

test('keeps requesting a change that was refused again', (t) => {
  t.equal(lackedAfterTwoRefusals(), 0)
  t.end()
})

test('answers a request for names with all their cells, regardless of the vector', (t) => {
  const world = new World()
  const { a, b } = together(world)
  for (const name of ['x', 'y', 'z']) a.increment(name)
  b.increment('y')
  world.run(200)
  const probe = world.probe(a).say(hello('c', digestOf(a.replica.log)))
  probe.hear()
  probe.say({ w: {}, n: [['counter', 'y'], ['counter', 'nobody'], ['nothing', 'y']] })
  const heard = probe.hear()
  t.deepEqual(heard.flatMap(({ n }) => n ?? []), ['y', 'y'])
  t.deepEqual(heard.at(-1), { a: {}, u: 2, y: true }, 'and a claim follows')
  t.end()
})

test('accepts an own change that it no longer holds', (t) => {
  const world = new World()
  const a = world.host('a')
  for (const name of ['y', 'y', 'y', 'x', 'y']) a.increment(name, 3)
  a.replica.drop(a.replica.log.names.find('counter', 'x')!.find(a.replica.own, '')!)
  t.equal(a.read('x'), 0)
  world.probe(a).say(hello('b'), made([1, 'a~1'], [4], ['x'], [[3, 0]]))
  t.deepEqual([a.read('x'), a.have('a~1')], [3, 5])
  t.end()
})

test('gets back the changes of an earlier life, and adds new writes to them', (t) => {
  const world = new World()
  const { a, b, link } = together(world)
  a.increment('x', 10)
  world.run(200)
  link.cut()
  const later = world.host('a', { life: () => '2' })
  later.increment('x', 5)
  world.link(later, b)
  world.run(200)
  t.deepEqual([later.read('x'), b.read('x'), later.have('a~1')], [15, 15, 1])
  t.end()
})

test('stores and forwards a change of an unknown kind unchanged', (t) => {
  const world = new World()
  const [relay, end] = [world.host('relay'), world.host('end')]
  const body = { deep: [1, { two: null }], text: 'é' }
  world.probe(relay).say(hello('new'), { ...made([1, 'new~1'], [1], ['x'], [body], 'later'), p: ['part'], e: [0] })
  const link = world.link(relay, end)
  world.run(200)
  const [sent] = link.messages(relay).filter(({ k }) => k === 'later')
  t.deepEqual(sent, { s: 2, k: 'later', q: [1], n: ['x'], c: [body], p: ['part'], e: [0] })
  t.deepEqual(end.replica.log.names.find('later', 'x')?.size, 1)
  t.end()
})

test('reports the end of a refusal when another session delivered the change', (t) => {
  const world = new World()
  const [a, b, c] = [world.host('a'), world.host('b', { limits: { cellsMax: 1 } }), world.host('c')]
  b.increment('own')
  a.increment('x')
  // Nobody is expected at b, so that nothing else has it look at its refusals.
  const link = world.link(a, b, { left: { expected: true }, right: { expected: false } })
  world.run(1_000)
  t.deepEqual(a.doubts.map(({ why }) => why), ['refused'])
  b.replica.limits.cellsMax = 100
  world.link(a, c)
  world.run(500)
  world.link(c, b, { left: { expected: false }, right: { expected: false } })
  world.run(5_000)
  t.deepEqual([...link.left.refusedByPeer], [])
  t.deepEqual(a.doubts, [])
  t.end()
})

test('requests authors beyond refusalsMax too when there is room again', (t) => {
  const world = new World()
  const relay = world.host('relay')
  const full = world.host('full', { limits: { cellsMax: 1, refusalsMax: 1, askMs: 10 } })
  full.increment('own')
  for (const name of 'uvwxyz') {
    const writer = world.host(name)
    writer.increment(name)
    world.link(relay, writer)
  }
  world.run(500)
  world.link(relay, full)
  world.run(500)
  full.replica.limits.cellsMax = 100
  full.replica.askAgain()
  world.run(15_000)
  t.deepEqual([full.replica.log.size, [...full.replica.sessions].map(({ refusals }) => refusals.empty)], [7, [true]])
  t.end()
})

test('copies bodies of unknown kinds, so that no stream or reader can change them', (t) => {
  const world = new World()
  const a = world.host('a')
  const body = { deep: [1] }
  const probe = world.probe(a).say(hello('b'), { a: {}, u: 0 })
  probe.session.receive(made([1, 'b~1'], [1], ['x'], [body], 'mood'), world.now)
  body.deep.push(2)
  const change = [...a.replica.log.cells()][0]
  t.deepEqual(a.replica.kind('mood').encode(change?.body, ''), { deep: [1] })
  t.end()
})

test('remembers a refusal, but not the author, when none of its changes is stored', (t) => {
  const world = new World()
  const a = world.host('a')
  const probe = world.probe(a).say(hello('b'), { a: {}, u: 0 })
  for (let i = 1; i <= 1_000; i += 1) probe.say(made([i, `invented${i}~1`], [1], ['x'], ['no body']))
  t.equal(a.replica.log.authorsSize, 1, 'our own')
  probe.say(made(5, [3], ['y']), { a: { 5: 3 }, u: 1_001, y: true })
  t.equal(a.read('y'), 1)
  t.equal(a.have('invented5~1'), 0, 'the claim is not believed: seq 1 was refused')
  probe.session.end(null)
  const deaf = world.probe(a, { receive: false }).say(
    hello('c'),
    { a: {}, u: 0 },
    made([1, 'unheard~1'], [1], ['x']),
    made(1, [2], ['x'])
  )
  t.deepEqual([deaf.session.state, a.replica.log.author('unheard~1')], ['open', undefined], 'nor does what we do not listen to')
  t.end()
})
