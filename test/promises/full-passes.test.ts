/**
 * Tests `ready()` in each sort of store, while the reader's line is overloaded and values change hands.
 */
import test from 'tape'
import { Chance } from '../../addons/sim/chance.js'
import { HandOvers, stepMs } from '../sim/hand-overs.js'
import { seedsOf, toldOf } from '../sim/seeds.js'
import { slow } from '../support/slow.js'
import type { Sort } from './world/sort.js'
import { World } from './world/world.js'

const sorts: Sort[] = [
  { name: 'a plain store', mode: 'plain', openRooms: 0 },
  { name: 'a room', mode: 'plain', openRooms: 2 },
  { name: 'a private group', mode: 'group', openRooms: 0 },
  { name: 'a private group in a room', mode: 'group', openRooms: 1 }
]

/** Lets three readers join one after the other. Returns what they lack when they are ready. */
async function missingAtReady(sort: Sort, seed: number): Promise<string[]> {
  const world = new World(sort)
  const { pub, ann, bob } = await world.pair({ pub: { limits: { roundMs: 100, batchBytes: 1_000 } } })
  const load = new HandOvers(new Chance(seed), () => [ann.store, bob.store], ['replaced', 'left'])
  const missing: string[] = []
  await world.run(500)
  for (const label of ['carl', 'dora', 'eve']) {
    const reader = await world.user(label, { expect: [pub.host] })
    const wire = world.connect(reader, pub, { bytesPerMs: 30, windowBytes: 500 })
    const ready = reader.store.ready().then(() => load.missingIn(reader.store))
    for (let step = 0; step < 3_000; step += 1) {
      load.step()
      if (await world.isSettledIn(stepMs, ready)) break
    }
    load.finish()
    missing.push(...(await world.wait(ready, 0)).map((name) => `seed ${seed}: ${label} lacks "${name}"`))
    wire.cut()
    await world.run(stepMs)
  }
  await world.close()
  return [...missing, ...world.errors.map(String)]
}

for (const sort of sorts) {
  test(`has each value that has changed hands when it is ready on an overloaded line, in ${sort.name}`, slow, async (t) => {
    const seeds = seedsOf(40, 2)
    const missing: string[] = []
    for (const seed of seeds) missing.push(...await missingAtReady(sort, seed))
    t.deepEqual(missing, [], toldOf(seeds))
  })
}
