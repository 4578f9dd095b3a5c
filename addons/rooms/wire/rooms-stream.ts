/**
 * Wraps a link as a duplex pull-stream, and watches the peer's silence.
 * host/stream/frame-duplex.ts has the rules for reads, ends and aborts.
 */
import { isGossipError, reportable } from '../../../lib/base/errors.js'
import { withoutToken } from '../../../lib/base/redact-address.js'
import { inspect } from '../../../lib/base/inspectable.js'
import { noHello, silentPeer } from '../../../lib/base/connection-failures.js'
import type { Limits } from '../../../lib/base/limits.js'
import { Patience, silenceEndsAt } from '../../../lib/base/patience.js'
import { ignore, type Abort, type Duplex, type Source } from '../../../lib/base/pull.js'
import { alarmOf, type Alarm } from '../../../lib/base/time.js'
import { trace } from '../../common/trace.js'
import { FrameDuplex } from '../../../lib/host/stream/frame-duplex.js'
import { disconnected, type PendingRoom } from '../events.js'
import type { StreamContext } from './context.js'
import { Link, type LinkOptions } from './link.js'
import { traceOf, type Message, type RoomsFrame } from './messages.js'

/** After this many names and frames, other work gets a turn. */
const stepsMax = 5_000

/** The end that yields pings later by this share of `pingMs`. */
const slackShare = 1 / 5

/** `onEnd` is called when the link ends. `onDone` is called later, when both directions have ended too. */
export type StreamEnds = { onEnd(error: Error | null): void; onDone(): void }

/** A protocol above rooms, whose messages share the stream. The link ignores their types. */
export interface Extension {
  /**
   * Sees each frame, unvalidated, before the link does. That frame and all later ones wait for a
   * returned promise, which must not reject. An exception ends the stream.
   */
  receive(frame: unknown): Promise<void> | undefined
  /** The link has ended. */
  end(): void
}

/** One end of a connection that carries rooms. Create it with `rooms.createStream`. */
export class RoomsStream implements Duplex<RoomsFrame, unknown> {
  readonly source: Source<RoomsFrame>
  readonly sink: (read: Source<unknown>) => void
  /** @internal */
  readonly link: Link
  readonly #duplex: FrameDuplex<RoomsFrame>
  /** When the last frame left. */
  #saidAt: number
  #pingedAt: number
  readonly #helloWait: Patience
  readonly #alarm: Alarm
  #alarmAt = Infinity
  readonly #watchers: (() => void)[] = []
  #extension: Extension | null = null
  /** Whether the link has ended. Its last frames may still be unsent. */
  private isOver = false
  #isSending = false
  /** Whether bytes have arrived since the last whole frame. */
  #isInFrame = false
  /** Reads the next frame; set while too many frames wait. */
  #resume: (() => void) | null = null
  #steps = 0

