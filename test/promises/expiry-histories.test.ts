/**
 * Compares each sort of store with Redis in random histories of sliding expiries, and plants bugs that
 * they must find. expiry/run.ts prints the steps of one that fails.
 */
import test from 'tape'
import { plant } from '../sim/plant.js'
import { knownSeeds, seedsOf, testOnce, toldOf } from '../sim/seeds.js'
import { slow } from '../support/slow.js'
import { expiryHistory } from './expiry/history.js'
import { sorts } from './expiry/hosts.js'
import { mutations } from './expiry/mutations.js'

for (const [name, sort] of Object.entries(sorts)) {
  test(
    `shows what Redis shows when names expire and hosts leave, in the sort "${name}"`,
    name === 'stores' ? {} : slow,
    async (t) => {
      const seeds = seedsOf(40, 3)
      const faults: string[] = []
      for (const seed of seeds)
        faults.push(...(await expiryHistory(sort, seed)).slice(0, 1).map((fault) => `seed ${seed}: ${fault}`))
      t.deepEqual(faults, [], toldOf(seeds))
    }
  )
}

test('keeps new counts in a room that is not open, when an absent host brings back old resets', slow, async (t) => {
  for (const seed of knownSeeds(2, 53)) t.deepEqual(await expiryHistory(sorts.rooms, seed), [], `seed ${seed}`)
})

test('gets in sync and keeps new counts in a group, whose markers outlast their counter', slow, async (t) => {
  for (const seed of knownSeeds(3, 5, 23)) t.deepEqual(await expiryHistory(sorts.group, seed), [], `seed ${seed}`)
})

for (const { name, sort, seed, patch } of mutations) {
  testOnce(`finds the planted bug: ${name}`, slow, async (t) => {
    t.teardown(plant([patch]))
    // A change of timing may spoil the known seed. Every third one has offline writes.
    for (const one of [seed, ...Array.from({ length: 100 }, (_, i) => 3 * i + 2)]) {
      const fault = (await expiryHistory(sorts[sort], one)).find((text) => /^(lost|revived|jump):/.test(text))
      if (fault !== undefined) return t.pass(`seed ${one}: ${fault}`)
    }
    t.fail('no history shows a wrong value')
  })
}
