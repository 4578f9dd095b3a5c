/**
 * Tests adds and clears of sets under seqs that an old journal has used again.
 */
import test from 'tape'
import { link } from '../../../../index.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { plant, replace } from '../../../sim/plant.js'
import { hello, made } from '../../../sim/world.js'
import { FakePeer, storeAt } from '../../../support/stores.js'
import { Pair } from './pair.js'

/** Returns the elements at three hosts, after a peer and a restored host have each cleared the set. */
function clearTwice(): unknown[][] {
  const pair = new Pair()
  const { clock, shelf } = pair
  const [peer, third] = [storeAt(clock, 'peer', { audit: false }), storeAt(clock, 'third', { audit: false })]
  const first = pair.start()
  const unlinks = [link(first, peer), link(first, third)]
  first.set('s').add('old')
  clock.run(300)
  const backup = shelf.copy()
  first.set('s').add('lost')
  clock.run(300)
  unlinks[1]?.()
  first.counter('n').increment()
  clock.run(300)
  unlinks[0]?.()
  peer.set('s').clear()
  shelf.putBack(backup, true)
  const host = pair.start()
  for (const element of ['a', 'b', 'c']) host.set('s').add(element)
  host.set('s').clear()
  for (const other of [peer, third]) {
    link(host, other)
    clock.run(1_000)
  }
  return [host, peer, third].map((store) => store.set('s').values())
}

test("passes on a peer's clear when a clear under reused seqs had superseded it", (t) => {
  t.deepEqual(clearTwice(), [[], [], []])
  t.end()
})

test("finds the planted bug: a peer's clear stays dropped after the clear that superseded it has moved", (t) => {
  t.teardown(plant([replace('which dropped removals a fork stores again', () => () => {})]))
  t.notDeepEqual(clearTwice(), [[], [], []])
  t.end()
})

test("keeps an add when a peer's clear of its reused seq arrived before it", (t) => {
  const pair = new Pair()
  const { clock, shelf, peer } = pair
  pair.run(1, true)
  const backup = shelf.copy()
  const first = pair.start()
  const unlink = link(first, peer)
  first.set('s').add('lost')
  first.counter('n').increment()
  clock.run(300)
  unlink()
  shelf.putBack(backup, true)
  const host = pair.start()
  // This peer is lost before it sends the changes of the host.
  const other = new FakePeer(host.createStream())
  other.say(hello('other'))
  other.say(made([1, 'other~1'], [1], ['s'], [[0, { [replicaOf(host).own.id]: 3 }, {}]], 'set'))
  clock.run(10)
  other.stop()
  host.set('s').add('new')
  link(host, peer)
  clock.run(1_000)
  t.deepEqual([host, peer].map((store) => store.set('s').values()), [['new'], ['new']])
  t.end()
})

for (const who of ['the host', 'a copy']) {
  test(`keeps adds after a fork when ${who} has repeated a peer's clear of many lost adds`, (t) => {
    const pair = new Pair()
    const { clock, shelf, peer } = pair
    pair.run(1, true)
    const backup = shelf.copy()
    const first = pair.start()
    const unlink = link(first, peer)
    for (let i = 0; i < 20; i += 1) first.set('s').add(`lost${i}`)
    first.counter('n').increment()
    clock.run(300)
    unlink()
    shelf.putBack(backup, true)
    const host = pair.start()
    host.counter('n').increment()
    clock.run(300)
    const copied = new Shelf(new Chance(3))
    copied.putBack(shelf.copy(), false)
    const clearer = who === 'a copy' ? storeAt(clock, 'host', { journal: copied.open(clock) }) : host
    // This peer is lost before it sends the changes of the host.
    const other = new FakePeer(clearer.createStream())
    other.say(hello('other'))
    other.say(made([1, 'other~1'], [1], ['s'], [[0, { [replicaOf(host).own.id]: 21 }, {}]], 'set'))
    clock.run(10)
    other.stop()
    clearer.set('s').clear()
    for (const store of new Set([clearer, host])) {
      const end = link(store, peer)
      clock.run(1_000)
      end()
    }
    link(host, peer)
    for (const element of ['a', 'b', 'c']) host.set('s').add(element)
    clock.run(1_000)
    t.deepEqual([host, peer].map((store) => store.set('s').values()), [['a', 'b', 'c'], ['a', 'b', 'c']])
    t.end()
  })
}

for (const isClearedFirst of [false, true]) {
  const when = isClearedFirst ? 'was cleared and has expired' : 'has expired and is used again'
  test(`brings no element back at a fork when its set ${when}`, (t) => {
    const pair = new Pair()
    const { clock, shelf } = pair
    const limits = { graceMs: 100, skewMsMax: 100 }
    const peer = storeAt(clock, 'peer', { limits })
    const first = pair.start({ limits })
    const unlink = link(first, peer)
    first.counter('n').increment()
    clock.run(300)
    const backup = shelf.copy()
    first.set('s').add('old')
    first.counter('n').increment()
    clock.run(300)
    unlink()
    peer.set('s').delete('old')
    shelf.putBack(backup, true)
    const host = pair.start({ limits })
    host.set('s').add('new')
    // This cell adds an element, and removes a lost add. It arrives before the changes of the host.
    const [author, expire] = [replicaOf(host).own.id, clock.date() + 1_000]
    const other = new FakePeer(host.createStream())
    other.say(hello('other'))
    other.say({ ...made([1, 'other~1'], [1], ['s'], [[1, { [author]: 2 }]], 'set'), p: ['=old'] })
    other.say(made([1, 'other~1'], [2], ['keeps its author known']))
    clock.run(10)
    other.stop()
    t.deepEqual(host.set('s').values(), ['new', 'old'])
    if (isClearedFirst) host.set('s').clear()
    for (const store of [host, peer]) store.set('s').extend(expire)
    clock.run(5_000)
    if (!isClearedFirst) host.set('s').add('again', { expire: clock.date() + 60_000 })
    link(host, peer)
    clock.run(1_000)
    const values = isClearedFirst ? [] : ['again']
    t.deepEqual([host, peer].map((store) => [store.set('s').values(), store.counter('n').value]), [[values, 2], [values, 2]])
    t.end()
  })
}
