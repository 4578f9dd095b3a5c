/**
 * Runs one ordinary session of one room inside a stream of rooms.
 *
 * Each end says `shut` once, with whether the peer has acknowledged all that this end holds.
 */
import { isGossipError, type SessionError } from '../../../lib/base/errors.js'
import { ignore, type Source, type SourceCallback } from '../../../lib/base/pull.js'
import type { Frame } from '../../../lib/protocol/wire/message.js'
import { sizeOf } from '../../../lib/protocol/wire/size.js'
import type { LoadedStore } from '../loaded-store.js'
import type { Progress, RoomSession } from '../room-session.js'
import type { Room, Visit } from '../room.js'
import { words, type Word } from './messages.js'
import type { FrameSource, Outbox } from './outbox.js'
import type { StreamHeartbeat } from './stream-heartbeat.js'
import { ParkedSession, type ParkedSessionListener } from './parked-session.js'

/** A waiting frame counts as at least this many bytes. */
const frameBytesMin = 256
/** The size that is assumed for a frame of another codec. */
const unknownBytes = 16_384

/** Why an end shuts a channel without a finished session. */
export type ShutReason = 'busy' | 'failed' | 'forbidden' | 'limit'

/** What a channel needs of its stream. */
export interface Carrier {
  /** The stream's option `id`, which the room's `authorize` gets. */
  readonly id: string | null
  readonly outbox: Outbox
  /** The stream's option `whole`. */
  readonly isWhole: boolean
  readonly isLocal: boolean
  /** Whether this end only wants rooms, and serves none. */
  readonly isToServer: boolean
  readonly heartbeat: StreamHeartbeat
  /** A session that this end has opened has begun, or is live now. */
  onStep(channel: Channel): void
  /** A session that the peer has opened is about to begin. */
  onServe(channel: Channel): void
  /** Whether a room is in sync may have changed. */
  onProgress(): void
  /** Adds to the bytes of the incoming frames that wait. */
  countQueued(bytes: number): void
  /** The channel is shut at this end. */
  onShut(channel: Channel, word: Word): void
}

/**
 * The rules that its methods keep together:
 *
 * 1. A channel has at most one session, which begins when the room is loaded. Earlier frames wait.
 * 2. Each waiting frame counts toward the stream's queue, until it is read or the channel is shut.
 * 3. The first `shut` fixes the outcome. Afterwards the channel takes no frame, and sends none.
 * 4. The session ends with its channel, unless it is parked.
 */
export class Channel implements Visit, FrameSource {
  isShut = false
  /** Whether the session was finished when this end shut it. */
  wasDone = false
  reason: ShutReason | null = null
  /** Why the session has failed, or could not finish. */
  error: SessionError | null = null
  /** How far an unfinished session had come when this end shut it; null if it was hindered, or has not begun. */
  progress: Progress | null = null
  /** Null until the room is loaded. */
  session: RoomSession | null = null
  #room: Room | null = null
  #parked: ParkedSession | null = null
  #isReading = false
  #wasLive = false
  readonly #inbox: { frame: object; bytes: number }[] = []
  #openRead: SourceCallback<unknown> | null = null

  /** @param number is positive if this end has opened the channel */
  constructor(readonly number: number, readonly name: string, private readonly carrier: Carrier) {}

  get isOurs(): boolean {
    return this.number > 0
  }

  /** Whether the session has received the peer's version vector. */
  get hasRun(): boolean {
    return this.session?.hasRun ?? false
  }

  /** A host that refuses the peer's changes is not caught up, although it has read them all. */
  isCaughtUp(): boolean {
    return this.session?.isCaughtUp() === true && this.hindrance() === null
  }

  isCatchingUp(): boolean {
    return this.session?.isCatchingUp === true && this.hindrance() === null
  }

  isDone(): boolean {
    return this.session?.isDone() ?? false
  }

  hindrance(): SessionError | null {
    return this.session?.hindrance() ?? null
  }

