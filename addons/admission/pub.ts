/**
 * Implements a pub of private groups: rooms that exist by admission. See docs/addons/group-pub.md.
 */
import { asyncDispose } from '../../lib/base/dispose.js'
import { messageOf, misuse } from '../../lib/base/errors.js'
import { inspect } from '../../lib/base/inspectable.js'
import { withLimits, type GivenLimits } from '../../lib/base/limits.js'
import { call, checkOptions, hasCalls, whole, type Rule } from '../../lib/base/option-rules.js'
import { ignore } from '../../lib/base/pull.js'
import { warn, warnOfCallback, warnOnce } from '../../lib/base/warn.js'
import { isGroupRoom, onlyBoxes } from '../../lib/host/core/group-part.js'
import { ticketIn } from '../private/pasted-secrets.js'
import { pubOptions } from '../private/pub-room-options.js'
import { checkRoomsOptions, type RoomOptions, type RoomsOptions, type RoomsStreamOptions } from '../rooms/options.js'
import type { Rooms } from '../rooms/rooms.js'
import { isSharedStorage } from '../rooms/start.js'
import { highestBytesMax, type Sharing } from '../rooms/storage/shared-storage.js'
import type { RoomsStream } from '../rooms/wire/rooms-stream.js'
import { Admissions } from './admissions.js'
import { AdmissionFile } from './file.js'
import type { Refusal } from './messages.js'
import { boundsIn, checkOwner, Operator, type GivenQuota } from './operator.js'
import { RequestResponder } from './request-responder.js'
import { defaultQuota, type Policy, type AdmissionRules } from './rules.js'
import type { AdmissionStorage } from './storage.js'
import { sentenceOnStrays, RoomUpkeep } from './room-upkeep.js'

/** The options of `createPub`. Those that `createRooms` has too mean the same. */
export type CreatePubOptions =
  & Pick<RoomsOptions, 'host' | 'journal' | 'limits' | 'debug' | 'time' | 'now' | 'random'>
  & {
    /**
     * Pass it at the first start after a restore from a backup. The pub then serves each group only once
     * its owner has connected, or after `release`, because the backup may list removed members.
     */
    restored?: boolean | undefined
    /** The quota of each owner that has none of its own. */
    quota?: GivenQuota | undefined
    /** The rooms that the pub admits in its whole life, because it remembers each. Moves get a tenth more. Default: 100,000. */
    admittedMax?: number | undefined
    /**
     * Returns the ticket of a room that is served without an admission, and nothing for other rooms. It
     * cannot be `async`. After a change, call `pub.rooms.review()`.
     */
    tickets?: ((room: string) => string | null | undefined) | undefined
    /** Overrides of the limits of each room's store, such as `bodyBytesMax`. `bytesMax` belongs into `quota`. */
    storeLimits?: Omit<GivenLimits, 'bytesMax'> | undefined
    /** Where admissions are kept: a folder, or your own storage. Default: the folder or database of `journal`. */
    admissions?: string | AdmissionStorage | undefined
  }

/** The options of `pub.createStream`. */
export type PubStreamOptions = Pick<RoomsStreamOptions, 'id' | 'onEnd'> & {
  /** The person that your own login has found. That member needs no token, and a token is ignored. */
  owner?: string | undefined
}

/** @internal Hears what one stream asks for. */
export type StreamWatcher = {
  onRoom: (room: string, isAllowed: boolean) => void
  onRefusal: (refusal: Refusal, owner: string | null) => void
}

/** A server that keeps private groups, and admits new ones. Create it with `createPub`. */
export class Pub extends Operator {
  /** This host's name. */
  readonly host: string
  /** The pub's rooms, for their events and statistics. Errors of the admissions are emitted there too. */
  readonly rooms: Rooms
  /** @internal The stored groups that had neither an admission nor a ticket at the start. */
  strays: readonly string[] = []
  private readonly upkeep: RoomUpkeep

  /** @internal */
  constructor(rooms: Rooms, admissions: Admissions, private readonly debug: CreatePubOptions['debug']) {
    super(admissions)
    this.host = rooms.host
    this.rooms = rooms
    this.upkeep = new RoomUpkeep(rooms, admissions)
  }

  /** @internal */
  [inspect](): unknown {
    return { host: this.host }
  }

  /**
   * Creates the pub's end of a member's connection. It carries the rooms and the member's requests.
   *
   * @throws GossipError as `rooms.createStream` does.
   */
  createStream(options: PubStreamOptions = {}): RoomsStream {
    return this.createWatchedStream(options, { onRoom: ignore, onRefusal: ignore })
  }

  /** @internal */
  createWatchedStream(options: PubStreamOptions, { onRoom, onRefusal }: StreamWatcher): RoomsStream {
    checkOptions(options, { owner: null, id: null, onEnd: null }, 'createStream of a pub')
    const { owner, id, onEnd } = options
    if (owner !== undefined) checkOwner(owner)
    const { host, debug, rooms, admissions, upkeep } = this
    const allow = (room: string): boolean => {
      const isAllowed = responder.allows(room)
      if (isAllowed) responder.reviewOwner(room)
      onRoom(room, isAllowed)
      return isAllowed
    }
    const stream = rooms.createStream({ allow, id, user: null, onEnd })
    const onError = (error: unknown): void => upkeep.report(error)
    const responder = new RequestResponder(stream, { rooms, admissions, traced: { host, debug }, owner, onRefusal, onError })
    return stream
  }

