/**
 * Wraps the rooms of one journal while a tab holds it, and brings them up to the catalog.
 *
 * A journal may have missed any number of moves. No store or stream gets a room before `prepare` has
 * renamed its former room, so no write is left behind in that one.
 */
import { GossipError, misuse } from '../../../lib/base/errors.js'
import { ignore } from '../../../lib/base/pull.js'
import { openGroup } from '../../private/group.js'
import type { RoomOptions } from '../../rooms/options.js'
import { RoomsPort, type RoomCalls, type StoreHooks } from '../../rooms/port/port.js'
import { roomsOf, type GroupRow, type Move } from '../group-row.js'
import type { GroupsContext } from '../context.js'
import type { GroupStore, TakeFrom } from '../device.js'

/** The secrets of a journal's rooms. The catalog may forget one while its room still loads. */
type Keys = Map<string, Pick<GroupRow, 'id' | 'secret'>>

export class HeldJournal {
  /** Called when the stores of a room are about to be closed without their user. */
  onInterrupt: (room: string) => void = ignore
  onOpen: (room: string) => void = ignore
  isClosed = false
  /** The current rooms of the groups, as far as they are prepared. */
  readonly #ready = new Set<string>()
  readonly #stores = new Map<string, Set<Promise<GroupStore>>>()

