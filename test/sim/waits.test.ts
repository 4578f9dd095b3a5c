/**
 * Plays random histories of `ready`, `settled` and `close`, and checks that they find the planted bugs.
 *
 * To shrink and print a history that fails, run `npm run sim -- --waits stores --seed 7`.
 */
import test from 'tape'
import { slow } from '../support/slow.js'
import { plant } from './plant.js'
import { seedsOf, testOnce, toldOf } from './seeds.js'
import { play } from './waits/history.js'
import { mutations } from './waits/mutations.js'
import { scriptOf, sorts, type Script } from './waits/script.js'
import { stories } from './waits/stories.js'

const counts = {
  stores: 500,
  floods: 100,
  signed: 50,
  graphs: 100,
  groups: 50,
  'one-way': 100,
  nodes: 100,
  rooms: 100,
  'piped-rooms': 50
}

/** The first fault of some histories; null if all are right. */
async function firstFault(sort: Script['sort'], seeds: readonly number[]): Promise<string | null> {
  for (const seed of seeds) {
    const [fault] = await play(scriptOf(seed, sort))
    if (fault !== undefined) return `seed ${seed}: ${fault}`
  }
  return null
}

for (const sort of sorts) {
  test(`keeps the promises of ready, settled and close when they are called at random moments: ${sort}`, async (t) => {
    const seeds = seedsOf(counts[sort])
    t.equal(await firstFault(sort, seeds), null, toldOf(seeds))
  })
}

for (const [name, script] of Object.entries(stories)) {
  testOnce(`keeps those promises when ${name}`, async (t) => {
    t.deepEqual(await play(script), [])
  })
}

for (const mutation of mutations) {
  testOnce(`finds the planted bug: ${mutation.name}`, slow, async (t) => {
    const undo = plant(mutation.patches)
    if ('story' in mutation) return t.notDeepEqual(await play(mutation.story).finally(undo), [])
    const { sort, seed } = mutation
    const fault = await firstFault(sort, [seed, ...Array.from({ length: 500 }, (_, i) => i + 1)]).finally(undo)
    t.ok(fault, fault ?? 'no history finds it')
    t.equal(await firstFault(sort, [Number(/\d+/.exec(fault ?? '') ?? seed)]), null, 'that seed fails only with the bug')
  })
}
