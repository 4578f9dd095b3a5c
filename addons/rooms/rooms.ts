/**
 * Implements the public calls of rooms: many named stores over one stream. Only those in
 * use are in memory. See docs/addons/rooms.md.
 */
import { asyncDispose } from '../../lib/base/dispose.js'
import { Emitter } from '../../lib/base/emitter.js'
import { warnOfCallback } from '../../lib/base/warn.js'
import { closedError, GossipError, misuse, shown } from '../../lib/base/errors.js'
import type { Limits } from '../../lib/base/limits.js'
import { ignore } from '../../lib/base/pull.js'
import { realTime, type Time } from '../../lib/base/time.js'
import type { Core } from '../../lib/host/core/core.js'
import { leaves, type CloseOptions } from '../../lib/host/core/options.js'
import type { AcceptedSocket, AcceptOptions, Clients } from './clients/options.js'
import { RoomsConnection, type ConnectOptions, type RoomsAddress } from './connect.js'
import { roomsEvents, type PendingRoom, type Report, type RoomsEvents } from './events.js'
import type { RoomLimits } from './limits.js'
import { Loader, type RoomLoader } from './loader.js'
import { checkRenaming, checkRoomName, checkStreamOptions, pageOf } from './options.js'
import type { Closable, ListOptions, Platform, RoomsOptions, RoomsStreamOptions } from './options.js'
import { PendingReleases } from './pending-releases.js'
import { RightsReview } from './rights-review.js'
import { RoomCache } from './room-cache.js'
import { slowMs, type Room, type RoomContext } from './room.js'
import type { RoomIndex } from './storage/room-index.js'
import { Warnings } from './warnings.js'
import type { RoomsStream } from './wire/rooms-stream.js'
import { Streams } from './wire/streams.js'

/** A room's store, from `rooms.open`. Pass its `gossip` to `createBus` for events in that room. */
export type OpenRoom<Store> = Store & { readonly gossip: Core }

/** Pages serve no clients, and lack `clientsOf`. */
export type ServingPlatform<Store extends Closable> = Platform<Store> & { clientsOf?(rooms: Rooms): Clients }

/** What a host's rooms hold now, and what they have done since the start. */
export type RoomsStatistics = {
  /** Rooms at this host. */
  rooms: number
  /** Rooms in memory, or being loaded. */
  loaded: number
  /** Rooms that the application has open, or that have clients. */
  held: number
  /** Bytes of the rooms in memory, counted like `bytesMax`. */
  bytes: number
  streams: number
  /** Sessions of all streams. */
  sessions: number
  /** Clients of `accept`, also those that wait for their room. */
  clients: number
  loads: number
  /** Rooms that were put away early, for lack of space. */
  evictions: number
  /** Rooms that peers have asked for in vain: forbidden, over a limit, or without a place. */
  refusals: number
  /** Loads that have failed. */
  failures: number
}

/** The rooms of a host. Create them with `createRooms`. */
export class Rooms<Store extends Closable = Closable> extends Emitter<RoomsEvents> {
  /** @internal */
  protected override readonly eventNames = roomsEvents
  /** This host's name. */
  readonly host: string
  /** @internal */
  readonly time: Time
  /** @internal */
  readonly random: (() => number) | undefined
  /** @internal */
  readonly cache: RoomCache
  /** @internal */
  readonly streams: Streams
  /** @internal */
  readonly loader: RoomLoader
  /** @internal Called whenever the user writes to a room, or waits for its peers. */
  readonly useListeners = new Set<() => void>()
  /** @internal */
  readonly warnings: Warnings
  private readonly releases = new PendingReleases()
  private readonly rightsReview: RightsReview = new RightsReview(this)
  /** @internal Undefined until the first client. */
  protected clients: Clients | undefined
  private closing: Promise<void> | null = null
  private hasCleanups = false

