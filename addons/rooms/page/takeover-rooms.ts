/**
 * Implements rooms with the option `takeover`: the tab in use has the journal.
 *
 * Another tab may have changed anything in between. So each time that this tab takes the journal, it
 * starts new rooms, as a reload would. `TakeoverRooms` passes the application's calls to the latest ones.
 */
import { asyncDispose } from '../../../lib/base/dispose.js'
import { Emitter } from '../../../lib/base/emitter.js'
import { warnOfCallback } from '../../../lib/base/warn.js'
import { closedError, GossipError, isGossipError, misuse, shown } from '../../../lib/base/errors.js'
import { ignore } from '../../../lib/base/pull.js'
import { realTime } from '../../../lib/base/time.js'
import { turnOf } from '../../../lib/base/turns.js'
import { Waiters } from '../../../lib/base/wait.js'
import type { ConnectOptions, RoomsAddress } from '../connect.js'
import { roomsEvents, type PendingRoom, type RoomsEvents } from '../events.js'
import { hasUnstoredWrites } from '../loaded-store.js'
import {
  checkRenaming,
  checkRoomName,
  type AnyRoomsOptions,
  type Closable,
  type ListOptions,
  type RoomsStreamOptions
} from '../options.js'
import { PendingReleases } from '../pending-releases.js'
import type { OpenRoom, Rooms, RoomsStatistics } from '../rooms.js'
import { Warnings } from '../warnings.js'
import type { RoomsStream } from '../wire/rooms-stream.js'
import { elsewhereError, TakeoverConnection } from './takeover-connection.js'
import { isVisible, onUse } from '../../journal/tabs/tab-activity.js'
import { takeRooms, type StoredRoomsOptions } from './start-takeover.js'

type PassedEvent = Exclude<keyof RoomsEvents, 'close' | 'error' | 'reopen'>

/** The compiler notices an event that is missing here. */
const passedEvents: Record<PassedEvent, true> = {
  change: true,
  clock: true,
  filling: true,
  forbidden: true,
  refused: true,
  stalled: true
}

/** This page's latest rooms of each journal. A hot reload runs a module again, and closes nothing of its first run. */
const latest = /* @__PURE__ */ new Map<string, Promise<TakeoverRooms>>()

/** The option's value brings this code along, so that other pages do not load it. */
export const takeover = { name: 'takeover', start: createTakeoverRooms } as const

/** Resolves once this tab has the rooms. A hidden tab leaves them to a visible one, and waits until it is used. */
function createTakeoverRooms(given: AnyRoomsOptions): Promise<Rooms> {
  const { journal } = given
  if (typeof journal !== 'string' || !('document' in globalThis))
    throw misuse('the option takeover needs a tab, and a name as journal: leave it out in a worker, and with other journals')
  const starting = startAfter(latest.get(journal), { ...given, journal })
  latest.set(journal, starting)
  // They lack only the inner members of `Rooms`. A test compares the public ones.
  return starting as Promise<unknown> as Promise<Rooms>
}

async function startAfter(earlier: Promise<TakeoverRooms> | undefined, options: StoredRoomsOptions): Promise<TakeoverRooms> {
  // The caller of the earlier start first gets a turn to use its rooms.
  await earlier?.then((rooms) => turnOf(realTime).then(() => rooms.close())).catch(ignore)
  for (;;) {
    const rooms = await takeRooms(options, 'unused')
    if (rooms !== null) return new TakeoverRooms(rooms, { ...options, restored: false })
    if (!isVisible()) await nextUse()
  }
}

function nextUse(): Promise<void> {
  return new Promise((resolve) => {
    const stop = onUse(() => resolve(stop()))
  })
}

/** The members of `Rooms` that only its own parts and groups use. */
type Inner =
  | 'time'
  | 'relay'
  | 'random'
  | 'limits'
  | 'cache'
  | 'streams'
  | 'loader'
  | 'report'
  | 'lend'
  | 'expectCleanups'
  | 'useListeners'

/** The compiler notices a call of `Rooms` that is missing or different here. `connect` returns its own class. */
class TakeoverRooms extends Emitter<RoomsEvents> implements Omit<Rooms, Inner | 'connect' | keyof Emitter<RoomsEvents>> {
  /** @internal */
  protected override readonly eventNames = roomsEvents
  /** @internal */
  readonly warnings: Warnings
  /** The latest rooms. They are closed while another tab has the journal. */
  #rooms: Rooms
  /** The open stores, with their rooms' names. */
  readonly #stores = new Map<OpenRoom<Closable>, string>()
  readonly #connections = new Set<TakeoverConnection>()
  readonly #releases = new PendingReleases()
  readonly #waiters: Waiters
  readonly #stopWatching: () => void
  #taking: Promise<void> | null = null
  #closing: Promise<void> | null = null

  constructor(rooms: Rooms, private readonly options: StoredRoomsOptions) {
    super()
    this.#rooms = rooms
    this.#waiters = new Waiters(rooms.time)
    this.warnings = new Warnings(rooms.host, rooms.time)
    this.#stopWatching = onUse(() => this.#takeBack())
    this.#adopt(rooms)
  }

  get host(): string {
    return this.#rooms.host
  }

  get isClosed(): boolean {
    return this.#closing !== null
  }

