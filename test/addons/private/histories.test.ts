/**
 * Plays random histories of a group in rooms, and compares the members with a model.
 */
import test from 'tape'
import { seedsOf, testOnce, toldOf } from '../../sim/seeds.js'
import { slow } from '../../support/slow.js'
import { days } from './world/days.js'
import { history } from './world/history.js'
import { allLies, withholds } from './world/liar.js'

for (const sort of ['honest', 'withholding', 'lying'] as const) {
  test(`invents, alters and loses nothing when the pub is ${sort} at first`, slow, async (t) => {
    const seeds = seedsOf(20)
    const faults: string[] = []
    for (const seed of seeds) faults.push(...(await history(sort, seed)).map((fault) => `seed ${seed}: ${fault}`))
    t.deepEqual(faults.slice(0, 10), [], toldOf(seeds))
  })
}

for (const [sort, lies] of Object.entries({ honest: [], withholding: withholds, lying: allLies })) {
  test(`ends equal after days of single visits when the pub is ${sort} at first`, slow, async (t) => {
    const seeds = seedsOf(20)
    const faults: string[] = []
    for (const seed of seeds) faults.push(...(await days(lies, seed)).map((fault) => `seed ${seed}: ${fault}`))
    t.deepEqual(faults.slice(0, 10), [], toldOf(seeds))
  })
}

testOnce('exchanges no more than the names that expire when only these have differed at an honest pub', slow, async (t) => {
  for (const seed of [4, 26, 32]) t.deepEqual(await days([], seed), [], `seed ${seed}`)
})