  /** @internal */
  constructor(
    given: RoomsOptions,
    /** @internal */
    readonly limits: RoomLimits & Limits,
    storage: RoomIndex | RoomLoader,
    private readonly platform: ServingPlatform<Store>
  ) {
    super()
    this.host = given.host
    this.time = given.time ?? realTime
    this.random = given.random
    this.warnings = new Warnings(this.host, this.time)
    this.loader = 'shared' in storage ? storage : new Loader(
      storage,
      given,
      (options) => platform.createCore(options),
      this.report,
      (name) => this.streams.listed(name)
    )
    const context: RoomContext = {
      given,
      time: this.time,
      limits,
      loader: this.loader,
      report: this.report,
      useListeners: this.useListeners,
      onLoad: (name) => this.streams.loaded(name)
    }
    this.cache = new RoomCache(context, (name) => {
      this.streams.changed(name)
      this.report('change', name)
    }, this.time === realTime ? platform.heapFill : undefined)
    this.streams = new Streams(context, this.cache, limits, this)
  }

  /** @internal */
  get isClosed(): boolean {
    return this.closing !== null
  }

  /**
   * Resolves with a store of the caller's own, from the local disk. Creates the room if needed. The
   * room stays in memory until the store is closed, and goes on replicating afterwards.
   *
   * Rejects with `ERR_OPTION`, `ERR_CLOSED`, `ERR_FULL` if the heap is full, the error of `options`, or
   * that of the room's journal.
   */
  open(name: string): Promise<OpenRoom<Store>> {
    return this.lend(name, ignore)
  }

  /** @internal Like `open`. Calls `onClose` at the first call of the store's `close`. */
  async lend(name: string, onClose: () => void): Promise<OpenRoom<Store>> {
    checkRoomName(name)
    this.checkOpen(`room ${shown(name)} was not opened`)
    const room = this.cache.hold(name)
    try {
      const { core } = await room.ready
      this.checkOpen(`room ${shown(name)} was not opened`)
      const store = this.storeOf(room, core, onClose)
      this.streams.opened(name)
      return store
    } catch (error) {
      this.cache.release(room)
      throw error
    }
  }

  /** The names of the rooms at this host, in no order. */
  names(): string[] {
    return this.loader.names()
  }

  /** Whether a room is at this host. Ask it before you open a name from a request, because `open` creates rooms. */
  has(name: string): boolean {
    return this.loader.has(name)
  }

  /** Like `has`, but for every storage, also PostgreSQL. */
  async exists(name: string): Promise<boolean> {
    return this.has(name)
  }

  /**
   * Resolves with a page of the rooms' names, in the order of their bytes. It works for every
   * storage. Pass a page's last name as `after` for the next page.
   */
  async list(options: ListOptions = {}): Promise<string[]> {
    const { after, limit } = pageOf(options)
    return this.names().filter((name) => name > after).sort().slice(0, limit)
  }

  /**
   * Removes a room from this host, also the writes that no peer has. A peer that may use the room
   * brings it back.
   *
   * Rejects with `ERR_LOCKED` while the room is open, and with `ERR_OPTION`, `ERR_CLOSED` or `ERR_DISK`.
   */
  async drop(name: string): Promise<void> {
    const releasing = this.releases.of(name)
    if (releasing !== null) await releasing
    this.vacate([name], 'nothing was dropped')
    await this.loader.drop(name)
    this.streams.changed(name)
  }

  /**
   * Gives a room another name at this host only. It then replicates with the peers' room of that name.
   *
   * Rejects like `drop`, and with `ERR_OPTION` unless only the first name is a room here. Both
   * names must be those of groups, or neither.
   */
  async rename(from: string, to: string): Promise<void> {
    checkRenaming(from, to)
    const releasing = this.releases.of(from, to)
    if (releasing !== null) await releasing
    const check = (hasFrom: boolean, hasTo: boolean): void => {
      if (!hasFrom) throw misuse(`there is no room ${shown(from)} to rename`)
      if (hasTo) throw misuse(`there is a room ${shown(to)} already: drop it first, or choose another name`)
    }
    if ([from, to].some((name) => this.cache.find(name)?.store?.isUnwritable === true)) {
      throw new GossipError(
        'ERR_DISK',
        'a room has changes that its journal cannot store; nothing was renamed. Free space on the disk, or repair it.'
      )
    }
    this.vacate([from, to], 'nothing was renamed')
    await this.loader.rename(from, to, check)
    for (const name of [from, to]) this.streams.changed(name)
  }

