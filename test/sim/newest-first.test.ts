/**
 * Plays each sort of random history with catch-ups that begin with the newest changes, and that new changes overtake.
 */
import test from 'tape'
import { slow } from '../support/slow.js'
import { newestEverywhere } from './newest-everywhere.js'
import { plant } from './plant.js'
import { seedsOf, toldOf } from './seeds.js'
import { sorts } from './sorts.js'

for (const [name, history] of Object.entries(sorts)) {
  test(`passes the histories of ${name} when the newest changes come first`, slow, async (t) => {
    t.teardown(plant(newestEverywhere))
    const seeds = seedsOf(30)
    t.comment(toldOf(seeds))
    for (const seed of seeds) t.deepEqual(await history(seed), [], `seed ${seed}`)
  })
}
