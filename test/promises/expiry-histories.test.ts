/**
 * Compares each sort of store with Redis in random histories of sliding expiries, and plants bugs that
 * they must find. expiry/run.ts prints the steps of one that fails.
 */
import test from 'tape'
import { plant } from '../sim/plant.js'
import { seedsOf, testOnce, toldOf } from '../sim/seeds.js'
import { slow } from '../support/slow.js'
import { expiryHistory } from './expiry/history.js'
import { sorts } from './expiry/hosts.js'
import { mutations } from './expiry/mutations.js'

for (const [name, sort] of Object.entries(sorts)) {
  test(
    `shows what Redis shows when names expire and hosts leave, in the sort "${name}"`,
    name === 'stores' ? {} : slow,
    async (t) => {
      const seeds = seedsOf(100, 3)
      const faults: string[] = []
      for (const seed of seeds)
        faults.push(...(await expiryHistory(sort, seed)).slice(0, 1).map((fault) => `seed ${seed}: ${fault}`))
      t.deepEqual(faults, [], toldOf(seeds))
    }
  )
}

testOnce('brings no reset count back behind a relay when a dropped use lives again', async (t) => {
  t.deepEqual(await expiryHistory(sorts.stores, 14, { weather: 'offline' }), [])
})

for (const { name, sort, seed, patch } of mutations) {
  testOnce(`finds the planted bug: ${name}`, slow, async (t) => {
    t.teardown(plant([patch]))
    // A change of timing may spoil the known seed. Every tenth one has the same weather.
    for (const one of Array.from({ length: 50 }, (_, i) => seed + 10 * i)) {
      const fault = (await expiryHistory(sorts[sort], one)).find((text) => /^(lost|revived|unremoved|differ|jump):/.test(text))
      if (fault !== undefined) return t.pass(`seed ${one}: ${fault}`)
    }
    t.fail('no history shows a wrong value')
  })
}