  /** @internal */
  constructor(
    private readonly context: StreamContext,
    /** @internal */
    readonly hostLimits: Limits,
    options: LinkOptions,
    private readonly ends: StreamEnds
  ) {
    const { time } = context
    this.#duplex = new FrameDuplex(time, {
      onRead: () => this.#send(),
      onFrame: (frame, next) => this.#onFrame(frame, next),
      onBadFrame: (error) => this.#fail(error),
      onLost: (error) => this.#end(error, () => this.link.outbox.clear()),
      isSpent: () => this.isOver && this.link.outbox.size === 0,
      onDone: () => ends.onDone()
    })
    this.source = this.#duplex.source
    this.sink = this.#duplex.sink
    this.link = new Link(context, options, {
      onOutput: () => this.#send(),
      onSpace: () => time.soon(() => this.#readOn()),
      onProgress: () => this.#onProgress(),
      onPeerEnd: () => this.#end(null, () => this.link.outbox.clear())
    })
    this.#saidAt = this.heardAt
    this.#pingedAt = this.heardAt
    this.#helloWait = new Patience(hostLimits.helloMs, this.heardAt)
    // The event loop first reads the sockets, whose frames may have arrived while the process was busy.
    this.#alarm = alarmOf(time, () => time.soon(() => this.#tick()))
    this.#arm()
  }

  /** @internal */
  [inspect](): unknown {
    const { link: { id, sessions }, source, sink } = this
    return {
      id: withoutToken(id),
      state: this.isOver ? 'closed' : this.isGreeted ? 'open' : 'opening',
      rooms: sessions,
      source,
      sink
    }
  }

  /** The wanted rooms that are not in sync with the peer yet, each with the reason. After the end of a stream with `whole`, that is all of them. */
  readonly pending = (): PendingRoom[] => {
    const { id, isWhole, wanting } = this.link
    if (wanting === null) return []
    if (!this.isOver || !isWhole) return wanting.pending()
    return this.context.loader.names().filter(wanting.wants).map((name) => disconnected(name, id))
  }

  /** @internal When the last sign of life arrived. */
  get heardAt(): number {
    return this.link.heartbeat.heardAt
  }

  /** @internal How the source has ended; null while it has not. */
  get sourceEnd(): Abort {
    return this.#duplex.ended
  }

  /** @internal Whether the peer's greeting has arrived. */
  get isGreeted(): boolean {
    return this.link.isGreeted
  }

  /** @internal Whether all wanted rooms are in sync, except those that the peer refuses. */
  get isSynced(): boolean {
    return !this.isOver && this.link.isGreeted && this.link.wanting?.isSynced !== false
  }

  /** @internal Calls `onProgress` whenever `isGreeted`, `isSynced` or `heardAt` may have changed, and at the end. */
  watch(onProgress: () => void): void {
    this.#watchers.push(onProgress)
  }

  /** @internal Call it once, before the stream is piped. */
  extend(extension: Extension): void {
    this.#extension = extension
  }

  /** @internal Sends a message of the extension. */
  say(type: string, ...fields: unknown[]): void {
    if (!this.isOver) this.link.outbox.say(...[type, ...fields] as Message)
  }

  /** @internal Asks the peer for a frame, which will move `heardAt`. */
  ping(): void {
    this.#pingedAt = this.context.time.now()
    if (!this.isOver) this.link.outbox.say('ping')
  }

  /** @internal Takes bytes that may be only a part of a frame as a sign of life, once the peer has greeted. */
  hear(): void {
    const { isGreeted, heartbeat } = this.link
    if (this.isOver || !isGreeted) return
    const now = this.context.time.now()
    const wasSilent = now >= heartbeat.silentAt
    heartbeat.hear(now)
    if (wasSilent) this.#onProgress()
    if (this.#isInFrame) this.link.hearPart(now)
    this.#isInFrame = true
  }

  /** @internal Ends the stream after the frames that wait. */
  close(): void {
    // Some carriers pass an end on only when both sides have ended.
    this.#end(null, () => this.link.outbox.say('end'))
  }

  #trace(way: '<' | '>', frame: unknown): void {
    const { given } = this.context
    const message = given.debug === undefined ? null : traceOf(frame)
    if (message !== null) trace(given, way, this.link.id, message)
  }

  #onProgress(): void {
    for (const watcher of this.#watchers) watcher()
  }

  /** Answers reads while there are frames. A loop, because the reader may read again within its callback. */
  #send(): void {
    if (this.#isSending || this.#duplex.openRead === null) return
    this.#isSending = true
    try {
      while (this.#duplex.openRead !== null && this.#answer()) this.link.outbox.sent()
    } finally {
      this.#isSending = false
    }
  }

  /** Returns whether the read was answered. */
  #answer(): boolean {
    const frame = this.#duplex.ended === null ? this.link.outbox.next() : null
    if (frame !== null) {
      this.#saidAt = this.context.time.now()
      this.#trace('>', frame)
      this.#duplex.send(frame)
    } else if (this.isOver) this.#duplex.endSource()
    else return false
    return true
  }

  #onFrame(frame: unknown, next: () => void): void {
    if (this.isOver) return this.#duplex.discard(next)
    this.#isInFrame = false
    this.link.heartbeat.hear(this.context.time.now())
    this.#trace('<', frame)
    const waiting = this.#guarded(() => this.#extension?.receive(frame))
    if (waiting === undefined) this.#pass(frame, next)
    else void waiting.then(() => this.#pass(frame, next))
  }

  /** Ends the stream if `step` throws. */
  #guarded<Result>(step: () => Result): Result | undefined {
    try {
      return step()
    } catch (error) {
      this.#fail(reportable(error))
      if (!isGossipError(error)) this.context.report('error', error, null)
      return undefined
    }
  }

  #pass(frame: unknown, next: () => void): void {
    if (!this.isOver) this.#steps += this.#guarded(() => this.link.receive(frame)) ?? 0
    this.#postpone()
    this.#onProgress()
    if (this.link.isFull) this.#resume = next
    else if (this.#steps < stepsMax) next()
    else {
      this.#steps = 0
      this.context.time.soon(next)
    }
  }

  #readOn(): void {
    const resume = this.#resume
    if (this.link.isFull) return
    this.#resume = null
    resume?.()
  }

  /** Ends the stream, and tells the peer why. */
  #fail(error: Error): void {
    const { outbox } = this.link
    const code = isGossipError(error) ? error.code.slice(4).toLowerCase() : 'error'
    this.#end(error, () => {
      outbox.clear()
      if (code !== 'bye') outbox.say('bye', code)
    })
  }

  /** @param setLastFrames changes what is still sent */
  #end(error: Error | null, setLastFrames: () => void = ignore): void {
    if (this.isOver) return
    this.isOver = true
    this.#alarm(Infinity)
    this.#duplex.cutAfter(this.hostLimits.closeMs)
    this.link.end()
    this.#extension?.end()
    setLastFrames()
    this.ends.onEnd(error)
    this.#onProgress()
    this.#send()
  }

  #tick(): void {
    if (this.isOver) return
    const { helloMs, timeoutMs } = this.hostLimits
    const now = this.context.time.now()
    this.#helloWait.advance(now)
    if (!this.link.isGreeted && this.#helloWait.isOver) {
      return this.#fail(noHello({ peer: this.link.id, ms: helloMs }))
    }
    this.link.heartbeat.check(now)
    if (now >= this.#timeoutAt) {
      return this.#fail(silentPeer({ peer: this.link.id, ms: Math.round(now - this.heardAt), timeoutMs }))
    }
    if (now >= this.#pingAt) this.ping()
    this.#arm()
  }

  get #timeoutAt(): number {
    return silenceEndsAt(this.hostLimits, this.heardAt, this.link.heartbeat.noticedAt)
  }

  /**
   * An end that only receives must ping too: on a slow link, the peer's pings wait behind its other frames.
   *
   * The end that serves rounds the time up, so that it wakes once for many streams. Waking costs more than a ping.
   */
  get #pingAt(): number {
    const { pingMs, timeoutMs } = this.hostLimits
    const slackMs = Math.min(pingMs, timeoutMs - pingMs) * slackShare
    const quietAt = Math.min(this.heardAt, this.#saidAt)
    if (this.link.isYielding) return Math.max(quietAt + slackMs, this.#pingedAt) + pingMs
    const stepMs = slackMs / 2
    return Math.ceil((Math.max(quietAt, this.#pingedAt) + pingMs) / stepMs) * stepMs
  }

  /** Moves an alarm that would soon wake the process for nothing. */
  #postpone(): void {
    const soonAt = this.heardAt + this.hostLimits.pingMs / 2
    if (this.#alarmAt > soonAt || this.#pingAt <= soonAt) return
    this.#alarm(Infinity)
    this.#arm()
  }

  #arm(): void {
    if (this.isOver) return
    const { isGreeted, heartbeat: { isSilent, silentAt } } = this.link
    const endAt = Math.min(this.#timeoutAt, isGreeted ? Infinity : this.#helloWait.checkAt)
    this.#alarmAt = Math.min(this.#pingAt, isSilent ? Infinity : silentAt, endAt)
    this.#alarm(this.#alarmAt)
  }
}
