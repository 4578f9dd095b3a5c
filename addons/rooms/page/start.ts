/**
 * Starts rooms in a page, with the parts that the page has passed.
 */
import { isObject } from '../../../lib/base/json.js'
import { Core } from '../../../lib/host/core/core.js'
import { access, bounds, journals, values } from '../../../lib/host/core/parts.js'
import { withRoomLimits } from '../limits.js'
import { checkRoomsOptions, type AnyRoomsOptions, type Closable } from '../options.js'
import type { Rooms } from '../rooms.js'
import { startRooms } from '../start.js'
import { PageJournals } from './journals.js'
import { pageNetwork } from './network.js'
import { PageStore } from './store.js'

/**
 * Call it first: wrong options must not take the lock.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function checkPageOptions(given: AnyRoomsOptions): void {
  const hasStoredHost = isObject(given) && given.host === undefined && typeof given.journal === 'string'
  checkRoomsOptions(hasStoredHost ? { ...given, host: 'page' } : given)
  withRoomLimits(given.limits)
}

/** Starts rooms in IndexedDB. The caller has taken the lock; a failure releases it. */
export async function startStored(given: AnyRoomsOptions, journal: PageJournals): Promise<Rooms> {
  try {
    const stored = await journal.readHost()
    return await startInPage({ ...given, host: given.host ?? stored, journal })
  } finally {
    journal.closeUnused()
  }
}

export function startInPage(given: AnyRoomsOptions): Promise<Rooms> {
  const parts = given.parts ?? {}
  const { audits, events, createStore } = parts
  return startRooms<Closable>(given, {
    network: pageNetwork,
    journalsIn: (prefix) => new PageJournals(prefix),
    createCore: (options) => new Core(options, { access, audits, bounds, events, journals, values }),
    createStore: createStore ?? ((options) => new PageStore(options, parts))
  })
}
