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
  /** Rooms in memory. `open` may exceed it; rooms that are not open can then still use 1/32 of this number. */
  openMax: number
  /** Bytes of all rooms in memory, counted like `bytesMax`. `open` may exceed it. */
  loadedBytesMax: number
  /**
   * A room that is not open leaves memory after this time without a change. With signed rooms, keep
   * it at six times their `pingMs` or more: finding what a relay hides takes that long.
   */
  idleMs: number
  /**
   * How long a room in regular use stays in memory after a change, while memory is free. Off if you
   * set only `idleMs`.
   */
  warmMs: number
  /** A room with a peer's session stays in memory at least this long. */
  turnMs: number
  /** The time that `options` may take for a room. */
  optionsMs: number
  /** Streams that are open at once. */
  streamsMax: number
  /** Sessions that one end of a stream has opened. Further rooms take turns. */
  sessionsMax: number
  /**
   * Once an open room has caught up, its session counts toward this limit instead of `sessionsMax`.
   * The limit is for all peers together. It is 0 if you set only `sessionsMax`.
   */
  keptMax: number
  /** Rooms that the peer of one stream may create. A higher `wantsMax` raises the default. */
  createdMax: number
  /** Rooms at this host, beyond which no peer may create one. */
  roomsMax: number
  /** Rooms that the peer of one stream may want. Further ones are refused. */
  wantsMax: number
  /** Like `wantsMax`, for all streams together. Beyond it, each stream may still want `allWantsMax / streamsMax` rooms. */
  allWantsMax: number
  /** Loads that one stream causes in a second. A burst may have five times as many. */
  loadsPerSecondMax: number
  /** Like `loadsPerSecondMax`, for all streams together. All clients together have the same limit. */
  allLoadsPerSecondMax: number
  /** Bytes of a stream's frames that wait for their rooms. The stream then stops reading. */
  queuedMax: number
  /** Clients of all rooms together, also those that wait for a load. */
  allClientsMax: number
  /** Rooms that have clients. Keep it below `openMax`, so that space remains for streams. */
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
