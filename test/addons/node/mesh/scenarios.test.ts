/**
 * Plays the scenarios and random histories of the mesh. run.ts plays the scenarios at any size.
 */
import test from 'tape'
import { seedsOf, testOnce, toldOf } from '../../../sim/seeds.js'
import { meshHistory } from './history.js'
import { scenarios } from './scenarios.js'
import { slow } from '../../../support/slow.js'

for (const [name, play] of Object.entries(scenarios)) {
  testOnce(`a mesh ${name}`, slow, async (t) => {
    for (const size of [3, 8]) t.deepEqual((await play(size, 1)).faults, [], `${size} hosts`)
  })
}

testOnce('a mesh of 30 hosts stays together when the only known host is killed', slow, async (t) => {
  t.deepEqual((await scenarios['stays together when the only known host is killed'](30, 1)).faults, [])
})

test('says only what is true of its members in random histories', slow, async (t) => {
  const seeds = seedsOf(30)
  const faults: string[] = []
  for (const seed of seeds) faults.push(...(await meshHistory(seed)).map((fault) => `seed ${seed}: ${fault}`))
  t.deepEqual(faults.slice(0, 10), [], toldOf(seeds))
})
