/**
 * Defines the limits of a host's rooms. The limits inside one room are those of a store.
 */
import { wrongOption } from '../../lib/base/errors.js'
import { isWhole, limits as storeLimits, type Limits } from '../../lib/base/limits.js'
import { checkKeys } from '../../lib/base/option-rules.js'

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
   * Rooms that a host keeps in memory at once.
   *
   * `rooms.open` succeeds even beyond this limit. If the open rooms fill it, the host still loads
   * up to `openMax / 32` closed rooms, so that those can sync too.
   */
  openMax: number
  /**
   * Estimated memory of all loaded rooms together.
   *
   * It is counted like a store's `bytesMax`. `rooms.open` succeeds even beyond this limit. Closed
   * rooms leave memory earlier if Node's heap is filling up.
   */
  loadedBytesMax: number
  /**
   * A closed room is unloaded from memory after this time without a change.
   *
   * If your rooms are signed stores, keep this at six times their `pingMs` or more. Otherwise a
   * room is unloaded before it can notice that a peer withholds changes.
   */
  idleMs: number
  /**
   * How long a large or often used room stays in memory after a change, if memory is plentiful.
   *
   * If you set `idleMs`, the default is 0.
   */
  warmMs: number
  /** A room that is syncing with a peer stays in memory at least this long. */
  turnMs: number
  /** Timeout for the function `options` that you pass to `createRooms`. */
  optionsMs: number
  /** Streams to peers that are open at once. */
  streamsMax: number
  /**
   * Rooms that a host asks one peer to sync at the same time. Further rooms take turns.
   *
   * The limit is for each end of each stream.
   */
  sessionsMax: number
  /**
   * Open rooms that sync continuously instead of taking turns, for all peers together.
   *
   * Once an open room has caught up, it counts toward this limit instead of `sessionsMax`. If you
   * set `sessionsMax`, the default is 0.
   */
  keptMax: number
  /**
   * Rooms that a peer may create over one stream.
   *
   * A higher `wantsMax` raises the default.
   */
  createdMax: number
  /** Once a host has this many rooms, peers cannot create more. */
  roomsMax: number
  /**
   * Rooms that a peer may subscribe to over one stream.
   *
   * A peer subscribes with its option `want`. Further rooms are refused.
   */
  wantsMax: number
  /**
   * Subscriptions to rooms, for all peers together.
   *
   * Beyond it, each stream may still subscribe to `allWantsMax / streamsMax` rooms.
   */
  allWantsMax: number
  /**
   * Rooms that a host loads into memory each second for one peer.
   *
   * The limit is for each stream. A burst may have five times as many.
   */
  loadsPerSecondMax: number
  /**
   * Rooms that a host loads into memory each second for all peers together.
   *
   * All clients together have a second allowance of this size.
   */
  allLoadsPerSecondMax: number
  /**
   * Bytes that a stream may receive before its rooms have processed them.
   *
   * At this limit, the stream stops reading.
   */
  queuedMax: number
  /**
   * Clients (web pages that use `createClient`) of all rooms together.
   *
   * Clients whose room is still loading count too.
   */
  allClientsMax: number
  /**
   * Rooms that clients (web pages that use `createClient`) may use at once.
   *
   * Keep it below `openMax`, so that space remains for the rooms that peers sync.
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
