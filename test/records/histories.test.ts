/**
 * Plays random histories of records on each sort of store.
 */
import test from 'tape'
import { seedsOf, toldOf } from '../sim/seeds.js'
import { playHistory, type Setting } from './history.js'
import { day } from './lists.js'

const nearSkewsMs = [0, 25_000, -25_000]
const farSkewsMs = [0, 0, 300_000, -300_000, 2 * day, 365 * day, -365 * day, 50 * 365 * day]

const settings: Setting[] = [
  { mode: 'plain', skewsMs: nearSkewsMs },
  { mode: 'group', skewsMs: farSkewsMs },
  { mode: 'signed', skewsMs: farSkewsMs }
]

for (const setting of settings) {
  test(`keeps each edit, one order and every deletion when devices of a ${setting.mode} store work apart`, async (t) => {
    const seeds = seedsOf(50)
    const faults: string[] = []
    for (const seed of seeds) {
      await playHistory(setting, seed).catch((error: unknown) => faults.push(`SEED=${seed}: ${String(error).split('\n')[0]}`))
    }
    t.deepEqual(faults, [], toldOf(seeds))
  })
}
