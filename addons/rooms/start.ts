/**
 * Starts the rooms of a host on any platform. The entries for Node and for pages call it.
 */
import { hasCalls } from '../../lib/base/option-rules.js'
import { withRoomLimits } from './limits.js'
import { checkRoomsOptions, type AnyRoomsOptions, type Closable, type RoomsOptions } from './options.js'
import { Rooms, type ServingPlatform } from './rooms.js'
import { RoomIndex } from './storage/room-index.js'
import type { SharedStorage } from './storage/shared-storage.js'

/** A shared storage starts the rooms itself, so that no other host loads its code. */
type Starter = SharedStorage & {
  startRooms<Store extends Closable>(options: RoomsOptions, platform: ServingPlatform<Store>): Promise<Rooms<Store>>
}

/** An application's own journals may have a field `isShared` too. */
export function isSharedStorage(journal: unknown): journal is SharedStorage {
  return hasCalls(journal, ['startRooms'])
}

/** Rejects with `ERR_OPTION`, or as the opening of a journal does. */
export async function startRooms<Store extends Closable>(
  options: AnyRoomsOptions,
  platform: ServingPlatform<Store>
): Promise<Rooms<Store>> {
  checkRoomsOptions(options)
  const { journal, restored } = options
  if (isSharedStorage(journal)) return (journal as Starter).startRooms({ ...options }, platform)
  const limits = withRoomLimits(options.limits)
  const index = await RoomIndex.open(typeof journal === 'string' ? platform.journalsIn(journal) : journal, { restored })
  const rooms = new Rooms({ ...options }, limits, index, platform)
  index.watch((error) => rooms.report('error', error, null))
  index.watchClearing(() => rooms.review())
  const { trouble } = index
  // The caller first gets to add its listener.
  if (trouble !== null) rooms.time.after(0, () => rooms.report('error', trouble, null))
  return rooms
}
