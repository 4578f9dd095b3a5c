/**
 * Plays random histories of rooms. `npm run sim -- --rooms --seed 7` replays one, and shrinks it if it fails.
 */
import test from 'tape'
import { seedsOf, toldOf } from '../../sim/seeds.js'
import { roomsHistory } from './histories/history.js'

test('converges exactly, and then rests, when rooms meet random faults', async (t) => {
  const seeds = seedsOf(100, 2)
  const faults = []
  for (const seed of seeds) faults.push(...(await roomsHistory(seed)).map((fault) => `seed ${seed}: ${fault}`))
  t.deepEqual(faults.slice(0, 10), [], toldOf(seeds))
})