  /** Begins the session as soon as the room is loaded, unless `refusal` then returns a reason. */
  enter(room: Room, refusal?: () => ShutReason | null): void {
    this.#room = room
    room.enter(this)
    const fresh = room.fresh()
    if ('then' in fresh) fresh.then((store) => this.#start(store, refusal), (error: unknown) => this.#fail(error))
    else this.#start(fresh, refusal)
  }

  /** Takes a frame from the peer. It waits while the room is loading or busy. */
  put(frame: object): void {
    if (this.isShut) return
    this.#note(frame)
    const cb = this.#openRead
    this.#openRead = null
    if (cb !== null) return cb(null, frame)
    const bytes = Math.max(frameBytesMin, sizeOf(frame) ?? unknownBytes)
    this.#inbox.push({ frame, bytes })
    this.carrier.countQueued(bytes)
  }

  pull(): void {
    if (this.isShut || this.session === null) return
    this.#isReading = true
    this.session.stream.source(null, this.#outgoing)
  }

  /** Lets a live session outlast its channel. Call it within `onShut`. */
  park(listener: ParkedSessionListener): ParkedSession | null {
    const { session } = this
    // A session that pings by itself would ask for a new channel with each ping.
    if (session?.isLive !== true || !session.isRelying) return null
    this.#parked = new ParkedSession(session, this.#isReading, listener)
    return this.#parked
  }

  shut(reason: ShutReason | null = null): void {
    if (this.isShut) return
    this.isShut = true
    this.wasDone = this.isDone()
    this.reason = reason ?? (this.error === null ? null : 'failed')
    if (this.isOurs) this.error ??= this.hindrance()
    if (this.isOurs && this.error === null) this.progress = this.session?.progress() ?? null
    const queued = this.#inbox.splice(0).reduce((sum, { bytes }) => sum + bytes, 0)
    this.#room?.leave(this)
    const outcome = this.wasDone ? words.done : words.unfinished
    this.carrier.onShut(this, reason === 'forbidden' || reason === 'limit' ? words.refused : outcome)
    if (this.#parked === null) {
      this.session?.standAlone()
      this.session?.stream.source(true, ignore)
    }
    if (queued > 0) this.carrier.countQueued(-queued)
  }

  #start(store: LoadedStore, refusal?: () => ShutReason | null): void {
    if (!this.isOurs && !this.isShut) this.carrier.onServe(this)
    if (this.isShut) return
    const reason = refusal?.() ?? null
    if (reason !== null) return this.shut(reason)
    const onEnd = (error: SessionError | null): void => {
      this.error ??= isLate(error) ? null : error
      if (error !== null) this.#parked?.end()
    }
    const { id, isLocal, isToServer, isWhole } = this.carrier
    try {
      this.session = store.createSession({ id, isLocal, isToServer, onEnd }, this.isOurs && isWhole)
    } catch (error) {
      return this.#fail(error)
    }
    if (this.isOurs) this.carrier.onStep(this)
    this.session.stream.sink(this.#incoming)
    this.pull()
  }

  #afterFrame(): void {
    // A group's or a signed room's frame is handled some time after its arrival.
    if (this.isOurs) this.carrier.onProgress()
    if (this.isShut || this.session?.isLive !== true) return
    this.session.relyOn(this.carrier.heartbeat)
    if (this.#wasLive || !this.isOurs) return
    this.#wasLive = true
    this.carrier.onStep(this)
  }

  /** Any change in transit keeps the room loaded, as on a slow link. Refused ones do not, because audits repeat them forever. */
  #note(frame: object): void {
    if (isProgress(frame) && this.session?.isLeftWithRefusals !== true) this.#room?.use()
    this.session?.note(frame)
  }

  readonly #outgoing: SourceCallback<Frame> = (end, frame) => {
    this.#isReading = false
    if (this.isShut) return this.#parked?.take(end, frame)
    if (end) return this.shut()
    this.#note(frame as Frame)
    this.carrier.outbox.send(this, frame as Frame)
    this.#afterFrame()
  }

  #fail(error: unknown): void {
    if (this.isShut) return
    // The room has `peersMax` sessions, or the host is closing.
    if (isGossipError(error) && (error.code === 'ERR_PEERS' || error.code === 'ERR_CLOSED')) return this.shut('busy')
    this.error = error instanceof Error ? error : null
    this.shut('failed')
  }

  readonly #incoming: Source<unknown> = (abort, cb) => {
    if (abort || this.isShut) {
      this.shut()
      return cb(abort || true)
    }
    this.#afterFrame()
    const first = this.#inbox.shift()
    if (first === undefined) {
      this.#openRead = cb
      return
    }
    cb(null, first.frame)
    this.carrier.countQueued(-first.bytes)
  }
}

/** Whether either end has given up waiting. On a slow link, that is no failure of the room. */
function isLate(error: SessionError | null): boolean {
  return error?.code === 'ERR_TIMEOUT' || (error?.code === 'ERR_BYE' && error.cause === 'timeout')
}

/** Whether a frame has changes, or a part of a long first vector. */
function isProgress(frame: object): boolean {
  return Array.isArray(frame) || ('a' in frame && 'o' in frame)
}
