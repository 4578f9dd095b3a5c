/**
 * Runs the sessions of one call of `replicate`.
 *
 * When a session ends, its carrier is closed or gets a new session:
 *
 * - A connection is closed.
 * - A line gets a new session, because the caller does not redial it.
 * - A port is a line within one program. An error other than a timeout would repeat, so it closes
 *   the port. With `onEnd` the port is always closed, because the caller may replace it.
 */
import { onAbort } from '../../../lib/base/abort.js'
import { isGossipError, type GossipError, type SessionError } from '../../../lib/base/errors.js'
import { warnOfFailure } from '../../../lib/base/failure-warnings.js'
import { noMux } from '../../../lib/base/connection-failures.js'
import type { Limits } from '../../../lib/base/limits.js'
import { ignore, type Duplex } from '../../../lib/base/pull.js'
import { realTime, type Time } from '../../../lib/base/time.js'
import type { Core } from '../../../lib/host/core/core.js'
import { limitsOfStream } from '../../../lib/host/core/inspect.js'
import type { Linkable } from '../../../lib/host/core/link-in-memory.js'
import type { StreamOptions } from '../../../lib/host/core/options.js'
import { Backoff } from '../../dial/backoff.js'
import type { Frame } from '../../../lib/protocol/wire/message.js'
import { pipeFrames } from '../../common/pipe.js'
import type { Rooms } from '../../rooms/rooms.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { ReusableLine, type Keeper } from './reusable-line.js'
import { has } from './duck-typing.js'

/** One session. It has no stream if the store refused to make one, or the signal was aborted. */
type Attempt = {
  stream: Duplex<Frame, unknown> | null
  connection: Connection | null
  beganAt: number
  isOver: boolean
  /** Whether the session has made way for one over a Protomux. Its end is not reported. */
  isReplaced?: boolean
}

type Wrap = (inner: Connection) => Connection

/** Returns the core of a store, flood or bus; null for a user's own object with `createStream`. */
export function coreOf(store: Linkable): Core | null {
  return [store, (store as { core?: unknown }).core].find((one) => has(one, 'attach', 'open')) as Core | undefined ?? null
}

function roomsOf(store: unknown): Rooms | null {
  return has(store, 'review', 'pending', 'on') ? store as unknown as Rooms : null
}

export class ReplicateSessions implements Keeper {
  readonly #core: Core | null
  readonly #time: Time
  readonly #limits: Limits
  readonly #backoff: Backoff
  #attempt: Attempt
  #line: ReusableLine | null = null
  #wrap: Wrap | null = null
  #isStopped = false
  /** If the peer may have ended the last session, it gets this time to close the line too. */
  #graceMs = 0
  /** Cancels the wait before the next session; null if there is none. */
  #cancelWait: (() => void) | null = null
  /** Between two sessions, the store's close is watched, because no session would tell of it. */
  #unwatch: (() => void) | null = null
  /** The signal is watched during a session, and while `#unwatch` is set. Otherwise the next session finds it aborted. */
  #cancelAbort: () => void = ignore
  /** Closes a socket that waits for its Protomux; null if none waits. */
  #giveUp: (() => void) | null = null

  /** @throws GossipError `ERR_OPTION` */
  constructor(
    private readonly store: Linkable,
    private readonly options: StreamOptions,
    private readonly onEnd: StreamOptions['onEnd'],
    private readonly reopen: boolean | undefined,
    private readonly signal: AbortSignal | undefined
  ) {
    this.#core = coreOf(store)
    this.#time = this.#core?.time ?? realTime
    this.#attempt = this.#create()
    this.#limits = this.#core?.limits ?? limitsOfStream(this.#attempt.stream ?? {})
    this.#backoff = new Backoff(this.#limits, Math.random)
  }

  /** Pipes the first session. `wrap` is applied to each connection. */
  start(carrier: Connection | ReusableLine, wrap: Wrap | null): void {
    this.#wrap = wrap
    this.#giveUp = null
    if (!(carrier instanceof ReusableLine)) return this.#pipe(carrier)
    this.#line = carrier
    carrier.keep(this)
    this.#pipe(carrier.open())
    this.review()
  }

