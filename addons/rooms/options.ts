/**
 * Defines and validates the options of rooms, of one room, and of a stream of rooms.
 */
import { misuse, shown, type SessionError } from '../../lib/base/errors.js'
import { isObject } from '../../lib/base/json.js'
import {
  call,
  check,
  checkOptions,
  flag,
  hasCalls,
  text,
  whole,
  without,
  type Rule,
  type Rules
} from '../../lib/base/option-rules.js'
import type { Core } from '../../lib/host/core/core.js'
import { isGroupRoom } from '../../lib/host/core/group-part.js'
import { coreRules, hostName, type CoreOptions } from '../../lib/host/core/options.js'
import { nameRules, type NameOptions, type SharedStoreOptions } from '../../lib/host/store/options.js'
import type { GivenRoomLimits } from './limits.js'
import type { Network } from './network-interface.js'
import type { RoomParts } from './parts.js'
import type { RoomJournals } from './storage/journals.js'
import type { SharedStorage } from './storage/shared-storage.js'

/** The options of one room's store. `net` defaults to the room's name. */
export type RoomOptions = Omit<CoreOptions, 'host' | 'journal' | 'restored' | 'time'> & NameOptions

/** The options of `createRooms`. */
export type RoomsOptions = Pick<CoreOptions, 'host' | 'restored' | 'time' | 'now' | 'random'> & {
  /** Where the rooms are kept: a folder in Node, a name of IndexedDB in a page, other journals, or PostgreSQL. */
  journal: string | RoomJournals | SharedStorage
  /**
   * Returns a room's store options, or `{}` for the defaults. If it returns nothing, the room is refused.
   * Called at each load of the room, and at `review`. May be async.
   */
  options?: ((name: string) => RoomOptions | undefined | PromiseLike<RoomOptions | undefined>) | undefined
  /** Overrides of the rooms' limits. */
  limits?: GivenRoomLimits | undefined
  /** Features that a page loads only on request. Node has them all. */
  parts?: RoomParts | undefined
  /** In a page: with the import `takeover`, the tab in use takes the rooms from other tabs. */
  takeover?: Takeover | undefined
  /** Logs loads, takeovers and the messages about rooms, without values, secrets, tickets or tokens. */
  debug?: CoreOptions['debug']
}

/** The type of the import `takeover`. */
export type Takeover = { readonly name: 'takeover' }

/** The argument of `createRooms`, in Node and in pages. */
export type AnyRoomsOptions = Omit<RoomsOptions, 'host'> & {
  /** This host's name. Required, except in a page, which stores a random name under its `journal`. */
  host?: string | undefined
}

/** Chooses rooms: all, none, or by name. A function must not be async, and chooses only by `true`. */
export type RoomRule = boolean | ((name: string) => boolean)

/** The options of `rooms.createStream`. It needs `allow`, `want` or both. */
export type RoomsStreamOptions = {
  /** The rooms that the peer may read, write and create here. Default: none. */
  allow?: RoomRule | undefined
  /** The rooms of this host that the stream keeps in sync with the peer. Default: none. */
  want?: RoomRule | undefined
  /**
   * Whether a wanted room stays pending until the peer holds all its changes, also those that rights
   * or follows keep from the peer. The room is pending again once the stream has ended.
   * Set it before you drop rooms because the peer has them.
   */
  whole?: boolean | undefined
  /**
   * The user that you have verified. It must be the same at each of that user's connections, because a
   * page syncs its journal under one user only. Null says that nobody is logged in.
   */
  user?: string | null | undefined
  /**
   * A label for this stream. Default: `user`. Each room's `authorize` gets it. With `want`, it also
   * keeps the peer expected: after the stream has ended, `settled()` and `ready()` of an open room wait for that peer.
   * Without `want`, it needs `user` beside it.
   */
  id?: string | undefined
  /** Called once when the stream ends. `error` is null if it was closed, or its connection just ended. */
  onEnd?: ((error: SessionError | null) => void) | undefined
}

/** The options of `rooms.list`. */
export type ListOptions = {
  /** Only names after this one are listed. */
  after?: string | undefined
  /** The most names to list. Default: 1,000. */
  limit?: number | undefined
}

/** What the rooms need of a store. */
export type Closable = { close(): Promise<void> }

