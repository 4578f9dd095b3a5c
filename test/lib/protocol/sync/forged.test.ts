/**
 * Tests that a forged change, which may stay until an audit, blocks no other change of its author.
 */
import test from 'tape'
import { afterForged, forgedUnder, heardBehindRelay } from '../../../sim/forgery-stories.js'
import { faultsIn, seedsOf, toldOf } from '../../../sim/seeds.js'
import { theftHistory } from '../../../sim/forged-authors.js'
import { World, hello, made, together } from '../../../sim/world.js'
import { ModelHost, type Fact } from '../../../support/model.js'
import { slow } from '../../../support/slow.js'

test('forwards both changes that share an author and seq, in frames of any size', (t) => {
  for (const batchBytes of [1, 150, 65_536]) {
    const world = new World()
    const [relay, end] = [world.host('relay', { limits: { batchBytes } }), world.host('end')]
    world.probe(relay).say(
      hello('foe'),
      ...['w', 'x', 'y', 'z'].map((name) => made([1, 'α~1'], [2], [name], [[1, 0]])),
      made(1, [1, 2], ['v', 'u'], [[1, 0], [1, 0]])
    )
    world.link(relay, end)
    world.run(1_000)
    t.deepEqual(
      ['u', 'v', 'w', 'x', 'y', 'z'].map((name) => end.read(name)),
      [1, 1, 1, 1, 1, 1],
      `batchBytes ${batchBytes}, caught up`
    )
    for (const name of ['p', 'q']) {
      world.probe(relay).say(hello(name), made([1, 'α~1'], [9], [name], [[1, 0]]))
      world.run(1_000)
    }
    t.deepEqual([end.read('p'), end.read('q'), end.ends], [1, 1, []], 'and live')
  }
  t.end()
})

test('sends all own changes to a peer that reports too many, and counts none as acknowledged', (t) => {
  const world = new World()
  const a = world.host('a')
  for (const name of ['x', 'y']) a.increment(name)
  for (const said of [{ a: { 'a~1': 3 }, u: 0 }, { a: { 'a~1': 1 }, d: { 'a~1': [[7, 7]] as [number, number][] }, u: 0 }]) {
    const probe = world.probe(a).say(hello('b'), said)
    t.deepEqual(probe.hear().flatMap(({ n }) => n ?? []), ['x', 'y'])
    t.equal(probe.session.peer?.covers(a.replica.own, 1), false)
    probe.say({ a: { 'a~1': 2 }, u: 0 })
    t.equal(probe.session.peer?.covers(a.replica.own, 2), true, 'unlike what it states rightly')
  }
  t.end()
})

test('still sends a real change to a peer that forged one with its seq', (t) => {
  const world = new World()
  const { a, b } = together(world)
  world.probe(b).say(hello('foe'), made([1, 'a~1'], [1], ['junk'], [[5, 0]]))
  world.run(200)
  a.increment('x')
  world.run(200)
  t.deepEqual([a.read('junk'), b.read('junk'), b.read('x')], [0, 5, 1])
  t.end()
})

test('keeps an own change when a forged one reuses a seq of another cell', (t) => {
  const world = new World()
  const a = world.host('a')
  for (const name of ['x', 'y']) a.increment(name)
  world.probe(a).say(hello('foe'), made([1, 'a~1'], [2], ['x'], [[900, 0]]))
  t.deepEqual([a.read('x'), a.refused], [1, [['impostor', 1, 'us']]])
  t.end()
})

test('refuses a forged write of a register, but no real one, when its own cell has been overwritten', (t) => {
  const a = new ModelHost('a')
  for (const value of [1, 2]) a.assign('x', value)
  const [first, last] = a.facts as [Fact, Fact]
  const [stamp] = last.body as [number]
  a.learn({ ...last, author: 'b~1', body: [stamp + 1, 'b'] })
  t.deepEqual(a.live().map(({ author }) => author), ['b~1'], 'the own cell is dropped')
  t.deepEqual([a.learn(first), a.learn(last)], ['lacked', 'lacked'], 'a peer may bring back the real writes')
  t.deepEqual([a.learn({ ...first, body: [stamp + 2, 'forged'] }), a.read('register', 'x')], ['impostor', '"b"'])
  t.end()
})

test('replaces a forged count by the real one when its seq is unused, and adds both when it has the highest seq', (t) => {
  for (const seq of [2, 3, 1_000, 2 ** 40]) t.deepEqual(forgedUnder(seq), [[5, 5], [6, 6]], `seq ${seq}`)
  t.deepEqual(forgedUnder(Number.MAX_SAFE_INTEGER), [[900, 900], [901, 901]])
  t.end()
})

test('forwards a new change that was claimed as held, and rebuilds its author’s vector entry', (t) => {
  const world = new World()
  const [a, b, c] = [world.host('a'), world.host('b'), world.host('c')]
  const probes = [b, c].map((host) =>
    world.probe(host).say(hello('foe'), made([1, 'a~1'], [50], ['junk'], [[0, 0]]), { a: { '1': 50 }, u: 1, y: true })
  )
  t.deepEqual([b, c].map((host) => host.have('a~1')), [50, 50])
  world.link(b, c)
  world.run(200)
  world.link(a, b)
  a.increment('x')
  world.run(200)
  t.deepEqual([b, c].map((host) => [host.read('x'), host.replica.sessions.falseClaims.misled]), [[1, 1], [1, 1]])
  t.deepEqual([b.have('a~1'), b.replica.log.author('a~1')?.held.seen], [1, 50], 'what a itself claims is believed')
  t.equal(probes.every(({ session }) => session.state === 'open'), true)
  t.end()
})

test('repairs new writes by an audit when a forged seq and a false claim have hidden them behind a relay', (t) => {
  t.deepEqual(heardBehindRelay(), [1, 1])
  t.end()
})

test('takes the later expiry and drops nothing when a held change returns with a past and a future expiry', (t) => {
  const world = new World()
  const { a, b } = together(world)
  a.increment('x')
  world.run(200)
  const far = world.now + 3_600_000
  world.probe(b).say(hello('foe'), { ...made([1, 'a~1'], [1], ['x']), e: [[far, 1]] })
  world.run(200)
  t.deepEqual([a.read('x'), b.read('x'), b.replica.log.names.find('counter', 'x')?.expiry?.expire], [1, 1, far])
  t.end()
})

test('delivers new writes of every host after random histories with forgers', slow, (t) => {
  const seeds = seedsOf(400)
  t.deepEqual(faultsIn(seeds, theftHistory), [], toldOf(seeds))
  t.end()
})

test('overwrites a forged clear when another host has cleared the set before', (t) => {
  const state = { values: [['new'], ['new'], ['new']], doubts: 0, hasNewLife: false }
  for (const seq of [2, 50]) t.deepEqual(afterForged('a clear of a cleared set', seq), state, `seq ${seq}`)
  t.end()
})

test('overwrites a forged value when another host has deleted the register before', (t) => {
  const state = { values: [undefined, undefined, undefined], doubts: 0, hasNewLife: false }
  for (const seq of [2, 50]) t.deepEqual(afterForged('a value of a deleted register', seq), state, `seq ${seq}`)
  t.end()
})

test('agrees with its peers when its answer to a forgery is superseded', (t) => {
  const state = { values: [['new'], ['new'], ['new']], doubts: 0 }
  t.deepEqual(afterForged('a removal beside a clear of future adds', 2), { ...state, hasNewLife: true }, 'a used seq')
  t.deepEqual(afterForged('a removal beside a clear of future adds', 50), { ...state, hasNewLife: false }, 'an unused seq')
  t.end()
})
