/**
 * Tests the bounds and the input of timelines, and the option `restored`. Random histories of
 * backups are in test/sim/restored.test.ts.
 */
import test from 'tape'
import { createStore } from '../../../../index.js'
import { startsMax } from '../../../../lib/protocol/lives/timeline.js'
import { interimMax } from '../../../../lib/protocol/lives/unconfirmed-writes.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { hello, made } from '../../../sim/world.js'
import { slow } from '../../../support/slow.js'
import { FakePeer } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import { Pair } from './pair.js'

test('counts unsent writes of a backup once while the peer remembers their start, and always with restored', (t) => {
  const countAfter = (starts: number, restored: boolean): number => {
    const pair = new Pair()
    pair.run(1, true)
    pair.run(1_000, false)
    const backup = pair.shelf.copy()
    for (let i = 0; i < starts; i += 1) pair.run(1, true)
    pair.shelf.putBack(backup, true)
    return pair.run(0, true, { restored }) - starts
  }
  t.equal(countAfter(startsMax - 1, false), 1_001)
  t.equal(countAfter(startsMax, false), 2_001, 'the limit that spec/timelines.md names')
  t.equal(countAfter(startsMax, true), 1_001)
  t.end()
})

test('keeps the journal of a host without peers bounded, however often it starts', slow, (t) => {
  const pair = new Pair()
  const [often, moreOften] = [1, 2].map(() => {
    for (let i = 0; i < startsMax + 5; i += 1) pair.run(1, false)
    return pair.shelf.copy().size
  })
  t.equal(moreOften, often)
  const cells = interimMax + 1
  for (let start = 0; start < 2; start += 1) {
    const host = pair.start()
    for (let i = 0; i < cells; i += 1) host.counter(`n${i}`).increment()
    pair.clock.run(100)
  }
  t.equal(
    [...pair.shelf.copy().keys()].filter((key) => key.startsWith('u')).length,
    interimMax + 1,
    'the first content of a cell is no interim one'
  )
  t.equal(pair.run(0, true), 2 * (startsMax + 5))
  t.deepEqual([...pair.shelf.copy().keys()].filter((key) => /^[uw]/.test(key)), [], 'a confirmation removes them')
  t.end()
})

test('continues the new author after a start with restored, even if that start wrote nothing', (t) => {
  const pair = new Pair()
  pair.run(5, true)
  const [first, told, next] = [false, true, false].map((restored) => {
    const host = pair.start({ restored })
    pair.clock.run(10)
    return replicaOf(host).own.id
  })
  t.deepEqual([told === first, next === told, pair.run(1, true)], [false, true, 6])
  t.equal(thrown(() => createStore({ host: 'host', restored: true })), 'ERR_OPTION', 'it needs a journal')
  t.end()
})

test('takes the changes of a frame or an export whose timeline is not valid', async (t) => {
  const wrong: unknown[] = [
    0,
    'a',
    {},
    [],
    [null],
    [['a']],
    [['A', 1]],
    [['a', 0]],
    [['a', 2], ['b', 2]],
    [[['a', 1]]],
    [null, ['a', 1]]
  ]
  const { clock, peer } = new Pair()
  const hand = new FakePeer(peer.createStream()).say(hello('hand'))
  wrong.forEach((i, at) => hand.say({ ...made([1, 'hand~1'], [at + 1], ['sent'], [at + 1]), i }))
  clock.run(100)
  const lines = wrong.map((value, at) => {
    return { author: 'file~1', seq: at + 1, kind: 'counter', name: 'read', body: at + 1, starts: value, since: value, was: value }
  })
  const { refused } = await peer.importFrom(
    [{ pullGossip: 'changes', version: 1 }, ...lines].map((line) => `${JSON.stringify(line)}\n`)
  )
  t.deepEqual([peer.counter('sent').value, peer.counter('read').value, refused], [wrong.length, wrong.length, {}])
})
