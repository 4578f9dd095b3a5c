/**
 * Plays random histories with false claims of honest hosts, and checks that they find the planted bugs.
 */
import test from 'tape'
import { slow } from '../support/slow.js'
import { crossedClaimsHistory } from './crossed-claims.js'
import { crossedClaimMutations } from './mutations/confirmations.js'
import { plant } from './plant.js'
import { seedsOf, testOnce, toldOf } from './seeds.js'

/** The first fault of some histories; null if all are right. */
async function firstFault(seeds: readonly number[]): Promise<string | null> {
  for (const seed of seeds) {
    const [fault] = await crossedClaimsHistory(seed)
    if (fault !== undefined) return `seed ${seed}: ${fault}`
  }
  return null
}

test('confirms each write, and none too early, when claims turn out to be false', slow, async (t) => {
  const seeds = seedsOf(300)
  t.equal(await firstFault(seeds), null, toldOf(seeds))
})

for (const { name, seed = 1, patches } of crossedClaimMutations) {
  testOnce(`finds the planted bug: ${name}`, slow, async (t) => {
    const undo = plant(patches)
    const fault = await firstFault([seed, ...Array.from({ length: 300 }, (_, i) => i + 1)]).finally(undo)
    t.ok(fault, fault ?? 'no history finds it')
  })
}
