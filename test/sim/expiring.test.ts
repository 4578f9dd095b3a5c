/**
 * Plays random histories of expiring counters and registers, which must also find each planted bug.
 */
import test from 'tape'
import { entryOf } from '../../addons/kinds/expiring/expiring-kind.js'
import { expiringHistory } from './expiring.js'
import { find, type Mutation } from './mutations.js'
import { replace } from './plant.js'
import { faultsIn, seedsOf, testOnce, toldOf } from './seeds.js'
import { slow } from '../support/slow.js'

for (const audit of [false, true]) {
  test(
    `hosts agree on expiring names, and keep nothing of them, ${audit ? 'with audits and long cuts' : 'without audits'}`,
    slow,
    (t) => {
      const seeds = seedsOf(Number(process.env['HISTORIES'] ?? 100))
      t.deepEqual(faultsIn(seeds, (seed) => expiringHistory(seed, { audit })), [], toldOf(seeds))
      t.end()
    }
  )
}

const mutations: Mutation[] = [
  {
    name: 'entries of an earlier use stay',
    seed: 2,
    patches: [replace('whether an expiring entry supersedes another', () => () => false)]
  },
  {
    name: 'an entry is superseded only by a floor, not by its end',
    seed: 14,
    patches: [replace('whether an expiring entry supersedes another', (real) =>
      function(change, old) {
        return entryOf(old).stamp <= entryOf(change).floor && real.call(this, change, old)
      })]
  },
  {
    name: 'a later period supersedes a concurrent one',
    seed: 3,
    patches: [
      replace('whether an expiring entry supersedes another', () => (change, old) => entryOf(old).stamp < entryOf(change).stamp)
    ]
  },
  {
    name: 'an entry is dropped although it set the later expiry',
    seed: 8,
    patches: [replace('whether an expiring entry supersedes another', (real) =>
      function(change, old) {
        return entryOf(old).stamp <= entryOf(change).floor || real.call(this, change, old)
      })]
  },
  {
    name: 'entries count until their name expires',
    patches: [replace('which expiring entries count', (real) =>
      function(cells) {
        return real.call(this, cells, 0)
      })]
  }
]

for (const mutation of mutations) {
  testOnce(`finds the planted bug: ${mutation.name}`, slow, (t) => {
    const found = find(mutation, 500, (seed) => expiringHistory(seed, { audit: false }))
    t.notEqual(found, null, `found by seed ${found}`)
    t.end()
  })
}
