/**
 * Keeps a room for each ticket, and measures the rooms without loading them.
 */
import type { Core } from '../../lib/host/core/core.js'
import { createCore } from '../../lib/host/core/create.js'
import { journalOf } from '../../lib/host/core/inspect.js'
import { createStore } from '../../lib/host/store/store.js'
import { defaultBytesMax, pubOptions } from '../../lib/private/pub.js'
import type { RoomOptions } from '../../lib/rooms/options.js'
import { processNetwork } from '../../lib/rooms/process-network.js'
import type { Rooms } from '../../lib/rooms/rooms.js'
import { startRooms } from '../../lib/rooms/start.js'
import { journalsInFolder } from '../../lib/rooms/storage/folder.js'
import type { RoomJournals } from '../../lib/rooms/storage/journals.js'
import type { HostFlags } from '../host/run.js'
import type { Settings } from './flags.js'
import type { PubLog } from './log.js'
import type { RoomState } from './shapes.js'
import type { TicketChange, Tickets } from './tickets.js'

/** The refusals that the bound of a room's bytes causes. */
const fullCodes: ReadonlySet<string> = new Set(['room', 'share', 'unknown'])

/** The size of a closed room's file is read again after this time. */
const sizeAgeMsMax = 60_000

export class Groups {
  /** The changes that rooms have refused since the start, by code. */
  readonly refused = new Map<string, number>()
  /** The bound of each room. */
  readonly bytesMax: number
  readonly #sizes = new Map<string, { bytes: number; at: number }>()
  readonly #heldBytes = new Map<string, number>()
  /** The held bytes of each full room at its last refusal. */
  readonly #fullAt = new Map<string, number>()
  #survey: Promise<RoomState[]> | null = null

  private constructor(
    readonly rooms: Rooms,
    readonly tickets: Tickets,
    private readonly journals: RoomJournals,
    private readonly log: PubLog,
    { store }: Settings
  ) {
    this.bytesMax = store.bytesMax ?? defaultBytesMax
    rooms.on('change', (name) => this.#weigh(name))
  }

  /** Rejects as `createRooms` does. */
  static async open({ host, durable, restored }: HostFlags, settings: Settings, tickets: Tickets, log: PubLog): Promise<Groups> {
    const { folder, store: limits } = settings
    const journal = journalsInFolder(folder, { durable, limits })
    const options = (name: string): RoomOptions => {
      const own = pubOptions(tickets.ticketOf(name), { bytesMax: limits.bytesMax })
      return { ...own, limits: { ...own.limits, ...limits } }
    }
    const rooms = await startRooms(
      { host, journal, restored, options, limits: settings.rooms },
      {
        network: processNetwork,
        journalsIn: journalsInFolder,
        createStore,
        createCore: (given) => groups.#watch(given.net ?? '', createCore(given))
      }
    )
    const groups: Groups = new Groups(rooms, tickets, journal, log, settings)
    await groups.#forgetDeleted()
    return groups
  }

  /** Why a room's journal cannot be written, or null. */
  get fault(): Error | null {
    const core = this.rooms.places.rooms().find(({ store }) => store?.isUnwritable === true)?.store?.core
    return core === undefined ? null : journalOf(core)?.failure ?? null
  }

  /** Tells the members about new rooms, and closes the removed ones. */
  review({ removed }: TicketChange): void {
    this.rooms.review()
    for (const name of removed) if (this.rooms.places.find(name) !== undefined) this.rooms.review(name)
  }

  /** Resolves with all rooms, the largest first. Callers at the same time share one result. */
  survey(): Promise<readonly RoomState[]> {
    return this.#survey ??= this.#measure().finally(() => void (this.#survey = null))
  }

  /** Drops the rooms without a ticket whose files the operator has deleted. */
  async #forgetDeleted(): Promise<void> {
    for (const name of this.rooms.names().filter((one) => !this.tickets.has(one))) {
      await this.#sizeOf(name).then((bytes) => (bytes === 0 ? this.rooms.drop(name) : undefined))
        .catch((error: unknown) => this.log.noteError(error, name))
    }
  }

  async #measure(): Promise<RoomState[]> {
    const { rooms, tickets } = this
    const states: RoomState[] = []
    for (const name of new Set([...tickets.rooms(), ...rooms.names()])) {
      const isLoaded = this.#weigh(name)
      const known = this.#sizes.get(name)
      const isKnown = known !== undefined && Date.now() - known.at < sizeAgeMsMax
      states.push({
        name,
        label: tickets.labelOf(name),
        hasTicket: tickets.has(name),
        isLoaded,
        diskBytes: isKnown ? known.bytes : rooms.has(name) ? await this.#sizeOf(name) : 0,
        heldBytes: this.#heldBytes.get(name) ?? null,
        peers: rooms.streams.peersOf(name),
        isFull: this.#fullAt.has(name)
      })
    }
    // The sort is stable, so rooms of equal size stay in the order of the file.
    return states.sort((a, b) => Number(b.isFull) - Number(a.isFull) || b.diskBytes - a.diskBytes)
  }

  async #sizeOf(name: string): Promise<number> {
    const bytes = await this.journals.sizeOf?.(name) ?? 0
    if (this.rooms.places.find(name) === undefined) this.#sizes.set(name, { bytes, at: Date.now() })
    return bytes
  }

  /** Notes the held bytes of a room in memory. Returns whether it is in memory. */
  #weigh(name: string): boolean {
    const bytes = this.rooms.places.find(name)?.store?.bytes
    if (bytes === undefined) return false
    this.#heldBytes.set(name, bytes)
    if (bytes < (this.#fullAt.get(name) ?? 0)) this.#fullAt.delete(name)
    return true
  }

  #watch(name: string, core: Core): Core {
    this.#sizes.delete(name)
    core.on('connect', () => void this.#weigh(name))
    core.on('writable', () => this.log.noteWritable(name))
    core.on('refused', ({ code, count, by }) => {
      if (by === 'peer') return this.log.noteRefusedBoxes(name, code)
      this.refused.set(code, (this.refused.get(code) ?? 0) + count)
      if (!fullCodes.has(code)) return this.log.noteRefusal(name, code)
      this.#weigh(name)
      if (!this.#fullAt.has(name)) this.log.noteFull(name, this.bytesMax)
      this.#fullAt.set(name, this.#heldBytes.get(name) ?? 0)
    })
    return core
  }
}
