/**
 * Opens the program's pub, and measures the rooms without loading them.
 */
import { startPub, type Pub } from '../../addons/admission/pub.js'
import { hostOfRoom } from '../../addons/admission/journal-host-name.js'
import type { AdmissionRules } from '../../addons/admission/rules.js'
import { ignore } from '../../lib/base/pull.js'
import { realTime } from '../../lib/base/time.js'
import { slicerIn } from '../../lib/base/turns.js'
import type { Core } from '../../lib/host/core/core.js'
import { createCore } from '../../lib/host/core/create.js'
import { journalOf } from '../../lib/host/core/inspect.js'
import type { CoreOptions } from '../../lib/host/core/options.js'
import { processPlatform } from '../../addons/rooms/nodejs-platform.js'
import type { Rooms } from '../../addons/rooms/rooms.js'
import { startRooms } from '../../addons/rooms/start.js'
import type { HostFlags } from '../host/run.js'
import type { Settings } from './flags.js'
import type { PubLog } from './log.js'
import type { RoomState } from './response-types.js'
import { concernsAllRooms, folderFaultOf } from './storage-faults.js'
import { PubFolder, type PubStorage } from './storage.js'
import { countServed, keptMsOf, surveyOf, type Survey } from './room-survey.js'
import type { TicketChange, Tickets } from './tickets.js'

/** The refusals that the bound of a room's bytes causes. */
const fullCodes: ReadonlySet<string> = new Set(['room', 'share', 'unknown'])

export class PubGroups {
  /** The changes that rooms have refused since the start, by code. */
  readonly refused = new Map<string, number>()
  /** The bound of a room whose owner has none of its own. */
  readonly bytesMax: number
  readonly rooms: Rooms
  /** Surveys and searches share one slice in each turn. */
  readonly slicer = slicerIn(realTime)
  readonly #heldBytes = new Map<string, number>()
  /** The held bytes and the bound of each full room at its last refusal. */
  readonly #fullAt = new Map<string, { bytes: number; bytesMax: number }>()
  #survey: Promise<Survey> | null = null
  #surveyDueAt = 0

