/**
 * Plays random histories of records on each sort of store.
 */
import test from 'tape'
import { Lifetimes } from '../../../lib/protocol/replica/lifetime.js'
import { plant, replacerOf } from '../../sim/plant.js'
import { knownSeeds, seedsOf, testOnce, toldOf } from '../../sim/seeds.js'
import { method } from '../../sim/spot.js'
import { slow } from '../../support/slow.js'
import { playExpiryHistory } from './expiry-history.js'
import { playHistory, type Setting } from './history.js'
import { day } from './lists.js'

const nearSkewsMs = [0, 25_000, -25_000]
const farSkewsMs = [0, 0, 300_000, -300_000, 2 * day, 365 * day, -365 * day, 50 * 365 * day]

const settings: (Setting & { known?: number[] })[] = [
  { mode: 'plain', skewsMs: nearSkewsMs },
  // Refused writes wait for their repair, or for their time.
  { mode: 'plain', skewsMs: [...nearSkewsMs, 300_000, -300_000], settleMs: 700_000, known: [14, 23, 31] },
  { mode: 'group', skewsMs: farSkewsMs },
  { mode: 'signed', skewsMs: farSkewsMs }
]

for (const setting of settings) {
  const devices = `devices of a ${setting.mode} store work apart, up to ${Math.max(...setting.skewsMs) / 1_000} s ahead`
  test(`keeps each edit, one order and every deletion when ${devices}`, slow, async (t) => {
    const seeds = seedsOf(50)
    const faults: string[] = []
    for (const seed of new Set([...seeds, ...knownSeeds(...setting.known ?? [])])) {
      await playHistory(setting, seed).catch((error: unknown) => faults.push(`SEED=${seed}: ${String(error).split('\n')[0]}`))
    }
    t.deepEqual(faults, [], toldOf(seeds))
  })
}

test('shows exactly the unexpired rows of a long list when the clock jumps both ways', slow, async (t) => {
  const seeds = seedsOf(200)
  const faults: string[] = []
  for (const seed of seeds) {
    await playExpiryHistory(seed).catch((error: unknown) => faults.push(`SEED=${seed}: ${String(error).split('\n')[0]}`))
  }
  t.deepEqual(faults, [], toldOf(seeds))
})

testOnce('finds the planted bug that a corrected clock reports only the names that a sweep has seen expired', slow, async (t) => {
  const replace = replacerOf({ review: method(Lifetimes, (it) => it.recheckEnded) })
  t.teardown(plant([replace('review', (real) =>
    function(_from, to) {
      real.call(this, to, to)
    })]))
  let isFound = false
  for (let seed = 1; seed <= 50 && !isFound; seed += 1) isFound = await playExpiryHistory(seed).then(() => false, () => true)
  t.ok(isFound)
})
