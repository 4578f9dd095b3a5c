/**
 * Shows a stream of rooms what it must know of one session, and decides how often that session pings.
 *
 * Once a session is in sync, the stream's heartbeat shows that the peer lives. The session's own pings
 * then only drive audits, the checks of signed rooms, and requests for refused changes.
 */
import type { GossipError, SessionError } from '../../lib/base/errors.js'
import type { Duplex } from '../../lib/base/pull.js'
import { doubtOf } from '../../lib/host/core/coherence.js'
import type { Core } from '../../lib/host/core/core.js'
import type { Author } from '../../lib/protocol/log/author.js'
import { twoWidestGapsAbove } from '../../lib/protocol/log/rank-index.js'
import type { Session } from '../../lib/protocol/sync/session.js'
import type { Frame } from '../../lib/protocol/wire/message.js'
import { hindranceOf, whyNotWhole } from './loads/sync-hindrance.js'
import { SessionWrites } from './loads/writes.js'
import type { StreamHeartbeat } from './wire/stream-heartbeat.js'

/** An audited or signed session pings this often after other frames. By then a difference has become a doubt. */
const checkingPings = 5

export type RoomSessionOptions = {
  id: string | null
  isLocal: boolean
  isToServer: boolean
  onEnd: (error: SessionError | null) => void
}

/** `hasStored`: the peer has sent new changes. `lag`: the changes that it has not acknowledged, or `Infinity` before its hello. */
export type Progress = { hasStored: boolean; lag: number }

/** How many of the peer's writes are here. Writes that later ones have replaced count too. */
export type Arrival = { readonly arrived: number; readonly total: number }

export class RoomSession {
  readonly writes: SessionWrites
  /** Where the log ended when the session began. */
  readonly #endAtBegin: number
  #streamHeartbeat: StreamHeartbeat | null = null
  /** When the last frame other than a ping passed, in either direction. */
  #activeAt = -Infinity
  #quietUntil = Infinity