  private constructor(
    readonly host: string,
    readonly pub: Pub,
    readonly tickets: Tickets,
    readonly storage: PubStorage,
    private readonly log: PubLog
  ) {
    this.rooms = pub.rooms
    this.bytesMax = this.rules.quotaOf(undefined).bytesMax
    pub.rooms.on('change', (name) => this.#weigh(name))
    log.learnTokens(this.rules.ledger)
    pub.admissions.watch((change) => (change === null ? log.learnTokens(this.rules.ledger) : log.noteChange(change)))
    pub.admissions.watchLosses((lost) => log.noteLosses(lost.length))
  }

  /** Rejects as `createPub` does. */
  static async open(
    { host, restored }: HostFlags,
    settings: Settings,
    storage: PubStorage,
    tickets: Tickets,
    log: PubLog
  ): Promise<PubGroups> {
    const { bytesMax, ...storeLimits } = settings.store
    const platform = {
      ...processPlatform(),
      createCore(given: CoreOptions): Core {
        const room = given.net ?? ''
        const storedHost = storage instanceof PubFolder ? hostOfRoom(storage.place, room) : undefined
        const core = createCore({ ...given, host: storedHost ?? given.host })
        groups.#watch(room, core)
        return core
      }
    }
    const pub = await startPub({
      ...storage.optionsFor(host),
      restored,
      admittedMax: settings.admittedMax,
      tickets: (room) => tickets.ticketOf(room),
      limits: settings.rooms,
      quota: { bytesMax },
      storeLimits
    }, (options) => startRooms(options, platform))
    const groups: PubGroups = new PubGroups(host, pub, tickets, storage, log)
    await groups.#forgetDeleted()
    return groups
  }

  get rules(): AdmissionRules {
    return this.pub.admissions.rules
  }

  /** Why the storage, or one room's journal, cannot be used; or null. */
  get fault(): Error | null {
    return this.serverFault ?? this.#roomFailures()[0] ?? null
  }

  /** Why this server cannot serve its members; or null. A fault of one room does not count. */
  get serverFault(): Error | null {
    const { storage } = this
    const ofStorage = storage instanceof PubFolder ? folderFaultOf(storage.place) : storage.faultOf(this.rooms)
    return ofStorage ?? this.pub.admissions.fault ?? this.#roomFailures().find(concernsAllRooms) ?? null
  }

  /** The start's stored groups without an admission or a ticket, except those whose files were deleted. */
  get strays(): string[] {
    return this.pub.strays.filter((room) => !(this.storage instanceof PubFolder) || this.rooms.has(room))
  }

  /** Tells the members about new rooms, and closes the removed ones. */
  review({ removed }: TicketChange): void {
    this.#surveyDueAt = 0
    this.rooms.review()
    for (const name of removed) if (this.rooms.cache.find(name) !== undefined) this.rooms.review(name)
  }

  /** Resolves with all rooms and owners. Callers share one result, at a large pub for some seconds. */
  survey(): Promise<Survey> {
    if (this.#survey !== null && performance.now() < this.#surveyDueAt) return this.#survey
    const keep = (ms: number): void => {
      this.#surveyDueAt = performance.now() + ms
    }
    keep(Infinity)
    this.#survey = this.#measure()
    this.#survey.then((survey) => keep(keptMsOf(survey)), () => keep(0))
    return this.#survey
  }

  /** Returns the present state of a room. */
  stateOf(name: string, diskBytes: number): RoomState {
    const { rooms, tickets, rules } = this
    this.#weigh(name)
    return {
      name,
      label: tickets.labelOf(name),
      owner: rules.ledger.room(name)?.owner ?? '',
      hasTicket: rules.ticketOf(name) !== undefined,
      isRetired: rules.isRetired(name),
      isLoaded: rooms.cache.find(name)?.store?.bytes !== undefined,
      bytesMax: rules.bytesMaxOf(name),
      diskBytes,
      heldBytes: this.#heldBytes.get(name) ?? null,
      peers: rooms.streams.peersOf(name),
      isFull: this.#fullAt.has(name)
    }
  }

  /** Counts the rooms that members may use, by a ticket of the file or by an admission. */
  countServed(): Promise<number> {
    return this.slicer.run(countServed(this))
  }

  #roomFailures(): Error[] {
    const unwritable = this.rooms.cache.rooms().filter(({ store }) => store?.isUnwritable === true)
    return unwritable.flatMap(({ store }) => (store && journalOf(store.core)?.failure) ?? [])
  }

  /** Drops the rooms without a ticket whose files the operator has deleted. */
  async #forgetDeleted(): Promise<void> {
    const { storage } = this
    if (!(storage instanceof PubFolder)) return
    for (const name of this.rooms.names().filter((one) => this.rules.ticketOf(one) === undefined)) {
      await storage.sizeOf(name).then((bytes) => (bytes === 0 ? this.rooms.drop(name) : undefined))
        .catch((error: unknown) => this.log.noteError(error, name))
    }
  }

  async #measure(): Promise<Survey> {
    // A failed read shows in `fault`.
    if (this.pub.admissions.isStale && this.serverFault === null) await this.pub.admissions.refresh().catch(ignore)
    const sizes = await this.storage.sizesOf(this.rooms)
    return this.slicer.run(surveyOf(this, sizes))
  }

  /** Notes the held bytes of a room, if it is in memory. */
  #weigh(name: string): void {
    const bytes = this.rooms.cache.find(name)?.store?.bytes
    if (bytes === undefined) return
    this.#heldBytes.set(name, bytes)
    const full = this.#fullAt.get(name)
    if (full !== undefined && (bytes < full.bytes || this.rules.bytesMaxOf(name) > full.bytesMax)) this.#fullAt.delete(name)
  }

  #watch(name: string, core: Core): void {
    if (this.storage instanceof PubFolder) this.storage.forgetSize(name)
    core.on('connect', () => this.#weigh(name))
    core.on('writable', () => this.log.noteWritable(name))
    core.on('refused', ({ code, count, by }) => {
      if (by === 'peer') return this.log.noteRefusedBoxes(name, code)
      this.refused.set(code, (this.refused.get(code) ?? 0) + count)
      if (!fullCodes.has(code)) return this.log.noteRefusal(name, code)
      this.#weigh(name)
      if (!this.#fullAt.has(name)) this.log.noteFull(name, this.rules.bytesMaxOf(name))
      this.#fullAt.set(name, { bytes: this.#heldBytes.get(name) ?? 0, bytesMax: this.rules.bytesMaxOf(name) })
    })
  }
}
