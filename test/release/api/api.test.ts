/**
 * Checks random histories of the public API against a simple model of the documented promises. Also
 * checks that the model finds earlier bugs when their fixes are reverted.
 *
 * `SEED=5000` starts at another seed. To replay and shrink one history, run `node --import tsx
 * test/release/api/run.ts --seed 5000`.
 */
import test from 'tape'
import * as index from '../../../index.js'
import { createNode, memory } from '../../../addons/entries/node.js'
import * as sim from '../../../addons/entries/sim.js'
import { seedsOf, testOnce, toldOf } from '../../sim/seeds.js'
import { findWithout, revertedFixes } from './reverted-fixes.js'
import { packetHistory } from './packets.js'
import { explore, lines, play, type Found } from './play.js'
import { stories } from './stories.js'

const today = { ...index, ...sim, createNode, memory }
const seeds = seedsOf(600)

test('keeps the documented promises in random histories of the public API', async (t) => {
  const found: Found[] = []
  for (const seed of seeds) {
    const one: Found | null = found.length < 3 ? await explore(today, seed, true) : null
    if (one !== null) found.push(one)
  }
  t.deepEqual(found.flatMap(lines), [], toldOf(seeds))
})

test('delivers each packet once and in order, or reports it as lost', async (t) => {
  const some = seeds.slice(0, seeds.length / 4)
  const faults: string[] = []
  for (const seed of some) faults.push(...(await packetHistory(today, seed)).map((fault) => `seed ${seed}: ${fault}`))
  t.deepEqual(faults, [], toldOf(some))
})

for (const [title, history] of Object.entries(stories)) {
  testOnce(title, async (t) => {
    t.deepEqual(await play(today, history), [])
  })
}

for (const fix of revertedFixes) {
  testOnce(`random histories find it when ${fix.name}`, async (t) => {
    const found = await findWithout(fix, today, 3_000)
    t.notEqual(found, null, found === null ? 'no history finds it' : `seed ${found.seed}: ${found.faults[0]}`)
    if (found !== null) t.deepEqual(await play(today, found.history), [], 'with the fix that history passes')
  })
}