  /** @internal An operator who lists tickets may have removed some, so strays then cause no warning. */
  async checkStoredRooms(hasTickets: boolean): Promise<void> {
    this.strays = await this.upkeep.checkStoredRooms()
    if (!hasTickets && this.strays.length > 0) warn(sentenceOnStrays(this.strays))
  }

  /** Closes the rooms and their streams. Rejects as `rooms.close` does. */
  async close(): Promise<void> {
    warnOfCallback('close', arguments)
    try {
      await this.rooms.close()
    } finally {
      await this.admissions.idle()
    }
  }

  /** Calls `close`, for `await using`. */
  [asyncDispose](): Promise<void> {
    return this.close()
  }
}

/** @internal */
export async function startPub(given: CreatePubOptions, createRooms: (options: RoomsOptions) => Promise<Rooms>): Promise<Pub> {
  checkPubOptions(given)
  const { quota = {}, admittedMax, tickets, storeLimits = {}, admissions: storage, ...ofRooms } = given
  checkRoomsOptions(ofRooms)
  const policy: Policy = {
    quota: { ...defaultQuota, ...boundsIn(quota) },
    admittedMax,
    highestBytesMax: isSharedStorage(given.journal) ? highestBytesMax : undefined,
    listed: (room) => tickets && listedTicket(tickets, room),
    now: given.now ?? Date.now
  }
  if (policy.quota.bytesMax > (policy.highestBytesMax ?? Infinity))
    warn(`a room in a database can have ${highestBytesMax >> 20} MiB at most, so the pub takes that as its bytesMax`)
  const storageOf = admissionsIn(storage ?? given.journal)
  // The rooms in a database notice a restore by themselves.
  const restored = isSharedStorage(given.journal) ? undefined : given.restored
  const rooms = await createRooms({ ...ofRooms, restored, options: (room) => optionsOf(room, admissions.rules, storeLimits) })
  const admissions: Admissions = new Admissions(storageOf(rooms), policy, given.time)
  try {
    await admissions.refresh()
    if (given.restored === true) await admissions.change((rules) => rules.holdAll())
    const pub = new Pub(rooms, admissions, given.debug)
    await pub.checkStoredRooms(tickets !== undefined)
    return pub
  } catch (error) {
    await rooms.close().catch(ignore)
    throw error
  }
}

/** Only a ticket lists a room. Any other answer of `tickets`, such as a promise, would list all rooms. */
function listedTicket(tickets: (room: string) => unknown, room: string): string | undefined {
  // A visitor chooses the name, and a table may answer to `constructor`.
  const answer = isGroupRoom(room) && tickets(room)
  if (!answer) return undefined
  try {
    return ticketIn(answer)
  } catch (error) {
    const problem = `the option tickets has returned no ticket for ${room}, so members are refused there`
    warnOnce(tickets, 'no ticket', `${problem}. It must return a ticket or undefined, without a promise: ${messageOf(error)}`)
    return undefined
  }
}

/** Returns a function, because a database's admissions use the connections of the started rooms. */
function admissionsIn(place: AdmissionStorage | RoomsOptions['journal']): (rooms: Rooms) => AdmissionStorage {
  if (typeof place === 'string') return () => new AdmissionFile(place)
  if ('append' in place) return () => place
  if (isSharedStorage(place)) return (rooms) => (rooms.loader.shared as Sharing).admissions
  throw misuse('a pub with this journal needs the option admissions: a folder, or your own storage')
}

function optionsOf(room: string, rules: AdmissionRules, storeLimits: GivenLimits): RoomOptions {
  const options = pubOptions(rules.ticketOf(room), { bytesMax: rules.bytesMaxOf(room) })
  const given = Object.entries(storeLimits).filter(([, bound]) => bound !== undefined)
  return { ...options, authorize: onlyBoxes, limits: { ...options.limits, ...Object.fromEntries(given) } }
}

function checkPubOptions(options: CreatePubOptions): void {
  const admissions: Rule = [
    'a path, or an object with the functions read and append',
    (value) => (typeof value === 'string' ? value !== '' : hasCalls(value, ['read', 'append']))
  ]
  const ofRooms = { host: null, journal: null, restored: null, limits: null, debug: null, time: null, now: null, random: null }
  checkOptions(
    options,
    { ...ofRooms, quota: null, admittedMax: whole, tickets: call, storeLimits: null, admissions },
    'createPub'
  )
  if (typeof options.admissions === 'string' && isSharedStorage(options.journal))
    throw misuse('servers that share their rooms must share their admissions: leave out the option admissions')
  withLimits(options.storeLimits)
  if ('bytesMax' in (options.storeLimits ?? {})) throw misuse('a pub takes bytesMax in its option quota: move it there')
}
