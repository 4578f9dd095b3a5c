/**
 * Creates a pub in Node, with the rooms that it serves.
 */
import type { CoreOptions } from '../../lib/host/core/options.js'
import type { RoomsOptions } from '../rooms/options.js'
import { processPlatform } from '../rooms/nodejs-platform.js'
import type { Rooms } from '../rooms/rooms.js'
import { startRooms } from '../rooms/start.js'
import { startPub, type CreatePubOptions, type Pub } from './pub.js'
import { hostOfRoom } from './journal-host-name.js'

/**
 * Opens a pub. Give each member's connection a stream of `pub.createStream`.
 *
 * Rejects as `createRooms` does, or with `ERR_JOURNAL` if the admissions are damaged or have a newer format.
 *
 * @example
 * ```ts
 * import { createPub } from 'pull-gossip/pub'
 *
 * const pub = await createPub({ host: 'pub', journal: 'groups-pub' })
 * const token = await pub.issueToken('ann') // Ann passes it to createGroups.
 * console.log(token.slice(0, 7)) // prints: token1-
 * await pub.close()
 * ```
 */
export function createPub(options: CreatePubOptions): Promise<Pub> {
  return startPub(options, startPubRooms)
}

/** In a folder, each room goes on under the host name that has written it. */
function startPubRooms(options: RoomsOptions): Promise<Rooms> {
  const { journal } = options
  const platform = processPlatform()
  if (typeof journal !== 'string') return startRooms(options, platform)
  const hostOf = ({ net = '', host }: CoreOptions): string => hostOfRoom(journal, net) ?? host
  return startRooms(options, { ...platform, createCore: (given) => platform.createCore({ ...given, host: hostOf(given) }) })
}
