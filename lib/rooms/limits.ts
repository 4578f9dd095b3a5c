/**
 * Defines the limits of a host's rooms. The limits inside one room are those of a store.
 */
import { wrongOption } from '../base/errors.js'
import { isWhole, limits as storeLimits, type Limits } from '../base/limits.js'
import { checkKeys } from '../base/option-rules.js'

/** The limits of a store that apply to a stream of rooms as a whole. */
export const streamLimits = [
  'frameBytesMax',
  'frameDepthMax',
  'helloMs',
  'pingMs',
  'timeoutMs',
  'closeMs',
  'dialMs',
  'probeMs',
  'backoffMsMin',
  'backoffMsMax',
  'stableMs'
] as const

/** The limits that only rooms have. */
export type OwnRoomLimits = {
  /**
   * Rooms in memory. Calls of `rooms.open` may exceed it. A further 1/32 of this number is then
   * still available for rooms that your code has not opened.
   */
  openMax: number
  /** Bytes of all rooms in memory, counted like `bytesMax`. Calls of `rooms.open` may exceed it. */
  loadedBytesMax: number
  /**
   * A room that your code does not have open leaves memory after this time without a change. With
   * signed rooms, keep it at six times their `pingMs` or more, because it takes that long to detect
   * changes that a relaying host withholds.
   */
  idleMs: number
  /**
   * How long a room in regular use stays in memory after a change, while memory is free. It is 0 if
   * you set `idleMs` but not `warmMs`.
   */
  warmMs: number
  /** A room that is syncing with a peer stays in memory at least this long. */
  turnMs: number
  /** The time that your function `options` may take to return a room's options. */
  optionsMs: number
  /** Streams that are open at once. */
  streamsMax: number
  /** Rooms that one end of a stream may ask to sync at the same time. Further rooms take turns. */
  sessionsMax: number
  /**
   * Open rooms that have caught up and keep syncing, for all peers together. They do not count
   * toward `sessionsMax`. It is 0 if you set `sessionsMax` but not `keptMax`.
   */
  keptMax: number
  /** Rooms that the peer of one stream may create. A higher `wantsMax` raises the default. */
  createdMax: number
  /** Rooms at this host, beyond which no peer may create one. */
  roomsMax: number
  /**
   * Rooms that the peer of one stream may ask to keep in sync (its option `want`). Further ones are
   * refused.
   */
  wantsMax: number
  /**
   * Rooms that the peers of all streams together may ask to keep in sync. Beyond it, each stream
   * may still ask for `allWantsMax / streamsMax` rooms.
   */
  allWantsMax: number
  /**
   * Rooms that are loaded into memory for one stream in a second. A burst may have five times as
   * many.
   */
  loadsPerSecondMax: number
  /**
   * Rooms that are loaded into memory for all streams together in a second. All
   * [clients](client.md) together have the same limit.
   */
  allLoadsPerSecondMax: number
  /**
   * Bytes that a stream has received, and that wait for their rooms. At this limit, the stream
   * stops reading.
   */
  queuedMax: number
  /** [Clients](client.md) of all rooms together, including those whose room is still loading. */
  allClientsMax: number
  /**
   * Rooms that have clients. Keep it below `openMax`, so that space remains for the rooms that
   * peers sync.
   */
  clientRoomsMax: number
}

export type RoomLimits = OwnRoomLimits & Pick<Limits, (typeof streamLimits)[number]>

/** The option `limits` of `createRooms`. A missing or undefined limit has its default. */
export type GivenRoomLimits = Partial<Record<keyof RoomLimits, number | undefined>>

/** The defaults of the limits that only rooms have. */
export const roomLimits: Readonly<OwnRoomLimits> = /* @__PURE__ */ Object.freeze({
  openMax: 1_000,
  loadedBytesMax: 1_600 << 20,
  idleMs: 30_000,
  warmMs: 900_000,
  turnMs: 2_000,
  optionsMs: 30_000,
  streamsMax: 10_000,
  sessionsMax: 32,
  keptMax: 100_000,
  createdMax: 100_000,
  roomsMax: 5_000_000,
  wantsMax: 10_000,
  allWantsMax: 1_000_000,
  loadsPerSecondMax: 20,
  allLoadsPerSecondMax: 100,
  queuedMax: 1 << 20,
  allClientsMax: 10_000,
  clientRoomsMax: 800
})

/**
 * Merges `overrides` into the defaults. The result has a store's other limits too, for code that
 * dials and pipes any stream.
 *
 * @throws GossipError `ERR_OPTION` for an unknown limit, or one that is not a whole number above zero.
 */
export function withRoomLimits(overrides: GivenRoomLimits = {}): RoomLimits & Limits {
  checkKeys(
    overrides,
    [...Object.keys(roomLimits), ...streamLimits],
    "the option limits of rooms (the limits of a room's store go in options(name))"
  )
  const all = { ...storeLimits, ...roomLimits }
  if (overrides.idleMs !== undefined) all.warmMs = 0
  if (overrides.sessionsMax !== undefined) all.keptMax = 0
  for (const [name, value] of Object.entries(overrides) as [keyof RoomLimits, number | undefined][]) {
    if (value === undefined) continue
    if (!isWhole(value)) throw wrongOption(`limit ${name}`, 'a whole number above zero', value)
    all[name] = value
  }
  if (overrides.createdMax === undefined) all.createdMax = Math.max(all.createdMax, all.wantsMax)
  if (all.timeoutMs <= all.pingMs) throw wrongOption('limit timeoutMs', `longer than pingMs ${all.pingMs}`, all.timeoutMs)
  return all
}
