/**
 * Tests unconfirmed writes that reach peers through a copy of the journal, or an export.
 */
import { setImmediate } from 'node:timers/promises'
import test from 'tape'
import { createBus, createGossip, createStore, link, type Store } from '../../../../index.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { FakePeer, storeAt } from '../../../support/stores.js'
import { Pair } from './pair.js'

test('sends new writes over a one-way stream to a peer that imported the export', async (t) => {
  const pair = new Pair()
  pair.run(1, false)
  const host = pair.start()
  host.counter('n').increment(10)
  const text = await pair.export(host)
  t.deepEqual([text.trim().split('\n').length, (await pair.peer.importFrom(text)).kept], [2, 1], 'one line for one cell')
  host.counter('n').increment(100)
  const [near, far] = [host.createStream({ receive: false }), pair.peer.createStream()]
  near.sink(far.source)
  far.sink(near.source)
  pair.clock.run(300)
  t.deepEqual([pair.peer.counter('n').value, pair.peer.names().length, pair.peer.statistics().cells], [111, 1, 1])
})

test('syncs two restarted hosts when each has imported unconfirmed writes of the other', async (t) => {
  const pair = new Pair()
  const { clock, chance } = pair
  const shelf = new Shelf(new Chance(3), { writeMs: 0.01 })
  const startOther = (): Store => storeAt(clock, 'other', { journal: shelf.open(clock), random: () => chance.next() })
  startOther().counter('n').increment(100)
  pair.run(100, false)
  shelf.crash()
  const [host, other] = [pair.start(), startOther()]
  for (const store of [host, other]) store.counter('n').increment()
  for (const [from, to] of [[host, other], [other, host]] as const) {
    const imported = to.importFrom(await pair.export(from))
    while (await Promise.race([imported, setImmediate()]) === undefined) clock.run(1)
  }
  for (const store of [host, other]) store.counter('n').increment(10)
  link(host, other)
  clock.run(1_000)
  t.deepEqual([host, other].map((store) => [store.counter('n').value, store.coherent]), [[222, true], [222, true]])
})

for (const start of ['that start', 'a later start']) {
  test(`counts an imported write once when the peer has deleted all that the backup lacks of ${start}`, async (t) => {
    const pair = new Pair()
    const { clock, shelf, peer } = pair
    let first = pair.start()
    first.counter('n').increment()
    clock.run(300)
    const backup = shelf.copy()
    if (start === 'a later start') first = pair.start()
    const unlink = link(first, peer)
    first.set('s').add('lost')
    clock.run(300)
    unlink()
    peer.set('s').clear()
    shelf.putBack(backup, true)
    const host = pair.start()
    host.counter('n').increment(10)
    const imported = peer.importFrom(await pair.export(host))
    while (await Promise.race([imported, setImmediate()]) === undefined) clock.run(1)
    link(host, peer)
    clock.run(1_000)
    t.deepEqual([host, peer].map((store) => store.counter('n').value), [11, 11])
  })
}

for (const [action, expected] of [['counts', 111], ['deletes', 10]] as const) {
  test(`keeps lost counts when a restored host ${action}, and its export reaches the peer first`, async (t) => {
    const pair = new Pair()
    const { clock, shelf, peer } = pair
    pair.run(1, true)
    const backup = shelf.copy()
    pair.run(10, true)
    shelf.putBack(backup, true)
    const host = pair.start()
    host.counter('n').increment(100)
    if (action === 'deletes') host.delete({ kind: 'counter', name: 'n' })
    const imported = peer.importFrom(await pair.export(host))
    while (await Promise.race([imported, setImmediate()]) === undefined) clock.run(1)
    t.equal(peer.counter('n').value, expected, 'after the import')
    link(host, peer)
    clock.run(1_000)
    t.deepEqual([host, peer].map((store) => store.counter('n').value), [expected, expected])
  })
}

for (const isOld of [false, true]) {
  test(`${isOld ? 'begins a new' : 'keeps its'} life when a peer without timelines has ${isOld ? 'another' : 'the same'} change under a seq`, (t) => {
    const pair = new Pair()
    pair.run(1, true)
    pair.run(10, false)
    const host = pair.start()
    const { id } = replicaOf(host).own
    const lives: string[] = []
    host.on('life', ({ before }) => lives.push(before))
    new FakePeer(host.createStream()).hello().say({ s: [0, id], k: 'counter', q: [2], n: ['n'], c: [isOld ? 101 : 11] })
    pair.clock.run(300)
    t.deepEqual([host.counter('n').value, lives], isOld ? [111, [id]] : [11, []])
    t.end()
  })
}

test('counts each write once when a copy with an event forks twice', (t) => {
  const pair = new Pair()
  const { clock, shelf, peer } = pair
  pair.run(1, true)
  const first = shelf.copy()
  pair.run(10, true)
  shelf.putBack(first, true)
  pair.run(100, false)
  const second = shelf.copy()
  pair.run(1_000, true)
  shelf.putBack(second, true)
  const gossip = createGossip({ host: 'host', time: clock, now: clock.date, journal: shelf.open(clock) })
  const host = createStore({ gossip })
  createBus({ gossip }).emit('said', 'it')
  host.counter('n').increment(10_000)
  clock.run(300)
  const copied = new Shelf(new Chance(3))
  copied.putBack(shelf.copy(), false)
  const unlink = link(storeAt(clock, 'host', { journal: copied.open(clock) }), peer)
  clock.run(1_000)
  unlink()
  link(host, peer)
  clock.run(1_000)
  t.deepEqual([host, peer].map((store) => store.counter('n').value), [11_111, 11_111])
  t.end()
})

for (const importer of ['the peer', 'the host'] as const) {
  for (const when of ['before', 'after'] as const) {
    test(`counts each write once when ${importer} imports an export from a full disk ${when} the crashed host has gone on`, async (t) => {
      for (const isBatchLost of [true, false]) {
        const pair = new Pair()
        const { clock, shelf, peer } = pair
        const first = pair.start().on('unwritable', () => {})
        const unlink = link(first, peer)
        for (const name of ['n', 'm']) first.counter(name).increment()
        clock.run(300)
        unlink()
        shelf.full = true
        for (const name of ['n', 'm', 'n']) first.counter(name).increment(10)
        clock.run(300)
        const text = await pair.export(first)
        shelf.full = false
        // Otherwise the crash keeps a part of the failed batch.
        if (isBatchLost) shelf.putBack(shelf.copy(), true)
        const host = pair.start()
        const rescue = async (): Promise<void> => {
          const imported = (importer === 'the peer' ? peer : host).importFrom(text)
          while (await Promise.race([imported, setImmediate()]) === undefined) clock.run(1)
        }
        if (when === 'before') await rescue()
        host.counter('n').increment(100)
        link(host, peer)
        clock.run(1_000)
        if (when === 'after') await rescue()
        clock.run(1_000)
        t.deepEqual([host, peer].flatMap((store) => ['n', 'm'].map((name) => store.counter(name).value)), [121, 11, 121, 11])
      }
    })
  }
}