/** What differs between Node and pages. */
export type Platform<Store extends Closable> = {
  network: Network
  journalsIn(path: string): RoomJournals
  createCore(options: CoreOptions): Core
  createStore(options: SharedStoreOptions): Store
  /** Returns how full the heap is; 1 is full. A page cannot tell. */
  heapFill?: () => number
}

const namePattern = /^[!-~]([ -~]{0,62}[!-~])?$/

export function isRoomName(name: unknown): name is string {
  return typeof name === 'string' && namePattern.test(name)
}

/** @throws GossipError `ERR_OPTION` */
export function checkRoomName(name: unknown): void {
  // Peers learn the names of rooms. This comes first, because the other error shows the name.
  if (typeof name === 'string' && /(secret|ticket)1-[\w-]{20}/i.test(name))
    throw misuse("a group's secret or ticket cannot name a room: pass group.room")
  check("a room's name", ['1–64 printable ASCII characters, without a space at either end', isRoomName], name)
}

/** @throws GossipError `ERR_OPTION` */
export function checkRoomsOptions(options: AnyRoomsOptions): asserts options is RoomsOptions {
  const { restored, time, now, random, limits } = coreRules
  const journal: Rule = [
    'a path, or an object with the functions open and remove',
    (value) => (typeof value === 'string' ? value !== '' : hasCalls(value, ['open', 'remove']) || hasCalls(value, ['startRooms']))
  ]
  const takeover: Rule = [
    "the import takeover of 'pull-gossip/rooms'",
    (value) => isObject(value) && value['name'] === 'takeover'
  ]
  checkOptions(
    options,
    { host: null, journal: null, options: call, restored, limits, parts: null, takeover, debug: call, time, now, random },
    'createRooms'
  )
  check('host', hostName, options.host)
  check('journal', journal, options.journal)
  const part: Rule = ['an import of that name', (value) => typeof value === 'function' || isObject(value)]
  checkOptions(options.parts ?? {}, { query: part, audits: part, events: part, createStore: part }, 'the option parts')
}

/** @throws GossipError `ERR_OPTION` */
export function checkRoomOptions(name: string, options: RoomOptions): void {
  const rules: Rules<RoomOptions> = { ...nameRules, ...without(coreRules, 'host', 'journal', 'restored', 'time') }
  checkOptions(options, rules, 'a room')
  const isPub = options.key !== undefined && options.roomDigest === 'vector'
  if (isGroupRoom(name) && !('group' in options) && !isPub) {
    const remedy = 'let options return { group } at a member, and pubOptions(ticket) at a pub'
    throw misuse(`the room "${name}" belongs to a group, but would send its data unencrypted: ${remedy}`)
  }
}

/**
 * Returns the options of `list` with their defaults.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function pageOf(options: ListOptions): { after: string; limit: number } {
  checkOptions(options, { after: ["a room's name", (name) => name === '' || isRoomName(name)], limit: whole }, 'list')
  return { after: options.after ?? '', limit: options.limit ?? 1_000 }
}

/**
 * A link names the room that a move renames. It must not reach an ordinary one, which may hold secrets.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function checkRenaming(from: string, to: string): void {
  for (const name of [from, to]) checkRoomName(name)
  if (isGroupRoom(from) !== isGroupRoom(to))
    throw misuse(`only one of ${shown(from)} and ${shown(to)} is a group's room: copy the data by an export and an import`)
}

/** @throws GossipError `ERR_OPTION` */
export function checkStreamOptions(options: RoomsStreamOptions): void {
  const rule: Rule = ['true, false or a function of the name', (value) => ['boolean', 'function'].includes(typeof value)]
  const user: Rule = ['a string or null', (value) => typeof value === 'string' || value === null]
  checkOptions(options, { allow: rule, want: rule, whole: flag, user, id: text, onEnd: call }, 'createStream of rooms')
  // An `id` that named the user would let a page send its offline writes under the next user's login.
  if (options.allow && !options.want && options.id !== undefined && !('user' in options))
    throw misuse('a stream of rooms has id without user: pass the logged-in user as user, or add user: null if id names no user')
  if (options.allow === undefined && options.want === undefined) {
    throw misuse('a stream of rooms needs allow (the rooms that the peer may use here), or want (those to sync with the peer)')
  }
  if (options.whole === true && !options.want) throw misuse('the option whole applies to wanted rooms: add want')
}
