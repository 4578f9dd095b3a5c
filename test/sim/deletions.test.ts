/**
 * Plays random histories with deletions, and checks that they find the planted bugs. Those with hosts
 * of the released version are in test/release/deletion.test.ts.
 */
import test from 'tape'
import { link } from '../../index.js'
import { Chance } from '../../addons/sim/chance.js'
import { Shelf } from '../../addons/sim/journal.js'
import { Clock } from '../support/clock.js'
import { slow } from '../support/slow.js'
import { storeAt } from '../support/stores.js'
import { deletionHistory } from './deletions.js'
import { find } from './mutations.js'
import { deletionMutations } from './mutations/deletion.js'
import { restoredHistory } from './restored.js'
import { faultsIn, knownSeeds, seedsOf, testOnce, toldOf } from './seeds.js'

const histories = {
  'partitions last for a year': (seed: number) => deletionHistory(seed),
  'names expire and are used again': (seed: number) => deletionHistory(seed, { expires: true }),
  'journals are put back, copied and exported': (seed: number) => restoredHistory(seed, { deletes: true }),
  'a copy deletes before it meets a peer': (seed: number) => restoredHistory(seed, { deletes: true, copyDeletes: true }),
  'a host is told of its restore': (seed: number) => restoredHistory(seed, { deletes: true, told: true })
}

for (const [when, history] of Object.entries(histories)) {
  test(`deletes exactly what a host has seen when ${when}`, slow, (t) => {
    const seeds = seedsOf(100)
    t.deepEqual(faultsIn(seeds, history), [], toldOf(seeds))
    t.end()
  })
}

test('brings no write of an ended use back when the next use began without an expiry', slow, (t) => {
  t.deepEqual(faultsIn(knownSeeds(55, 70), histories['names expire and are used again']), [])
  t.end()
})

testOnce('accepts a count that arrives twice when the peer that hides a restore has restarted', (t) => {
  t.deepEqual(restoredHistory(6766, { deletes: true }), [])
  t.end()
})

test('agrees on all cells when a restored host has sent old changes before its fork', slow, (t) => {
  t.deepEqual(faultsIn(knownSeeds(235, 406, 473), histories['journals are put back, copied and exported']), [])
  t.end()
})

test("keeps a peer's clear of single adds when the restored host has cleared too", (t) => {
  t.deepEqual(faultsIn(knownSeeds(619), histories['a copy deletes before it meets a peer']), [])
  t.end()
})

test('agrees on all cells when a covered reset replaces a quote that a fork has moved', (t) => {
  t.deepEqual(faultsIn(knownSeeds(18), histories['a copy deletes before it meets a peer']), [])
  t.end()
})

test("keeps an add that a peer's clear covers between two forks", (t) => {
  t.deepEqual(faultsIn(knownSeeds(1001), histories['journals are put back, copied and exported']), [])
  t.end()
})

test('is wrong only as documented when a peer has deleted all that a backup lacks', slow, (t) => {
  t.deepEqual(faultsIn(knownSeeds(456, 673, 1895), histories['a copy deletes before it meets a peer']), [])
  t.deepEqual(faultsIn(knownSeeds(92), histories['partitions last for a year']), [])
  t.deepEqual(faultsIn(knownSeeds(5827), histories['journals are put back, copied and exported']), [])
  t.end()
})

testOnce('needs `restored` to keep a new add when a peer has deleted all that a backup lacks', (t) => {
  for (const restored of [true, false]) {
    const [clock, shelf] = [new Clock(), new Shelf(new Chance(1))]
    const [before, peer] = [storeAt(clock, 'a', { journal: shelf.open(clock) }), storeAt(clock, 'b')]
    link(before, peer)
    before.counter('calls').increment()
    clock.run(1_000)
    const backup = shelf.copy()
    before.set('tags').add('deleted')
    clock.run(1_000)
    peer.delete({ kind: 'set', name: 'tags' })
    void before.close()
    clock.run(1_000)
    shelf.putBack(backup, true)
    const after = storeAt(clock, 'a', { journal: shelf.open(clock), restored })
    for (const element of ['first', 'second']) after.set('tags').add(element)
    link(after, peer)
    clock.run(1_000)
    for (const store of [after, peer]) t.deepEqual(store.set('tags').values().sort(), restored ? ['first', 'second'] : ['second'])
  }
  t.end()
})

for (const { needs = [], ...mutation } of deletionMutations) {
  testOnce(`finds the planted bug: ${mutation.name}`, slow, (t) => {
    const play = (seed: number): string[] =>
      needs.includes('exports')
        ? restoredHistory(seed, { deletes: true })
        : deletionHistory(seed, { expires: needs.includes('expiry') })
    const found = find(mutation, 600, play)
    const passesWithout = typeof found === 'number' ? play(found).length === 0 : mutation.story?.() === false
    t.ok(found !== null && passesWithout, `${found} fails only with the bug`)
    t.end()
  })
}