  constructor(
    private readonly core: Core,
    readonly session: Session,
    readonly stream: Duplex<Frame, unknown>,
    private readonly isWhole: boolean
  ) {
    // The peer's hello may wait for its load, and behind the frames of other rooms. `timeoutMs` still applies.
    session.heartbeat.greeted()
    this.#endAtBegin = core.replica.log.end
    this.writes = new SessionWrites(session, this.#endAtBegin)
  }

  /** The peer's name in this room; null before its hello. */
  get host(): string | null {
    return this.session.peer?.host ?? null
  }

  /** Whether the session has received the peer's version vector. */
  get hasRun(): boolean {
    return this.session.serving
  }

  /** Whether the ends have begun to send what they held at the start, and have not finished. */
  get isCatchingUp(): boolean {
    return this.session.phase === 'serving'
  }

  /** Whether the catch-up is over, and the session goes on. */
  get isLive(): boolean {
    return this.session.synced && this.session.state === 'open' && !this.core.isClosed
  }

  /** Whether the session waits for the peer's answer after a silence or a follow. */
  get isAsking(): boolean {
    const doubt = doubtOf(this.session)
    return doubt === 'silent' || doubt === 'unclaimed'
  }

  /** Whether all is sent, and an end refuses changes. Audits then send those again and again. */
  get isLeftWithRefusals(): boolean {
    const { refusals, refusedByPeer, sender } = this.session
    return (!refusals.empty || refusedByPeer.size > 0) && this.isLive && sender.drained
  }

  /** Whether both ends have caught up, and the peer has acknowledged all that this host holds. */
  isCaughtUp(): boolean {
    // A list that has just arrived may bring further identities into the reach of a follow graph.
    if (this.session.signed !== null && this.isAsking) return false
    return this.isAcknowledged(this.session) && !(this.isWhole && whyNotWhole(this.session) !== null)
  }

  /** Whether the session is caught up, and the core's encryption has nothing to send soon. */
  isDone(): boolean {
    return this.isCaughtUp() && this.core.encryption?.isBusy() !== true
  }

  /** Why waiting alone will not finish the session; null if it may only be slow. */
  hindrance(): GossipError | null {
    return hindranceOf(this.session, this.isWhole)
  }

  /** Whether the session is in sync, or has carried a change. */
  get hasAdvanced(): boolean {
    return this.session.synced || this.session.counts.hasCarried
  }

  /** Takes a part of a frame as a sign of life. */
  hear(now: number): void {
    this.session.hear(now)
  }

  progress(): Progress {
    const { counts, peer, replica: { log } } = this.session
    return { hasStored: counts.changesIn > counts.duplicates && log.end > this.#endAtBegin, lag: peer?.lag ?? Infinity }
  }

  arrival(): Arrival {
    const { peer, replica: { log } } = this.session
    const sum = { arrived: 0, total: 0 }
    const add = (theirs: number, author?: Author): void => {
      sum.arrived += author === undefined ? 0 : Math.min(theirs, this.#arrivedOf(author))
      sum.total += theirs
    }
    for (const [author, { have }] of peer?.vector ?? []) add(have, author)
    for (const [id, { have }] of peer?.unknownAuthors ?? []) add(have, log.author(id))
    return sum
  }

  /**
   * Replaced writes never come, and leave gaps among an author's seqs. If the newest came first, the
   * writes still to come are taken to be the two widest: one in the current round, and one below it.
   */
  #arrivedOf({ held, series }: Author): number {
    return this.session.replica.wantsNewestFirst ? held.seen - twoWidestGapsAbove(series, held.have) : held.seen
  }

  /** Asks for an acknowledgement. Returns a test of whether the peer has all that this host holds now. */
  mark(): () => boolean {
    const isDelivered = this.writes.mark(() => true)
    return () => this.session.synced && !this.isAsking && this.hindrance() === null && isDelivered()
  }

  setHidden(isHidden: boolean): void {
    this.session.setHidden(isHidden)
  }

  /** Calls `close` when the room closes. Returns a function that cancels this. */
  onClose(close: () => void): () => void {
    return this.core.attach({ close })
  }

  /** Call it for each frame, in either direction. */
  note(frame: object): void {
    if (!('t' in frame) && this.#isChecked) this.#activeAt = this.core.time.now()
  }

  /** Lets the stream's heartbeat speak for this session if it can, and plans the next ping. Call it after each frame. */
  relyOn(streamHeartbeat: StreamHeartbeat): void {
    const { session, session: { heartbeat, replica: { limits: { pingMs } } } } = this
    // A room with a shorter `pingMs` than its stream wants to notice silence sooner.
    if (!this.isLive || pingMs < streamHeartbeat.pingMs) return
    const now = this.core.time.now()
    if (this.#streamHeartbeat === null) {
      // After a silence, only the session's own frames show what it has missed.
      if (streamHeartbeat.isSilent || now >= heartbeat.heardAt + pingMs) return
      this.#streamHeartbeat = streamHeartbeat
      streamHeartbeat.add(this)
    }
    const before = this.#quietUntil
    this.#quietUntil = this.needsPings(now) ? Math.min(before, now + pingMs) : heartbeat.sentAt + streamHeartbeat.restMs
    heartbeat.relyOn(streamHeartbeat, this.#quietUntil)
    if (this.#quietUntil < before) session.wake()
  }

  /** Whether the stream's heartbeat speaks for the session. */
  get isRelying(): boolean {
    return this.#streamHeartbeat !== null
  }

  /** Sends no more pings while the session `isRelying`. */
  stopPinging(): void {
    if (this.#streamHeartbeat !== null) this.session.heartbeat.relyOn(this.#streamHeartbeat, Infinity)
  }

  /** Makes the session ping, and watch the peer's silence, by itself. */
  standAlone(): void {
    if (this.#streamHeartbeat === null) return
    this.#streamHeartbeat.remove(this)
    this.#streamHeartbeat = null
    this.session.heartbeat.standAlone()
    this.session.wake()
  }

  get #isChecked(): boolean {
    return this.session.audit.active || this.session.signed !== null
  }

  private needsPings(now: number): boolean {
    const { session, session: { heartbeat, refusals, refusedByPeer, obstacles, signed, replica: { limits } } } = this
    return heartbeat.rttMs === null || now < this.#activeAt + checkingPings * limits.pingMs || doubtOf(session) !== null ||
      !refusals.empty || refusedByPeer.size > 0 || obstacles.hasLateWrite || signed?.isChecking === true
  }

  private isAcknowledged(session: Session): boolean {
    const { synced, peer, withholds, refusedByPeer, sender, counts, replica: { lifetimes, log } } = session
    if (!synced || peer === null) return false
    if (peer.holdsAll) return true
    if (!sender.drained || refusedByPeer.size > 0) return false
    // A peer never acknowledges what it may not read. But it has received the catch-up, so one
    // session without later changes is enough.
    if (withholds) return counts.changesOut === 0 || log.end === this.#endAtBegin
    // Nor does it acknowledge a name that is over, which a cut-off host may keep.
    return this.writes.isDelivered(({ name }) => !lifetimes.isOver(name))
  }
}