  async open(name: string): Promise<OpenRoom<Closable>> {
    checkRoomName(name)
    for (;;) {
      const rooms = this.#rooms.isClosed ? await this.#whenHere() : this.#rooms
      try {
        const store: OpenRoom<Closable> = await rooms.lend(name, () => this.#stores.delete(store))
        if (rooms.isClosed) continue
        this.#stores.set(store, name)
        return store
      } catch (error) {
        if (!rooms.isClosed) throw error
      }
    }
  }

  names(): string[] {
    return this.#rooms.names()
  }

  has(name: string): boolean {
    return this.#rooms.has(name)
  }

  async exists(name: string): Promise<boolean> {
    return (await this.#whenHere()).exists(name)
  }

  async list(options?: ListOptions): Promise<string[]> {
    return (await this.#whenHere()).list(options)
  }

  async drop(name: string): Promise<void> {
    checkRoomName(name)
    await this.#change([name], (rooms) => rooms.drop(name))
  }

  async rename(from: string, to: string): Promise<void> {
    checkRenaming(from, to)
    await this.#change([from, to], (rooms) => rooms.rename(from, to))
  }

  review(name?: string): void {
    this.#rooms.review(name)
  }

  createStream(options: RoomsStreamOptions): RoomsStream {
    if (this.#rooms.isClosed && !this.isClosed) throw elsewhereError()
    return this.#rooms.createStream(options)
  }

  connect(address: RoomsAddress, options: ConnectOptions = {}): TakeoverConnection {
    if (this.isClosed) throw closedError(this.host, 'nothing was dialled')
    const connection: TakeoverConnection = new TakeoverConnection(
      this.#rooms,
      address,
      options,
      () => this.#connections.delete(connection)
    )
    this.#connections.add(connection)
    return connection
  }

  accept(...given: Parameters<Rooms['accept']>): void {
    this.#rooms.accept(...given)
  }

  pending(): PendingRoom[] {
    return this.#rooms.pending()
  }

  statistics(): RoomsStatistics {
    return this.#rooms.statistics()
  }

  close(): Promise<void> {
    warnOfCallback('close', arguments)
    if (this.#closing !== null) return this.#closing
    let begin: (ending: Promise<void>) => void = ignore
    // Listeners run during the close, and must find the rooms closed.
    const closing = new Promise<void>((resolve) => {
      begin = resolve
    })
    this.#closing = closing
    begin(this.#end())
    if (this.hasListeners('error')) closing.catch(ignore)
    return closing
  }

  /** Calls `close`, for `await using`. */
  [asyncDispose](): Promise<void> {
    return this.close()
  }

  expectRelease(name: string, released: Promise<void>): void {
    this.#releases.add(name, released)
  }

  override emitError(error: unknown): boolean {
    const hasListener = this.hasListeners('error')
    if (hasListener) this.emit('error', error, null)
    return hasListener
  }

  async #end(): Promise<void> {
    this.#stopWatching()
    this.emit('close')
    this.#waiters.review()
    for (const connection of this.#connections) connection.stop()
    // The failures of rooms that have gone to another tab were reported then.
    await (this.#rooms.isClosed ? this.#taking ?? this.#rooms.close().catch(ignore) : this.#rooms.close())
  }

  /** Resolves with open rooms, once this tab has them. */
  #whenHere(): Promise<Rooms> {
    return this.#waiters.waitUntil(() => {
      if (this.isClosed) throw closedError(this.host, 'nothing was changed')
      return !this.#rooms.isClosed && this.#rooms
    }, { onTimeout: () => this.#rooms })
  }

  /** Runs `change` in this turn if it can, as other rooms do. */
  async #change(names: string[], change: (rooms: Rooms) => Promise<void>): Promise<void> {
    const releasing = this.#releases.of(...names)
    if (releasing !== null) await releasing
    await change(this.#rooms.isClosed ? await this.#whenHere() : this.#rooms)
  }

  #takeBack(): void {
    if (!this.#rooms.isClosed) return
    this.#taking ??= this.#take().catch((error: unknown) => {
      this.emit('error', error, null)
      this.#waiters.rejectAll(error)
    }).finally(() => {
      this.#taking = null
    })
  }

  async #take(): Promise<void> {
    await this.#rooms.close().catch(ignore)
    while (!this.isClosed && isVisible()) {
      const rooms = await takeRooms(this.options, 'unused')
      if (rooms !== null) return this.isClosed ? rooms.close() : this.#adopt(rooms)
    }
  }

  #adopt(rooms: Rooms): void {
    this.#rooms = rooms
    for (const event of Object.keys(passedEvents) as PassedEvent[]) rooms.on(event, (...args) => this.emit(event, ...args))
    rooms.on('close', () => this.#pause()).on('error', (error, name) => {
      if (!rooms.isClosed || !isLocked(error)) this.emit('error', error, name)
    })
    for (const connection of this.#connections) connection.follow(rooms)
    this.#waiters.review()
  }

  /** Closes the stores, because another tab takes the journal, or has taken it. */
  #pause(): void {
    if (this.isClosed) return
    const stores = new Map(this.#stores)
    for (const connection of this.#connections) connection.follow(this.#rooms)
    for (const name of new Set(stores.values())) this.emit('reopen', name)
    // React has queued its cleanups by now, and they may write.
    this.#rooms.expectCleanups()
    queueMicrotask(() => this.#closeStores(stores))
  }

  #closeStores(stores: Map<OpenRoom<Closable>, string>): void {
    for (const [store, name] of stores) {
      store.close().catch((cause: unknown) => {
        if (!isLocked(cause) || !hasUnstoredWrites(store.gossip)) return
        const problem = `another tab took room ${shown(name)} before this tab's last writes were stored`
        this.emit('error', new GossipError('ERR_LOCKED', `${problem}; they are lost.`, { cause }), name)
      })
    }
  }
}

function isLocked(error: unknown): boolean {
  return isGossipError(error) && error.code === 'ERR_LOCKED'
}