  /**
   * Asks `allow`, `want` and each room's `authorize` again, and compares the digests. Call it after a
   * change of rights, follows or placement. Rooms in memory take `authorize` and `key` from a new call of
   * `options`. With a name, it covers only that room, which gets all its
   * `options` again unless it is open. The clients of that room must dial again.
   *
   * @throws GossipError `ERR_OPTION`
   */
  review(name?: string): void {
    if (name !== undefined) checkRoomName(name)
    if (this.isClosed) return
    // A peer that has lost its right must hear of that, rather than of an ordinary end.
    this.streams.reviewRights(name)
    this.streams.reviewPeers(name)
    if (name === undefined) this.cache.cool()
    else {
      this.clients?.dismiss(name)
      this.forgetOptions(name)
    }
    for (const room of name === undefined ? this.cache.rooms() : [this.cache.find(name)]) {
      if (room === undefined) continue
      room.store?.core.reauthorize()
      this.rightsReview.begin(room)
    }
  }

  /**
   * Creates one end of a connection that carries rooms. Pipe it to the other end through any codec.
   *
   * @throws GossipError `ERR_OPTION`, `ERR_CLOSED`, `ERR_PEERS` if `streamsMax` streams are open.
   */
  createStream(options: RoomsStreamOptions): RoomsStream {
    checkStreamOptions(options ?? {})
    this.checkOpen('no stream was made')
    return this.streams.create(options)
  }

  /**
   * Dials a host that serves rooms, and dials again whenever the connection is lost. By default it
   * keeps all rooms of this host in sync. The result has the connection's `status`.
   *
   * @throws GossipError `ERR_OPTION` for an invalid address or option, `ERR_CLOSED`.
   */
  connect(address: RoomsAddress, options: ConnectOptions = {}): RoomsConnection {
    this.checkOpen('nothing was dialled')
    return new RoomsConnection(this, this.platform.network, address, options)
  }

  /**
   * Serves a room to a client (`pull-gossip/client`), and takes its socket over. The room stays in
   * memory while it has clients. An unknown or invalid name refuses the client, and emits `refused`.
   *
   * @throws GossipError `ERR_OPTION` for a wrong socket or option, and in a page.
   */
  accept(name: string, socket: AcceptedSocket, options: AcceptOptions = {}): void {
    this.clients ??= this.platform.clientsOf?.(this)
    if (this.clients === undefined) throw misuse('the rooms of a page serve no clients')
    this.clients.accept(name, socket, options)
  }

  /** @internal A peer has opened a room that this host may want from other peers. */
  relay(name: string): void {
    this.clients ??= this.platform.clientsOf?.(this)
    this.clients?.relay(name)
  }

  /**
   * The wanted rooms that are not in sync with a connected peer yet, each with the reason. The rooms
   * of a stream with `whole` are listed after its end too.
   */
  pending(): PendingRoom[] {
    return this.streams.pending()
  }

  statistics(): RoomsStatistics {
    const { cache, streams: { open, refusals } } = this
    return {
      rooms: this.loader.names().length,
      loaded: cache.size,
      held: cache.rooms().filter(({ holds }) => holds > 0).length,
      bytes: cache.bytes,
      streams: open.size,
      sessions: [...open].reduce((sum, { link }) => sum + link.sessions, 0),
      clients: this.clients?.size ?? 0,
      refusals,
      ...cache.counts
    }
  }