  private constructor(
    private readonly context: GroupsContext,
    readonly slot: number,
    readonly port: RoomsPort,
    private readonly keys: Keys
  ) {
    const { rooms } = this
    // The list of groups shows the obstacles, and a tab passes on the alarms of its own journal.
    rooms.on('forbidden', ignore).on('stalled', ignore).on('filling', ignore).on('clock', ignore)
    rooms.on('error', (error, room) => {
      if (!this.isClosed) context.report(error, keys.get(room ?? '')?.id)
    })
    rooms.on('close', () => {
      this.isClosed = true
      context.trace('frees the journal', slot)
      // When the groups close, the rooms deliver the last writes, and the stores hear of `undelivered`.
      if (context.isClosed) return
      this.#ready.clear()
      this.port.expectCleanups()
      for (const room of [...this.#stores.keys()]) this.#closeStores(room).catch((error: unknown) => context.report(error))
      context.reviewIn(0)
    })
  }

  /** Resolves with null if the journal's holder keeps it. The catalog is read again, since the journal may be ahead of it. */
  static async take(context: GroupsContext, slot: number, from: TakeFrom): Promise<HeldJournal | null> {
    const { catalog, device, given: { host: firstHost, limits, parts, debug, restored, time, now, random } } = context
    const host = (slot === 0 ? firstHost : undefined) ?? catalog.value.journals[slot]?.host ?? undefined
    const keys: Keys = new Map()
    const options = (room: string): Promise<RoomOptions> => optionsOf(context, keys, room)
    const rooms = await device.take(slot, from, { host, options, limits, parts, debug, restored, time, now, random })
    if (rooms === null || rooms.isClosed) return null
    context.trace('takes the journal', slot, from)
    const journal = new HeldJournal(context, slot, new RoomsPort(rooms), keys)
    await catalog.refresh().catch((error: unknown) => journal.close().then(() => Promise.reject(error)))
    return journal
  }

  get rooms(): RoomCalls {
    return this.port.calls
  }

  readonly isReady = (room: string): boolean => this.#ready.has(room)

  isOpen(room: string): boolean {
    return (this.#stores.get(room)?.size ?? 0) > 0
  }

  get isPrepared(): boolean {
    const { groups } = this.context.catalog.value
    return this.#drops.length === 0 && groups.length === this.#ready.size && groups.every(({ room }) => this.isReady(room))
  }

  /** The rooms that belong to no group. `createRooms` has written them. */
  get otherRooms(): string[] {
    const known = new Set(this.context.catalog.value.groups.flatMap(roomsOf))
    return this.rooms.names().filter((room) => !known.has(room))
  }

  /** @throws GossipError `ERR_LOCKED` */
  checkHeld(): void {
    if (this.isClosed) throw takenError()
  }

  /** Drops, renames and creates rooms as the catalog says, but adds no other room than `only`. Calls must not overlap. */
  async prepare(only?: string): Promise<void> {
    const { catalog } = this.context
    const { groups } = catalog.value
    const drops = this.#drops
    const current = new Set(groups.map(({ room }) => room))
    for (const room of this.#ready) if (!current.has(room)) await this.#retire(room)
    for (const room of drops) await this.drop(room)
    if (drops.length > 0) {
      await catalog.update(({ journals }) => {
        const row = journals[this.slot]
        if (row !== undefined) row.drops = row.drops.filter((room) => !drops.includes(room))
      })
    }
    // A group that fails must not keep the others closed.
    const failures: unknown[] = []
    const wanted = groups.filter(({ room }) => room === (only ?? room))
    for (const group of wanted) if (!this.isReady(group.room)) await this.#add(group).catch((error) => failures.push(error))
    if (failures.length > 0) throw failures[0]
  }

  /** Opens a store, which is closed if its room is renamed or dropped. */
  open(room: string, guard?: StoreHooks['guard']): Promise<GroupStore> {
    this.onOpen(room)
    const stores = this.#stores.get(room) ?? new Set()
    const forget = (): void => {
      stores.delete(opening)
      this.context.reviewSoon()
    }
    const opening = this.port.open(room, { guard, onClose: forget })
    opening.catch(forget)
    stores.add(opening)
    this.#stores.set(room, stores)
    return opening
  }

  /** Resolves when `work` is done, and the room's changes are on the disk. */
  async use<Result>(room: string, work: (store: GroupStore) => Result | Promise<Result>): Promise<Result> {
    const store = await this.open(room)
    try {
      return await work(store)
    } finally {
      await store.close()
    }
  }

  /** Begins a renewal's room anew, and lets `work` fill it. No stream gets it before the catalog names it. */
  async fill<Result>(
    { room, secret }: Pick<Move, 'room' | 'secret'>,
    work: (store: GroupStore) => Promise<Result>
  ): Promise<Result> {
    await this.drop(room)
    this.keys.set(room, { id: room, secret })
    return this.use(room, work)
  }

  async drop(room: string): Promise<void> {
    await this.#retire(room)
    await this.rooms.drop(room)
    this.keys.delete(room)
  }

  async dropAll(): Promise<void> {
    for (const room of this.rooms.names()) await this.drop(room)
  }

  /** Frees the journal. Never rejects. */
  close(): Promise<void> {
    return this.rooms.close().catch(ignore)
  }

  get #drops(): string[] {
    return this.context.catalog.value.journals[this.slot]?.drops ?? []
  }

  async #add({ id, room, secret, former }: GroupRow): Promise<void> {
    const { rooms } = this
    this.keys.set(room, { id, secret })
    if (!rooms.has(room)) {
      const old = former.findLast((one) => rooms.has(one))
      if (old !== undefined) await rooms.rename(old, room)
      await this.use(room, ignore)
    }
    this.checkHeld()
    this.#ready.add(room)
    // This also puts a renamed room away. Until then, each load of it begins a new author.
    rooms.review(room)
    this.context.reviewSoon()
  }

  async #retire(room: string): Promise<void> {
    if (this.#ready.delete(room)) this.rooms.review(room)
    // The rooms report a failing disk, and refuse to rename such a room.
    await this.#closeStores(room).catch(ignore)
  }

  async #closeStores(room: string): Promise<void> {
    const stores = [...this.#stores.get(room) ?? []]
    this.#stores.delete(room)
    // This comes first, so that React's cleanups run before the closes.
    if (stores.length > 0) this.onInterrupt(room)
    await Promise.all(stores.map((opening) => opening.then((store) => store.close(), ignore)))
  }
}

export function takenError(): GossipError {
  return new GossipError('ERR_LOCKED', 'another tab has taken over the groups; this call changed nothing. Try again.')
}

async function optionsOf({ given, catalog }: GroupsContext, keys: Keys, room: string): Promise<RoomOptions> {
  const found = keys.get(room)
  if (found === undefined) throw misuse('this device has left the group')
  const options = await given.options?.(found.id)
  const group = await openGroup(found.secret)
  return { ...options, group: group.withOwnHosts((host) => catalog.value.journals.some((row) => row.host === host)) }
}
