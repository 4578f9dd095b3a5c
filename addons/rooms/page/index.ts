/**
 * Public API of `pull-gossip/rooms` in pages and workers. Bundlers choose it by the export conditions
 * `browser` and `react-native`. It has the types of Node's entry (`addons/entries/rooms.ts`).
 */
import type { AnyRoomsOptions } from '../options.js'
import type { Rooms } from '../rooms.js'
import { PageJournals } from './journals.js'
import { waitForLock } from './lock-wait.js'
import { checkPageOptions, startInPage, startStored } from './start.js'
import type { takeover } from './takeover-rooms.js'

export { roomLimits } from '../limits.js'
export { allParts } from '../parts.js'
export { journalsInLevel } from '../storage/level.js'
export { takeover } from './takeover-rooms.js'

/** Opens the rooms of a page. With a name as `journal`, `host` defaults to a name that is stored there. */
export async function createRooms(given: AnyRoomsOptions): Promise<Rooms> {
  checkPageOptions(given)
  const { journal } = given
  if (given.takeover !== undefined) return (given.takeover as typeof takeover).start(given)
  if (typeof journal !== 'string') return startInPage(given)
  const journals = new PageJournals(journal)
  await waitForLock(journals)
  return startStored(given, journals)
}
