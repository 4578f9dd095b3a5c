/**
 * Implements `rooms.connect`: keeps one stream of rooms to one address, and tells its state.
 */
import { checkWait, type ReadyOptions, type Subscribe } from '../../lib/base/abort.js'
import { withoutUserAndQuery } from '../../lib/base/redact-address.js'
import { inspect } from '../../lib/base/inspectable.js'
import { warnOfCallback } from '../../lib/base/warn.js'
import { GossipError, misuse, reasonIn, shown, type SessionError } from '../../lib/base/errors.js'
import { warnOfDial } from '../../lib/base/failure-warnings.js'
import { endedByPeer, stoppedAnswering, unansweredPing } from '../../lib/base/connection-failures.js'
import { isObject } from '../../lib/base/json.js'
import type { Limits } from '../../lib/base/limits.js'
import { checkOptions } from '../../lib/base/option-rules.js'
import { afterPatience } from '../../lib/base/patience.js'
import { Published } from '../common/published.js'
import { alarmOf, type Alarm, type Time } from '../../lib/base/time.js'
import { turnOf } from '../../lib/base/turns.js'
import { Waiters } from '../../lib/base/wait.js'
import { Redial, type DialledLink } from '../node/links/redial.js'
import type { OwnTransport } from '../../lib/transport/transport.js'
import type { PendingRoom } from './events.js'
import { JoinProgress } from './join-progress.js'
import type { Network } from './network-interface.js'
import { checkStreamOptions, type RoomRule } from './options.js'
import type { Rooms } from './rooms.js'
import { Contact } from './wire/contact.js'
import { SyncWait } from './wire/sync-wait.js'
import type { RoomsStream } from './wire/rooms-stream.js'
import type { WantingEnd } from './wire/wanting-end.js'

/** An address, or a function that returns it before each dial, for example with a new token. */
export type RoomsAddress = string | (() => string | PromiseLike<string>)

/** The options of `rooms.connect`. */
export type ConnectOptions = {
  /** The rooms of this host to keep in sync with the peer. Default: all. */
  want?: RoomRule | undefined
  /** The rooms that the peer may read, write and create here. Default: none. */
  allow?: RoomRule | undefined
  /** Only in Node: transports by scheme, as for a node. `tls://` needs one. */
  transports?: Readonly<Record<string, OwnTransport>> | undefined
}

/** The state of a connection. */
export type ConnectionStatus = {
  /** Whether the peer answers. */
  readonly connected: boolean
  /** Whether each end has all changes of the wanted rooms. */
  readonly synced: boolean
  /** Why the last dial or connection failed. While connected: why a room does not get in sync. */
  readonly error: SessionError | null
  /** Only during a long catch-up: how many of the peer's writes have arrived. `total` grows as further rooms begin. */
  readonly progress?: { readonly arrived: number; readonly total: number }
}

/** A handle on a connection's state, for `useValue` of `pull-gossip/react`. */
export type StatusHandle = {
  /** The same object until the state changes. */
  readonly value: ConnectionStatus
  readonly initial: ConnectionStatus
  /** Adds a listener, and returns a function that removes it. */
  readonly subscribe: Subscribe
}

type RoomsLink = DialledLink & { readonly stream: RoomsStream }

const unconnected: ConnectionStatus = /* @__PURE__ */ Object.freeze({ connected: false, synced: false, error: null })

/** The state follows the stream with this delay, because a review looks at each pending room. */
const reviewMs = 50

/** With many pending rooms, the delay is a millisecond for so many. */
const roomsPerMs = 50

/** A connection that dials again whenever it is lost. Create it with `rooms.connect`. */
export class RoomsConnection {
  /** The state, which lags by 50 ms, and by more while thousands of rooms are pending. */
  readonly status: StatusHandle
  /** @internal Whether the user learns of failed dials. An owner that subscribes for itself replaces it. */
  isShown = (): boolean => this.published.hasSubscribers
  private current = unconnected
  private readonly published = new Published<ConnectionStatus>(unconnected, {
    read: () => this.current,
    onError: (thrown) => this.rooms.report('error', thrown, null)
  })
  private readonly waiters: Waiters
  private readonly contact: Contact
  private readonly redial: Redial<RoomsLink>
  private readonly alarm: Alarm
  private readonly stopWatching: () => void
  private readonly streamListeners: ((stream: RoomsStream) => void)[] = []
  private readonly progress = new JoinProgress()
  /** The names of the rooms that were pending at the last review. */
  private pending = new Set<string>()
  /** The streams that have brought a room in sync, or have carried a change. */
  private readonly advanced = new WeakSet<RoomsStream>()
  /** The calls of `ready` whose timeout will tell of a failure. */
  private timedWaits = 0
  private reviews = 0
  private delayMs = reviewMs
  private isClosed = false

