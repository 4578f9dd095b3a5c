/**
 * Plays each sort of random history with catch-ups that begin with the newest changes, and that new changes overtake.
 */
import test from 'tape'
import { play as clientHistory } from '../client/history.js'
import { history as tabsHistory } from '../groups/world/history.js'
import { mishaps } from '../groups/world/mishaps.js'
import { play } from '../groups/world/world.js'
import { meshHistory } from '../node/mesh/history.js'
import { history as privateHistory } from '../private/world/history.js'
import { roomsHistory } from '../rooms/histories/history.js'
import { signedHistory } from '../signed/history.js'
import { slow } from '../support/slow.js'
import { budgets } from './budgets.js'
import { deletionHistory } from './deletions.js'
import { expiringHistory } from './expiring.js'
import { journaled } from './journaled.js'
import { histories } from './mutations.js'
import { newestEverywhere } from './newest-everywhere.js'
import { plant } from './plant.js'
import { renewalHistory } from './renewals.js'
import { restoredHistory } from './restored.js'
import { runSchedule } from './schedule.js'
import { seedsOf, toldOf } from './seeds.js'

// Audits are off where they can be, because they would repair a change that was left out.
const sorts: Record<string, (seed: number) => string[] | Promise<string[]>> = {
  'all kinds': (seed) => runSchedule(seed, { kinds: true, audit: false }).faults,
  'few ranges': (seed) => runSchedule(seed, { rangesMax: 3, audit: false }).faults,
  'expiring names': histories.unaudited,
  'expiring kinds': (seed) => expiringHistory(seed, { audit: false }),
  'forged changes': histories.theft,
  'reused seqs': histories.double,
  events: histories.event,
  budgets,
  deletions: deletionHistory,
  journals: (seed) => journaled(seed, { audit: false }),
  backups: restoredHistory,
  renewals: renewalHistory,
  meshes: meshHistory,
  clients: clientHistory,
  'signed stores': signedHistory,
  rooms: roomsHistory,
  'private groups': (seed) => privateHistory(seed % 2 === 0 ? 'honest' : 'lying', seed),
  'tabs of groups': (seed) => play(tabsHistory, seed).then(() => [], faultsOf),
  'groups that lose their pub': (seed) => play(mishaps, seed).then(() => [], faultsOf)
}

function faultsOf(error: unknown): string[] {
  return [String(error)]
}

for (const [name, history] of Object.entries(sorts)) {
  test(`passes the histories of ${name} when the newest changes come first`, slow, async (t) => {
    t.teardown(plant(newestEverywhere))
    const seeds = seedsOf(30)
    t.comment(toldOf(seeds))
    for (const seed of seeds) t.deepEqual(await history(seed), [], `seed ${seed}`)
  })
}
