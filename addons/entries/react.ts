/**
 * Public API of `pull-gossip/react`: hooks for handles and rooms.
 */
export { Room, useRoom, useValue, type Subscribable } from '../adapters/react.js'
export type { RoomOpener } from '../adapters/react-room.js'
