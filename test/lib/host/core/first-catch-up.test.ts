/**
 * Tests that `coherent` is false while a host has a sign of data that it lacks, although nobody has named that peer.
 */
import test from 'tape'
import { link, type Store, type StoreOptions } from '../../../../index.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Clock, doneIn } from '../../../support/clock.js'
import { FakePeer, join, storeAt } from '../../../support/stores.js'

const doubtsOf = (store: Store): string[] => store.doubts().map(({ host, why }) => `${host} ${why}`)

/** Connects a peer with this many names to a server, and returns a function that cuts the line. */
function visit(clock: Clock, server: Store, host: string, names: number): () => void {
  const peer = storeAt(clock, host)
  for (let i = 0; i < names; i += 1) peer.counter(`${host}/${i}`).increment()
  const stream = server.createStream()
  join(stream, peer.createStream())
  return () => stream.source(true, () => {})
}

test('is not coherent until the data of its first peer has arrived, whatever later peers do', (t) => {
  const clock = new Clock()
  const hub = storeAt(clock, 'hub')
  const told: string[] = []
  hub.on('incoherent', () => void told.push('incoherent')).on('coherent', () => void told.push(`${hub.names('edge/').length}`))
  visit(clock, hub, 'probe', 0)
  clock.run(100)
  visit(clock, hub, 'edge', 2_000)
  clock.run(100)
  visit(clock, hub, 'later', 2_000)
  new FakePeer(hub.createStream()).hello('stuck')
  clock.run(100)
  t.deepEqual([told, hub.coherent], [['incoherent', '2000'], true])
  t.end()
})

test('stays in doubt about a first peer that is slow when another has finished, but never about a visitor', (t) => {
  const clock = new Clock()
  const hub = storeAt(clock, 'hub', { authorize: ({ host }) => host !== 'stranger' || { delete: false } })
  for (const host of ['slow', 'stranger']) new FakePeer(hub.createStream()).hello(host)
  new FakePeer(hub.createStream({ expected: false })).hello('unexpected')
  t.deepEqual(doubtsOf(hub), ['slow unclaimed'])
  visit(clock, hub, 'quick', 1)
  clock.run(100)
  t.deepEqual([hub.coherent, doubtsOf(hub)], [false, ['slow unclaimed']])
  hub.forget('slow')
  t.equal(hub.coherent, true)
  t.end()
})

test('stays in doubt when its first peer leaves in the middle, until a peer has brought data', (t) => {
  const clock = new Clock()
  const hub = storeAt(clock, 'hub')
  hub.once('change', visit(clock, hub, 'edge', 2_000))
  clock.run(100)
  visit(clock, hub, 'probe', 0)
  clock.run(100)
  t.deepEqual(doubtsOf(hub), ['edge disconnected'])
  visit(clock, hub, 'other', 1)
  clock.run(100)
  t.equal(hub.coherent, true)
  t.end()
})

test('is coherent a minute after its first peer has come, when that peer never finishes or never returns', (t) => {
  for (const isLeaving of [true, false]) {
    const clock = new Clock()
    const hub = storeAt(clock, 'hub')
    let isTold = false
    hub.on('coherent', () => void (isTold = true))
    if (isLeaving) hub.once('change', visit(clock, hub, 'page', 2_000))
    for (let second = 0; second < 59; second += 1) {
      if (!isLeaving) new FakePeer(hub.createStream({ onEnd: () => {} })).hello(`stuck${second}`)
      clock.run(1_000)
    }
    t.equal(hub.coherent, false)
    clock.run(1_100)
    t.deepEqual([hub.coherent, isTold], [true, true])
  }
  t.end()
})

test('doubts only its expected peers when it has some', (t) => {
  const clock = new Clock()
  const hub = storeAt(clock, 'hub')
  new FakePeer(hub.createStream()).hello('early')
  link(hub, storeAt(clock, 'twin'))
  clock.run(1_000)
  new FakePeer(hub.createStream()).hello('late')
  t.deepEqual([hub.coherent, doubtsOf(hub)], [true, []])
  t.end()
})

test("stays coherent at its first visitor when it has started with its journal's data", async (t) => {
  const [clock, shelf] = [new Clock(), new Shelf(new Chance(1), { durable: 'sync' })]
  const first = storeAt(clock, 'hub', { journal: shelf.open(clock) })
  first.counter('calls').increment()
  await doneIn(clock, 2_000, first.close())
  const hub = storeAt(clock, 'hub', { journal: shelf.open(clock) })
  new FakePeer(hub.createStream()).hello('stuck')
  t.equal(hub.coherent, true)
})

test("is not coherent after a restart until it has a member's list, when it has known members", async (t) => {
  const [clock, shelf] = [new Clock(), new Shelf(new Chance(1), { durable: 'sync' })]
  const start = (): Store => storeAt(clock, 'alpha', { expect: 'all', journal: shelf.open(clock) })
  const restart = async (store: Store): Promise<Store> => {
    await doneIn(clock, 2_000, store.close())
    return start()
  }
  let alpha = await restart(start())
  t.equal(alpha.coherent, true, 'a host that has always been alone')
  const [beta, gamma] = ['beta', 'gamma'].map((host) => storeAt(clock, host, { expect: 'all' })) as [Store, Store]
  join(beta.createStream(), gamma.createStream())
  join(alpha.createStream(), beta.createStream())
  clock.run(2_000)
  alpha = await restart(await restart(alpha))
  t.deepEqual(doubtsOf(alpha).sort(), ['beta missing', 'gamma missing'])
  beta.counter('calls').increment()
  join(alpha.createStream(), gamma.createStream())
  clock.run(6_000)
  t.deepEqual(alpha.counter('calls').read(), { coherent: true, value: 1 })
  for (const store of [beta, gamma]) await doneIn(clock, 2_000, store.close({ leave: true }))
  clock.run(2_000)
  t.equal((await restart(alpha)).coherent, true, 'members that have left are forgotten')
})

test('is coherent alone, also after later restarts, once the members of its earlier run are forgotten', async (t) => {
  const [clock, shelf] = [new Clock(), new Shelf(new Chance(1), { durable: 'sync' })]
  const start = (): Store => storeAt(clock, 'alpha', { expect: 'all', journal: shelf.open(clock) })
  const [first, beta] = [start(), storeAt(clock, 'beta', { expect: 'all' })]
  join(first.createStream(), beta.createStream())
  clock.run(2_000)
  for (const store of [beta, first]) await doneIn(clock, 2_000, store.close())
  const second = start()
  t.deepEqual(doubtsOf(second), ['beta missing'])
  second.forget('beta')
  t.equal(second.coherent, true)
  clock.run(100)
  await doneIn(clock, 2_000, second.close())
  t.equal(start().coherent, true)
})

test('is not coherent when it keeps the names of servers from an expected peer that may be a server', async (t) => {
  t.capture(process, 'emitWarning')
  const cases: [StoreOptions['authorize'], string[]][] = [
    [() => ({ sets: false }), ['b visitor']],
    [() => ({ sets: false, server: false }), []],
    [() => ({ sets: false, server: true }), []]
  ]
  for (const [authorize, doubts] of cases) {
    const clock = new Clock()
    const a = storeAt(clock, 'a', { authorize })
    link(a, storeAt(clock, 'b'))
    visit(clock, a, 'page', 0)
    clock.run(1_000)
    t.deepEqual([a.counter('_server/hits').increment().coherent, doubtsOf(a)], [doubts.length === 0, doubts])
    t.ok(await doneIn(clock, 1_000, a.ready()), 'ready does not wait for that')
  }
})