  /** @internal */
  constructor(private readonly rooms: Rooms, network: Network, address: RoomsAddress, options: ConnectOptions) {
    checkOptions(options, { want: null, allow: null, transports: ['an object', isObject] }, 'connect')
    const { want = true, allow, transports } = options
    checkStreamOptions({ want, allow })
    if (want === false && !allow) throw misuse('connect with want: false needs allow, or it would sync no room')
    const { time, limits } = rooms
    const dialler = network.diallerOf(transports, rooms.host, time)
    const uri = typeof address === 'function' ? address : dialler.read(address)
    const id = typeof uri === 'string' ? withoutUserAndQuery(uri) : 'the server'
    this.waiters = new Waiters(time)
    this.alarm = alarmOf(time, () => this.review())
    this.status = this.published.handle
    this.contact = new Contact(id, time.now(), {
      wants: rooms.streams.testOf(want),
      hasFailed: () => this.redial.hasFailed,
      isClosed: () => this.isClosed && !rooms.isClosed,
      opened: (name) => this.onOpen(name)
    })
    this.redial = new Redial(id, {
      time,
      limits,
      random: rooms.random,
      dial: async (_, signal) => dialler.dial(typeof uri === 'string' ? uri : dialler.read(await until(signal, uri)), signal),
      open: (onEnd) => {
        const given = { want, allow, id, user: null, onEnd }
        return this.linkOf(want === false ? rooms.createStream(given) : rooms.streams.create(given, this.contact))
      },
      wait: ({ failures, error }) => this.onFailure(failures, error)
    })
    const onClose = (): void => this.stop()
    const stopWaking = network.onWake?.(() => this.redial.hurry())
    const onUse = (): void => this.redial.noteUse()
    rooms.on('close', onClose).useListeners.add(onUse)
    this.stopWatching = () => {
      stopWaking?.()
      rooms.off('close', onClose).useListeners.delete(onUse)
    }
    this.redial.begin()
    rooms.streams.expect(this.contact)
  }

  /** @internal */
  [inspect](): unknown {
    return { status: this.status }
  }

  /**
   * Resolves once the wanted rooms are in sync, with all writes so far. Rejects with `ERR_TIMEOUT`
   * after `timeoutMs` (default: never), whose `cause` is the state's error, or with `ERR_CLOSED`.
   */
  async ready(options: ReadyOptions = {}): Promise<void> {
    checkWait(options, 'ready')
    // Rooms tell the stream of a write only after its turn.
    await turnOf(this.rooms.time)
    if (this.isClosed) throw this.closedError()
    const { reviews } = this
    const { timeoutMs, signal } = options
    const onTimeout = (): never => {
      const { error: cause } = this.current
      const problem = `the rooms were not in sync with ${this.redial.uri} within ${timeoutMs} ms; they go on.`
      throw new GossipError('ERR_TIMEOUT', cause === null ? problem : `${problem} The reason: ${reasonIn(cause)}`, { cause })
    }
    this.reviewSoon()
    this.noteUse()
    const isReached = this.syncTest()
    const timed = timeoutMs === undefined ? 0 : 1
    this.timedWaits += timed
    const onEnd = (): void => void (this.timedWaits -= timed)
    await this.waiters.waitUntil(() => this.reviews > reviews && isReached(), { timeoutMs, signal, onTimeout, onEnd })
  }

  /** Ends the connection, and stops dialling. Unsent writes stay in their rooms. */
  close(): void {
    warnOfCallback('close', arguments)
    if (this.isClosed) return
    this.stop()
    this.redial.link?.end()
    this.rooms.streams.reviewPeer(this.contact)
  }

  /** @internal Why the sync does not advance, although the peer can be reached; null unless it is stalled. */
  get stall(): GossipError | null {
    return this.redial.stall
  }

  /** @internal Call when the user begins to wait for the peer. */
  noteUse(): void {
    this.redial.noteUse()
  }

  /** @internal Calls `listener` with each new stream, before it is piped. */
  onStream(listener: (stream: RoomsStream) => void): void {
    this.streamListeners.push(listener)
  }

  /** Leaves an open stream to the rooms, which send their last writes when they close. */
  private stop(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.stopWatching()
    this.redial.stop()
    this.alarm(Infinity)
    this.waiters.rejectAll(this.closedError())
    this.publish(unconnected)
    this.published.cleanups.close()
  }

  /** Returns a test of whether the rooms that are pending now have got in sync. A new stream begins anew. */
  private syncTest(): () => boolean {
    let syncWait: SyncWait | undefined
    return () => {
      const { connected, synced } = this.current
      const end = this.redial.link?.stream.link.wanting ?? null
      if (!connected || end === null || this.pending.size === 0) return synced
      if (syncWait?.end !== end) syncWait = new SyncWait(end, this.pending)
      return syncWait.review((name) => this.pending.has(name))
    }
  }

  /** The caller of `open` may read the state in this turn, and must not take an empty room for the peer's. */
  private onOpen(name: string): void {
    if (this.redial.link?.stream.link.wanting?.reasonOf(name) != null) this.publish({ ...this.current, synced: false })
  }

  private linkOf(stream: RoomsStream): RoomsLink {
    const { time, limits } = this.rooms
    const isLost = (): boolean => time.now() >= stream.link.heartbeat.silentAt
    stream.watch(() => this.reviewSoon())
    for (const listener of this.streamListeners) listener(stream)
    const hasAdvanced = (): boolean | null => (stream.isGreeted ? this.advanced.has(stream) : null)
    const fewAt = (): number | null => stream.link.fewAt
    return { stream, isLost, hasAdvanced, fewAt, probe: () => probe(stream, time, limits), end: () => stream.close() }
  }

