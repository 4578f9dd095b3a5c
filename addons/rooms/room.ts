/**
 * Keeps the state of one room while it has a place in memory: its load, its holders and its sessions.
 */
import { closedError, GossipError, isGossipError, misuse, shown } from '../../lib/base/errors.js'
import { ignore } from '../../lib/base/pull.js'
import type { Time } from '../../lib/base/time.js'
import { trace } from '../common/trace.js'
import { shareWarnings } from '../../lib/base/warn.js'
import type { Key } from '../../lib/host/core/key.js'
import { useWatcher } from '../../lib/host/core/use.js'
import type { Report } from './events.js'
import type { RoomLimits } from './limits.js'
import type { LoadedStore } from './loaded-store.js'
import type { Load, RoomLoader } from './loader.js'
import { checkRoomOptions, type RoomOptions, type RoomsOptions } from './options.js'

/** A load that takes this long is reported. Closing rooms wait no longer for a journal to open. */
export const slowMs = 30_000

/** A session of the room, or one that waits for its load. */
export interface Visit {
  /** Whether this host has opened it. */
  readonly isOurs: boolean
  isDone(): boolean
  shut(): void
}

/** What all rooms of a host share. */
export type RoomContext = {
  readonly given: RoomsOptions
  readonly time: Time
  readonly limits: RoomLimits
  readonly loader: RoomLoader
  readonly report: Report
  readonly useListeners: ReadonlySet<() => void>
  /** A room is loaded. Its first session and its first sweep are still to come. */
  onLoad(name: string): void
}

export interface RoomListener {
  /** Something has changed that decides whether the room may be put away. */
  state(room: Room): void
  /** The load has succeeded, or has failed. */
  loaded(room: Room, hasFailed: boolean): void
  /** The application has closed the room's core, which it got as `gossip`. */
  closed(room: Room): void
  /** The journal has stored the writes of a closed store, or has failed. */
  saved(room: Room): void
  /** The room has stored changes. Called after their turn. */
  changed(room: Room): void
}

/**
 * The rules that its methods keep together:
 *
 * 1. `phase` only moves forward. A `Room` is loaded once, and nothing brings it back from `gone`.
 * 2. A room must stay while the application holds it, while its journal is read, and while memory has
 *    the only copy of a write (`canGo`). The room only tells its listener, which decides.
 * 3. `digest` is emptied at the first change, so that no peer is told an outdated one.
 */
export class Room {
  /** `options`: it waits for the user's options. `journal`: it is read. `gone`: it was put away. */
  phase: 'options' | 'journal' | 'loaded' | 'gone' = 'options'
  /** Null until it is loaded. */
  store: LoadedStore | null = null
  options: RoomOptions = {}
  /** Resolves when it is loaded. Rejects if the load fails, or the room is put away before. */
  readonly ready: Promise<LoadedStore>
  /** The stored digest until the first change; then ''. */
  digest: string
  /** The open stores of the application. */
  holds = 0
  /** Set until the journal has stored the writes of the closed stores, or has failed. Never rejects. */
  saving: Promise<void> | null = null
  readonly visits = new Set<Visit>()
  /** How many of `visits` peers have opened. */
  peerVisits = 0
  usedAt: number
  #loading: Promise<Load> | null = null
  #wasHeld = false
  #hasNews = false
  /** Set while `options` has not answered. */
  #stopWaiting: ((error: Error) => void) | null = null

  constructor(readonly name: string, private readonly context: RoomContext, private readonly listener: RoomListener) {
    this.digest = context.loader.digest(name)
    this.usedAt = context.time.now()
    this.ready = this.#load()
    this.ready.catch((error: unknown) => {
      if (this.phase === 'gone') return
      const isHeld = this.holds > 0
      listener.loaded(this, true)
      // A caller of `open` gets the error as a rejection.
      if (!isHeld) context.report('error', error, name)
    })
  }

  /** Whether the room may leave memory. With a failing journal, memory has the only copy of some changes. */
  get canGo(): boolean {
    if (this.holds > 0 || this.saving !== null) return false
    return this.phase === 'options' || (this.phase === 'loaded' && this.store?.isUnwritable === false)
  }

  /** Whether the room has changed since it last told its listener. */
  get hasNews(): boolean {
    return this.#hasNews
  }

  /** Returns the store for a new session. On a shared storage, the room first reads what other servers have stored. */
  fresh(): LoadedStore | Promise<LoadedStore> {
    return this.context.loader.shared?.refresh(this.name).then(() => this.ready) ?? this.store ?? this.ready
  }

  use(): void {
    this.usedAt = this.context.time.now()
  }

  hold(): void {
    this.holds += 1
    this.#wasHeld = true
    this.listener.state(this)
  }

  release(): void {
    this.holds -= 1
    this.use()
    this.listener.state(this)
  }

  /** Keeps the room in memory until `saved` is settled. Only then is it known whether the journal works. */
  stayUntil(saved: Promise<void>): void {
    const end = (): void => {
      if (this.saving === saving) this.saving = null
      this.listener.saved(this)
    }
    const saving = saved.then(end, end)
    this.saving = saving
  }

  enter(visit: Visit): void {
    this.visits.add(visit)
    if (!visit.isOurs) this.peerVisits += 1
    this.use()
    this.listener.state(this)
  }

  leave(visit: Visit): void {
    if (this.visits.delete(visit) && !visit.isOurs) this.peerVisits -= 1
    this.listener.state(this)
  }

