/**
 * Defines what rooms tell their user: events, and the rooms that are not in sync yet.
 */
import { isError, messageOf, shown, type GossipError, type SessionError } from '../../lib/base/errors.js'
import { EventNameCheck } from '../../lib/base/event-name-check.js'
import type { ClockAlarm } from '../../lib/host/core/events.js'
import type { Filling } from '../../lib/host/core/history-watch.js'
import type { Warnings } from './warnings.js'

/**
 * Why a wanted room is not in sync with a stream's peer.
 *
 * | reason | meaning |
 * |---|---|
 * | `comparing` | the peer has not yet answered the room's digest |
 * | `due` | the room waits for its session |
 * | `syncing` | its session runs |
 * | `busy` | one end had no place for the room, or too many loads |
 * | `unfinished` | a session ended before all changes were acknowledged, one end refuses some, or `whole` is not met |
 * | `failed` | one end cannot load the room, or its session failed |
 * | `forbidden` | the peer's `allow` refuses the room |
 * | `limit` | the room is over the peer's `wantsMax`, `allWantsMax`, `createdMax` or `roomsMax` |
 * | `disconnected` | a stream with `whole` has ended, and no other such stream wants the room |
 */
export type PendingReason =
  | 'comparing'
  | 'due'
  | 'syncing'
  | 'busy'
  | 'unfinished'
  | 'failed'
  | 'forbidden'
  | 'limit'
  | 'disconnected'

/** A wanted room that is not in sync with a stream's peer. */
export type PendingRoom = {
  name: string
  /** The stream's `id`. */
  stream: string | null
  reason: PendingReason
  /** Set if the reason is `failed` or `unfinished`, and this host knows why. */
  error: SessionError | null
}

/** @internal */
export function disconnected(name: string, stream: string | null): PendingRoom {
  return { name, stream, reason: 'disconnected', error: null }
}

/** The events of rooms. In every listener, `this` is the rooms. */
export type RoomsEvents = {
  /**
   * A room cannot be loaded or written, or a function of the user has failed. `name` is null if the
   * error is about no single room.
   */
  error: [error: unknown, name: string | null]
  /** A room has stored a change, whether or not it is open. Emitted at most once in a turn. */
  change: [name: string]
  /** A peer does not allow a room that this host wants. */
  forbidden: [room: PendingRoom]
  /** A wanted room does not get in sync. Emitted once, until it has. */
  stalled: [room: PendingRoom]
  /** A client of `accept` was refused, or was disconnected for a fault. `name` is null if it is not valid. */
  refused: [error: GossipError, name: string | null]
  /** Like `filling` of a store. */
  filling: [alarm: Filling, name: string]
  /** Like `clock` of a store. */
  clock: [alarm: ClockAlarm, name: string]
  /** With `takeover`: another tab has taken the rooms, and this room's stores close. `open` waits until they are back. */
  reopen: [name: string]
  /** `close` was called. */
  close: []
}

/** Emits an event of the rooms. */
export type Report = <K extends keyof RoomsEvents>(event: K, ...args: RoomsEvents[K]) => void

/** @internal */
export const roomsEvents = /* @__PURE__ */ new EventNameCheck<RoomsEvents, { readonly warnings: Warnings }>(
  'rooms',
  {
    change: 'news',
    forbidden: ({ warnings }, room) => warnings.tellPending('forbidden', room),
    stalled: ({ warnings }, room) => warnings.tellPending('stalled', room),
    refused: ({ warnings }, { code, message }, name) => warnings.tell('refused', name, message, code),
    filling: ({ warnings }, { message }, name) => warnings.tell('filling', name, message),
    clock: ({ warnings }, { message }, name) => warnings.tell('clock', name, message),
    reopen: 'news',
    close: 'news',
    error: ({ warnings }, error, name) => warnings.tell('error', name, isError(error) ? messageOf(error) : shown(error))
  },
  'The events about peers are on the store of each room.'
)
