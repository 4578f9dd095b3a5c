/**
 * Lists each sort of random history, for tests that play them all with one feature forced on.
 */
import { clientHistory } from '../addons/client/histories/history.js'
import { history as tabsHistory } from '../addons/groups/world/history.js'
import { mishaps } from '../addons/groups/world/mishaps.js'
import { play } from '../addons/groups/world/world.js'
import { meshHistory } from '../addons/node/mesh/history.js'
import { history as privateHistory } from '../addons/private/world/history.js'
import { roomsHistory } from '../addons/rooms/histories/history.js'
import { signedHistory } from '../addons/signed/history.js'
import { budgets } from './budgets.js'
import { deletionHistory } from './deletions.js'
import { expiringHistory } from './expiring.js'
import { journaled } from './journaled.js'
import { histories } from './mutations.js'
import { renewalHistory } from './renewals.js'
import { restoredHistory } from './restored.js'
import { runSchedule } from './schedule.js'

// Audits are off where they can be, because they would repair a change that was left out.
export const sorts: Record<string, (seed: number) => string[] | Promise<string[]>> = {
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
