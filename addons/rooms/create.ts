/**
 * Opens a host's rooms in Node. Pages get `page/index.ts`, with the types of this file.
 */
import type { Schema } from '../../lib/base/schema.js'
import type { Store } from '../../lib/host/store/store.js'
import type { AnyRoomsOptions, Closable, Takeover } from './options.js'
import { processPlatform } from './nodejs-platform.js'
import type { Rooms as AnyRooms } from './rooms.js'
import { startRooms } from './start.js'

/** The rooms of a host, as `createRooms` returns them. `Opened` is the type of a room's store. */
export type Rooms<Opened extends Closable = Store> = AnyRooms<Opened>

/**
 * Lets the tab in use take a page's rooms from other tabs: `createRooms({ journal, takeover })`.
 * Without this option, a second tab gets `ERR_LOCKED`. The option has no effect in Node.
 */
export const takeover: Takeover = { name: 'takeover' }

/**
 * Opens the rooms of a host. No room is loaded yet. `S` tells the compiler the rooms' names and values.
 *
 * Rejects with `ERR_OPTION`, with `ERR_LOCKED` if another process or tab has them open, or with `ERR_DISK`.
 *
 * @example
 * ```ts
 * import { createRooms } from 'pull-gossip/rooms'
 *
 * const rooms = await createRooms({ host: 'pub', journal: 'pub-rooms' })
 * const lunch = await rooms.open('lunch')
 * lunch.counter('soup').increment()
 * console.log(rooms.names()) // prints: [ 'lunch' ]
 * await rooms.close()
 * ```
 */
export function createRooms<S extends Schema = Schema>(options: AnyRoomsOptions): Promise<Rooms<Store<S>>> {
  return startRooms(options, processPlatform<S>())
}
