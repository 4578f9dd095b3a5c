/**
 * Checks random histories of the public API against a simple model of the documented promises. Also
 * checks that the model finds the bugs of the released version.
 *
 * `SEED=5000` starts at another seed. To replay and shrink one history, run `node --import tsx
 * test/release/api/run.ts --seed 5000`.
 */
import test from 'tape'
import * as index from '../../../index.js'
import { createNode, memory } from '../../../lib/entries/node.js'
import * as sim from '../../../lib/entries/sim.js'
import { lack } from '../../support/lack.js'
import { released } from '../../support/released.js'
import { seedsOf, testOnce, toldOf } from '../../sim/seeds.js'
import { findWithout, revertedFixes } from './reverted-fixes.js'
import { packetHistory } from './packets.js'
import { explore, lines, play, type Found } from './play.js'
import { releasedApi } from './released.js'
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

for (const [title, { history }] of Object.entries(stories)) {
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

testOnce('the model finds each of these in the released version, where they were wrong', async (t) => {
  const lacking = lack(released.why)
  if (lacking !== false) return t.skip(lacking)
  const api = await releasedApi()
  if (api === null) return t.fail(String(released.why))
  for (const [title, { history, fault }] of Object.entries(stories)) t.match((await play(api, history)).join('\n'), fault, title)
  const lost: string[] = []
  for (let seed = 1; seed <= 50 && lost.length === 0; seed += 1) lost.push(...await packetHistory(api, seed))
  t.match(lost.join(), /was taken and is lost silently/, 'packets are lost')
})