  private onFailure(failures: number, error: Error | null): void {
    this.reviewSoon()
    if (error !== null) this.rooms.streams.noteFailure(error, null)
    this.rooms.streams.reviewPeer(this.contact)
    if (this.isShown() || this.timedWaits > 0) return
    const subject = `the rooms of "${this.rooms.host}" cannot connect to ${this.redial.uri}`
    warnOfDial(error, failures, { host: this, subject, hint: "subscribe to the connection's status" })
  }

  private reviewSoon(): void {
    if (!this.isClosed) this.alarm(this.rooms.time.now() + this.delayMs)
  }

  private review(): void {
    this.reviews += 1
    const { link } = this.redial
    const isConnected = link !== null && link.stream.isGreeted && !link.isLost()
    this.publish(isConnected ? this.examine(link.stream) : { ...unconnected, error: this.failure() })
    this.waiters.review()
  }

  /** Returns the state of a working stream, and plans the next review. */
  private examine(stream: RoomsStream): ConnectionStatus {
    const { wanting, heartbeat } = stream.link
    const pending = stream.pending()
    if (!this.advanced.has(stream) && this.hasAdvanced(stream, pending)) this.advanced.add(stream)
    this.pending = new Set(pending.map(({ name }) => name))
    this.delayMs = Math.max(reviewMs, pending.length / roomsPerMs)
    this.alarm(heartbeat.silentAt)
    const state = {
      connected: true,
      synced: stream.isSynced && pending.length === 0,
      error: (wanting && obstacleOf(pending, wanting)) ?? this.redial.stall
    }
    const progress = wanting === null ? undefined : this.progress.review(wanting, pending, this.rooms.time.now())
    return progress === undefined ? state : { ...state, progress }
  }

  /** Whether a stream is in sync, has carried a change, or has finished a room since the last review. */
  private hasAdvanced(stream: RoomsStream, pending: readonly PendingRoom[]): boolean {
    return stream.isSynced || pending.length < this.pending.size ||
      pending.some(({ name }) => stream.link.wanting?.sessionOf(name)?.hasAdvanced === true)
  }

  /** Why there is no working stream; null during the first dial. */
  private failure(): SessionError | null {
    const { link, lastError, hasFailed, uri, stall } = this.redial
    if (link?.stream.isGreeted === true) return stall ?? stoppedAnswering({ peer: uri })
    if (lastError !== null || !hasFailed) return lastError ?? stall
    return endedByPeer({ peer: uri })
  }

  private publish(next: ConnectionStatus): void {
    if (areEqual(next, this.current)) return
    this.current = Object.freeze(next)
    this.published.tell()
  }

  private closedError(): GossipError {
    return new GossipError('ERR_CLOSED', `the connection to ${this.redial.uri} is closed; unsent writes stay in their rooms.`)
  }
}

function areEqual(one: ConnectionStatus, other: ConnectionStatus): boolean {
  return one.connected === other.connected && one.synced === other.synced && one.error?.message === other.error?.message &&
    one.progress?.arrived === other.progress?.arrived && one.progress?.total === other.progress?.total
}

/** Ends a stream unless it answers a ping in time. A sleep may have ended it without a word. */
function probe(stream: RoomsStream, time: Time, { probeMs }: Limits): void {
  const { heardAt } = stream
  stream.ping()
  afterPatience(time, probeMs, () => {
    if (stream.heardAt > heardAt) return
    stream.source(unansweredPing({ ms: probeMs }), () => {})
  }, true)
}

/** @internal Returns the error of the first room that waiting alone may not bring in sync. */
export function obstacleOf(pending: PendingRoom[], end: WantingEnd): SessionError | null {
  for (const { name, reason, error } of pending) {
    const problem = `room ${shown(name)} is not in sync`
    if (reason === 'forbidden')
      return new GossipError('ERR_RIGHT', `${problem}: the peer does not allow it. Its writes stay here.`)
    if (reason === 'limit')
      return new GossipError('ERR_FULL', `${problem}: it is over the peer's wantsMax, allWantsMax, createdMax or roomsMax.`)
    if (reason === 'failed')
      return error ?? new GossipError('ERR_BYE', `${problem}: the peer failed to serve it; it is tried again.`)
    if (error !== null) return new GossipError('ERR_TIMEOUT', `room ${shown(name)}: ${reasonIn(error)}`, { cause: error })
    if (!end.isStalled(name)) continue
    const why = reason === 'busy'
      ? 'one end has no place for it in memory'
      : "its sessions make no progress, as when the peer's disk is full"
    return new GossipError('ERR_TIMEOUT', `${problem}: ${why}; it is tried again.`)
  }
  return null
}

/** Calls the user's function, and gives up when the dial does. */
function until(signal: AbortSignal, address: Exclude<RoomsAddress, string>): Promise<string> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason))
    Promise.resolve().then(address).then(resolve, reject)
  })
}