  /** Replaces the session by one that waits for `start`, at most for `helloMs`. See `Handover`. */
  suspend(letGo: () => void, giveUp: () => void): boolean {
    if (this.#attempt.isOver) return false
    this.#attempt.isReplaced = true
    letGo()
    // Frees the stream's place under `peersMax`, also if its output is not piped yet.
    this.#attempt.stream?.source(true, ignore)
    this.#giveUp = giveUp
    this.#attempt = this.#create()
    return true
  }

  /** Ends the session, and begins no other. */
  stop(error?: GossipError): void {
    this.#isStopped = true
    this.review()
    this.#attempt.stream?.source(error ?? true, ignore)
  }

  review(): void {
    const line = this.#line
    if (line === null) return
    if (this.#isStopped || line.isClosed) {
      this.#stopWaiting()
      if (line.isKept) line.release()
    } else if (this.#attempt.isOver) {
      // The store would otherwise hold every port whose page was closed.
      if (!line.wire.canVanish) {
        this.#unwatch ??= this.#watchClose(() => this.stop())
        this.#watchAbort()
      }
      if (line.canOpen) this.#cancelWait ??= this.#time.after(this.#graceMs + this.#backoff.next(1), () => this.answer())
    }
  }

  answer(): void {
    const before = this.#attempt
    this.#stopWaiting()
    this.#attempt = this.#create()
    this.#pipe((this.#line as ReusableLine).open())
    // The earlier session may still read what was queued. The new one is sent that again.
    if (!before.isOver) before.stream?.source(true, ignore)
  }

  get #isHostClosed(): boolean {
    return (this.#core ?? roomsOf(this.store))?.isClosed === true
  }

  /** Returns a function that ends the watch; null for a user's own object. */
  #watchClose(close: () => void): (() => void) | null {
    if (this.#core !== null) return this.#core.attach({ close })
    const rooms = roomsOf(this.store)?.on('close', close)
    return rooms === undefined ? null : () => void rooms.off('close', close)
  }

  #watchAbort(): void {
    this.#cancelAbort()
    this.#cancelAbort = onAbort(this.signal, () => this.stop())
  }

  #stopWaiting(): void {
    if (this.#attempt.isOver) this.#cancelAbort()
    this.#cancelWait?.()
    this.#unwatch?.()
    this.#cancelWait = this.#unwatch = null
  }

  #create(): Attempt {
    const attempt: Attempt = { stream: null, connection: null, beganAt: this.#time.now(), isOver: false }
    if (this.signal?.aborted === true) {
      this.#isStopped = true
      queueMicrotask(() => this.#end(attempt, null))
      return attempt
    }
    try {
      attempt.stream = this.store.createStream({ ...this.options, onEnd: (error) => this.#end(attempt, error) })
    } catch (error) {
      if (!isGossipError(error) || error.code === 'ERR_OPTION') throw error
      queueMicrotask(() => this.#end(attempt, error))
    }
    this.#watchAbort()
    return attempt
  }

  #pipe(inner: Connection): void {
    const attempt = this.#attempt
    const connection = attempt.connection = this.#wrap?.(inner) ?? inner
    if (attempt.stream === null) return connection.destroy()
    if (attempt.isOver) this.#releaseLater(connection)
    pipeFrames(attempt.stream, connection, this.#limits)
  }

  #end(attempt: Attempt, reason: SessionError | null): void {
    if (attempt.isReplaced === true) return
    const error = this.#giveUp !== null && reason?.code === 'ERR_HELLO' ? noMux() : reason
    this.#giveUp?.()
    attempt.isOver = true
    if (attempt === this.#attempt) this.#cancelAbort()
    if (attempt.stream !== null && attempt.connection !== null) this.#releaseLater(attempt.connection)
    const lastedMs = this.#time.now() - attempt.beganAt
    if (lastedMs >= this.#limits.stableMs) this.#backoff.reset()
    const own = error?.code === 'ERR_BYE' ? null : error
    const isClosed = this.#isHostClosed || own?.code === 'ERR_CLOSED'
    if (isClosed || !this.#canReopen(own, lastedMs)) this.#isStopped = true
    this.#graceMs = own === null ? this.#limits.closeMs : 0
    this.review()
    if (this.onEnd !== undefined) this.onEnd(error)
    else if (error !== null && !isClosed) this.#warn(error)
  }

  #warn(error: SessionError): void {
    const { store } = this
    warnOfFailure(error, {
      host: this.#core ?? store,
      subject: `a stream of "${store.host}" failed`,
      hint: 'pass onEnd to replicate'
    })
  }

  /** `error` is this host's own reason for the end. */
  #canReopen(error: SessionError | null, lastedMs: number): boolean {
    if (this.#line?.wire.isShared !== false) return this.reopen ?? true
    const isTimeout = error?.code === 'ERR_TIMEOUT' || (error?.code === 'ERR_HELLO' && lastedMs >= this.#limits.helloMs)
    return (this.reopen ?? this.onEnd === undefined) && (error === null || isTimeout)
  }

  /** A peer that has stopped reading would otherwise hold the connection for good. */
  #releaseLater(connection: Connection): void {
    const timer: { unref?: () => unknown } = setTimeout(() => connection.destroy(), 2 * this.#limits.closeMs)
    timer.unref?.()
  }
}