  /** Tells the listener of changes now, instead of after their turn. */
  tellNews(): void {
    if (!this.#hasNews) return
    this.#hasNews = false
    this.use()
    this.listener.changed(this)
  }

  /** Resolves with the checked result of the user's `options`. Only one call may wait at a time. */
  async askOptions(): Promise<RoomOptions> {
    const options = await this.#callOptions() ?? (this.context.given.options === undefined ? {} : null)
    // A lookup that has found nothing must not open the room without its key and its rights.
    if (options === null) throw misuse(`options(${shown(this.name)}) has returned nothing: return {} for a room without a guard`)
    checkRoomOptions(this.name, options)
    // The user may change the same object, or the same list of keys, before a review.
    return Array.isArray(options.key) ? { ...options, key: options.key.slice() as [Key, Key] } : { ...options }
  }

  noteAccess(access: Pick<RoomOptions, 'authorize' | 'key'>): void {
    this.options = { ...this.options, ...access }
  }

  /** Closes the room. Its remaining sessions first send what their peers lack. */
  close(): Promise<void> {
    this.#stopWaiting?.(this.#closedError())
    this.phase = 'gone'
    trace(this.context.given, 'puts away', this.name)
    return this.#loading === null ? Promise.resolve() : this.context.loader.unload(this.name, this.#loading, this.#wasHeld)
  }

  async #load(): Promise<LoadedStore> {
    this.options = await this.askOptions()
    trace(this.context.given, 'loads', this.name)
    this.#checkFrames()
    this.#advance('journal', () => {
      this.#loading = this.context.loader.load(this.name, this.options)
    })
    const { store } = await (this.#loading as Promise<Load>).finally(this.#reportIfSlow())
    this.#advance('loaded', () => this.#watch(store))
    this.listener.loaded(this, false)
    return store
  }

  /** @throws GossipError `ERR_CLOSED` if the room was put away meanwhile. */
  #advance(phase: Room['phase'], step: () => unknown): void {
    if (this.phase === 'gone') throw this.#closedError()
    this.phase = phase
    step()
    this.use()
    this.listener.state(this)
  }

  /** One frame over the stream's limit would end the stream, and so stop all other rooms. */
  #checkFrames(): void {
    const { frameBytesMax } = this.context.limits
    const own = this.options.limits?.frameBytesMax ?? 0
    if (own > frameBytesMax) throw misuse(`a room's frameBytesMax ${own} is above ${frameBytesMax}: raise it in createRooms too`)
  }

  /** A journal cannot be cancelled, so its load goes on. Returns a function that ends the watch. */
  #reportIfSlow(): () => void {
    const { time, report } = this.context
    const name = shown(this.name)
    const problem = `the journal of room ${name} is not loaded after ${slowMs} ms; the load goes on. Check the storage.`
    return time.after(slowMs, () => report('error', new GossipError('ERR_TIMEOUT', problem), this.name), true)
  }

  #callOptions(): Promise<RoomOptions | undefined> {
    const { given: { options }, time, limits: { optionsMs } } = this.context
    let cancel: () => void = ignore
    return new Promise<RoomOptions | undefined>((resolve, reject) => {
      this.#stopWaiting = reject
      const problem = `options(${shown(this.name)}) did not answer within optionsMs ${optionsMs}; the room was not loaded.`
      if (options !== undefined) cancel = time.after(optionsMs, () => reject(new GossipError('ERR_TIMEOUT', problem)))
      // The user's function may call the rooms, which must know this room by then.
      Promise.resolve().then(() => options?.(this.name)).then(resolve, reject)
    }).finally(() => {
      this.#stopWaiting = null
      cancel()
    })
  }

  #watch(store: LoadedStore): void {
    const { name, listener, context: { report, useListeners } } = this
    this.store = store
    store.core.attach({
      close: () => listener.closed(this),
      ...useWatcher(store.core, () => {
        for (const tell of useListeners) tell()
      })
    })
    store.onNews(() => this.#noteNews())
    store.core.on('error', (error) => {
      if (!isAboutPeer(error)) report('error', error, name)
    })
    shareWarnings(store.core, this.context)
    // The wanting end reports these as `stalled`. Otherwise each of thousands of rooms would warn.
    store.core.attach({ hasListeners: (event) => event === 'refused' || event === 'obstacle' })
    store.core.on('filling', (alarm) => report('filling', alarm, name))
    store.core.on('clock', (alarm) => report('clock', alarm, name))
    store.core.on('writable', () => listener.state(this)).on('unwritable', (error) => {
      listener.state(this)
      report('error', error, name)
    })
    this.compareWithStored(store)
    this.context.onLoad(name)
  }

  /** A journal that was put back has other cells than its digest says. Peers may have believed that digest. */
  private compareWithStored(store: LoadedStore): void {
    const stored = this.digest
    if (stored === '') return
    store.digest().then((digest) => digest === stored || this.#noteNews(), () => this.#noteNews())
  }

  #noteNews(): void {
    if (this.#hasNews) return
    this.#hasNews = true
    this.digest = ''
    this.context.time.soon(() => this.tellNews())
  }

  #closedError(): GossipError {
    return closedError(this.context.given.host, `room ${shown(this.name)} was not opened`)
  }
}

/** Whether a session has ended because its peer was silent, or gave up. `pending()` and `stalled` tell of that. */
function isAboutPeer(error: unknown): boolean {
  return isGossipError(error) && (error.code === 'ERR_TIMEOUT' || error.code === 'ERR_BYE')
}
