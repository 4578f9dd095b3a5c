/**
 * Public API of `pull-gossip/rooms` in Node: many named stores over one stream. Pages get
 * `addons/rooms/page/index.ts`, with the types of this file.
 */
export { createRooms, takeover, type Rooms } from '../rooms/create.js'
export type { AcceptedSocket, AcceptOptions } from '../rooms/clients/options.js'
export type { ConnectionStatus, ConnectOptions, RoomsAddress, RoomsConnection, StatusHandle } from '../rooms/connect.js'
export type { PendingReason, PendingRoom, RoomsEvents } from '../rooms/events.js'
export { roomLimits, type GivenRoomLimits, type OwnRoomLimits, type RoomLimits } from '../rooms/limits.js'
export type {
  AnyRoomsOptions,
  Closable,
  ListOptions,
  RoomOptions,
  RoomRule,
  RoomsOptions,
  RoomsStreamOptions,
  Takeover
} from '../rooms/options.js'
export { allParts, type RoomParts } from '../rooms/parts.js'
export type { OpenRoom, Rooms as AnyRooms, RoomsStatistics } from '../rooms/rooms.js'
export { journalsInFolder } from '../rooms/storage/folder.js'
export type { RoomJournals } from '../rooms/storage/journals.js'
export { journalsInLevel } from '../rooms/storage/level.js'
export type { SharedStorage } from '../rooms/storage/shared-storage.js'
export type { RoomsFrame } from '../rooms/wire/messages.js'
export type { RoomsStream } from '../rooms/wire/rooms-stream.js'
