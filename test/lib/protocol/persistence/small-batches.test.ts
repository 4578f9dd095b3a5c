/**
 * Plays the random histories that have journals with batches of a few cells. Only then do they store
 * own writes ahead of received changes.
 */
import test from 'tape'
import { clientHistory } from '../../../addons/client/histories/history.js'
import { roomsHistory } from '../../../addons/rooms/histories/history.js'
import { signedHistory } from '../../../addons/signed/history.js'
import { deletionHistory } from '../../../sim/deletions.js'
import { journaled } from '../../../sim/journaled.js'
import { seedsOf, toldOf } from '../../../sim/seeds.js'
import { inSmallBatches } from '../../../sim/small-batches.js'
import { slow } from '../../../support/slow.js'

const histories: Record<string, (seed: number) => string[] | Promise<string[]>> = {
  'crashes, full disks, expiry and lost keys': (seed) => journaled(seed, { full: true, mortal: true, lost: true }),
  'losses of power': (seed) => journaled(seed, { power: true, full: true }),
  'events': (seed) => journaled(seed, { events: true, full: true, tight: seed % 2 === 0, brief: seed % 3 === 0 }),
  'deletions': (seed) => deletionHistory(seed, { expires: seed % 2 === 0 }),
  'signed stores': signedHistory,
  "clients' writes": clientHistory,
  'rooms': roomsHistory
}

for (const [sort, history] of Object.entries(histories)) {
  test(`${sort}: keeps every promise when own writes are stored ahead`, slow, async (t) => {
    const seeds = seedsOf(Number(process.env['HISTORIES'] ?? 30), 3)
    let ahead = 0
    const faults: string[] = []
    for (const seed of seeds) {
      const result = await inSmallBatches(() => history(seed))
      ahead += result.ahead
      faults.push(...result.faults.map((fault) => `seed ${seed}: ${fault}`))
    }
    t.deepEqual(faults.slice(0, 10), [], toldOf(seeds))
    t.ok(ahead > 0, `${ahead} cells were stored ahead`)
  })
}
