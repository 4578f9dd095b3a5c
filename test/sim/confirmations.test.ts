/**
 * Plays random histories of confirmations, and checks that they find the planted bugs.
 */
import test from 'tape'
import { slow } from '../support/slow.js'
import { confirmationHistory, type Sort } from './confirmations.js'
import { confirmationMutations } from './mutations/confirmations.js'
import { plant } from './plant.js'
import { knownSeeds, seedsOf, testOnce, toldOf } from './seeds.js'

/** The first faults of some histories; empty if all are right. */
async function firstFaults(seeds: readonly number[], sort: Sort): Promise<{ seed: number; faults: string[] }[]> {
  for (const seed of seeds) {
    const faults = await confirmationHistory(seed, sort)
    if (faults.length > 0) return [{ seed, faults }]
  }
  return []
}

for (const sort of ['stores', 'rooms'] as const) {
  test(
    `confirms no unsent write, and names each obstacle, when ${sort} have wrong clocks and damaged journals`,
    slow,
    async (t) => {
      const seeds = seedsOf(200)
      t.deepEqual(await firstFaults([...seeds, ...knownSeeds(39, 55, 62, 68, 99)], sort), [], toldOf(seeds))
    }
  )
}

for (const { name, seed = 1, patches } of confirmationMutations) {
  testOnce(`finds the planted bug: ${name}`, slow, async (t) => {
    const undo = plant(patches)
    const [found] = await firstFaults([seed, ...Array.from({ length: 300 }, (_, i) => i + 1)], 'stores').finally(undo)
    t.ok(found, `seed ${found?.seed}: ${found?.faults[0]}`)
    t.deepEqual(await firstFaults([found?.seed ?? seed], 'stores'), [], 'that seed fails only with the bug')
  })
}