  /**
   * Closes each room in memory as a store closes, and then the streams. Further calls return the
   * same promise.
   *
   * Rejects with `ERR_DISK` if a journal cannot be written. All others are closed even then.
   */
  close(): Promise<void> {
    warnOfCallback('close', arguments)
    if (this.closing !== null) return this.closing
    let begin: (ending: Promise<void>) => void = ignore
    // Listeners run during the close, and must find the rooms closed.
    this.closing = new Promise((resolve) => {
      begin = resolve
    })
    begin(this.end())
    if (this.hasListeners('error')) this.closing.catch(ignore)
    return this.closing
  }

  /** Calls `close`, for `await using`. */
  [asyncDispose](): Promise<void> {
    return this.close()
  }

  /** @internal Announces that a store of this room is closed by the time that `released` resolves. */
  expectRelease(name: string, released: Promise<void>): void {
    this.releases.add(name, released)
  }

  /** @internal A listener of `close` calls it, so that the microtasks queued by then can still write. */
  expectCleanups(): void {
    this.hasCleanups = true
  }

  /** @internal Emits an event. A problem without a listener becomes a warning. */
  readonly report: Report = (event, ...args) => this.emit(event, ...args)

  /** @internal Reports the error of a listener. */
  override emitError(error: unknown): boolean {
    const hasListener = this.hasListeners('error')
    if (hasListener) this.report('error', error, null)
    return hasListener
  }

  private async end(): Promise<void> {
    this.report('close')
    if (this.hasCleanups) await Promise.resolve()
    this.clients?.close()
    for (const room of this.cache.rooms()) {
      room.tellNews()
      room.store?.core.freeze()
    }
    const delivery = this.streams.deliver()
    if (delivery !== null) await delivery
    this.streams.stop()
    const stopWaiting = this.time.after(slowMs, () => this.loader.giveUpOpening())
    const failure = await this.cache.close()
    await Promise.all([this.streams.close(), this.clients?.drained()])
    await this.loader.close().catch((error: unknown) => {
      this.report('error', error, null)
      throw error
    }).finally(stopWaiting)
    if (failure !== null) throw failure.error
  }

  private checkOpen(outcome: string): void {
    if (this.isClosed) throw closedError(this.host, outcome)
  }

  /** Creates a store whose `close` releases the room, and waits until the journal has its writes. */
  private storeOf(room: Room, core: Core, onClose: () => void): OpenRoom<Store> {
    const store = this.platform.createStore({ gossip: core, expireDefault: room.options.expireDefault })
    const detach = store.close.bind(store)
    let closing: Promise<void> | undefined
    const close = (options?: CloseOptions, ...rest: unknown[]): Promise<void> => {
      warnOfCallback('close', [options, ...rest])
      if (leaves(options))
        throw misuse(
          'close({ leave }) does not work in a room, which keeps replicating after close: call close(), and then rooms.drop(name)'
        )
      if (closing !== undefined) return closing
      const kept = detach()
      closing = core.isClosed ? core.close() : kept
      // This also handles a rejection. The event `error` has the failure too.
      room.stayUntil(closing)
      this.cache.release(room)
      onClose()
      return closing
    }
    return Object.assign(store, { gossip: core, close })
  }

  /** Puts a room away, so that its next load asks for its options. */
  private forgetOptions(name: string): void {
    const room = this.cache.find(name)
    if (room?.holds !== 0 || room.store?.isUnwritable === true) return
    if (room.saving !== null) return void room.saving.then(() => this.forgetOptions(name))
    this.cache.putAway(room)
    // Its sessions may have ended as finished, but only under the old options.
    this.streams.changed(name)
  }

  /** Takes rooms out of memory, before their journals are removed or renamed. */
  private vacate(names: string[], outcome: string): void {
    for (const name of names) checkRoomName(name)
    this.checkOpen(outcome)
    const held = names.find((name) => (this.cache.find(name)?.holds ?? 0) > (this.clients?.holdsOf(name) ?? 0))
    if (held !== undefined)
      throw new GossipError('ERR_LOCKED', `room ${shown(held)} is open; ${outcome}. Close its stores first.`)
    for (const name of names) this.clients?.dismiss(name)
    for (const room of names.flatMap((name) => this.cache.find(name) ?? [])) this.cache.putAway(room)
  }
}
