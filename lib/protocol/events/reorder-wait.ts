/**
 * Waits for events that a later event has overtaken.
 *
 * A host that joins gets only the newest events. It may pass them on faster than a relay brings the
 * earlier ones. Its claim then covers events that it never had. If this host believed that claim, it
 * would acknowledge those events, and the relay would drop them unsent. Asking the relay is no help,
 * because the events may not have reached it yet.
 *
 * So when an author's event skips a number, this host waits. Meanwhile readers give up none of the
 * missing events, and claims about that author are deferred. Only a host's sole peer in sync is
 * believed at once, because no other can bring those events.
 *
 * The author's later events and its `settled()` wait too: usually for twelve seconds at most, but
 * until the events expire if a relaying host has refused one of the author's changes or may not
 * read it.
 */
import { topicOf } from '../kinds/event.js'
import type { Author } from '../log/author.js'
import type { Change } from '../log/change.js'
import { momentOf } from '../log/expire-time.js'
import type { Seq } from '../log/seq-set.js'
import type { Session } from '../sync/session.js'
import type { Topic } from './topic.js'

/** The wait ends when no missing event has come for `quietMs`, and after `waitMsMax` in any case. */
const quietMs = 1_000
const waitMsMax = 10_000

/** Peers that are asked after a wait get the rest of `waitMsMax` to answer, but at least this time. */
const answerMsMin = 2_000

/** Events are missing between the seqs `after` and `before`. `claims` has each peer's latest. */
type Wait = { after: Seq; before: Seq; claims: Map<Session, () => void> }

export class ReorderWait {
  /** When the wait ends, on the sessions' clock; `Infinity` if there is none. */
  endsAt = Infinity
  private endsAtMax = Infinity
  private waits = new Map<Author, Wait>()
  private beganAt = 0
  /** How long the wait has lasted, while `tick` ends it; else 0. */
  private spentMs = 0

  /** `onEnd` is called after a wait, once its claims are believed. */
  constructor(private readonly onEnd: () => void) {}

  /** Call when a session has brought an event. `before` was its author's latest one in the topic. */
  noteArrival(event: Change, before: Change | undefined, topic: Topic, from: Session): void {
    const { author, seq } = event
    const wait = this.waits.get(author)
    if (wait !== undefined && seq < wait.before) return this.prolong(from.heartbeat.heardAt)
    if (this.skips(event, before, topic, from)) {
      this.waits.set(author, { after: before?.seq ?? 0, claims: new Map(), ...wait, before: seq })
      if (wait === undefined) this.prolong(from.heartbeat.heardAt)
    }
    // A waiting event must not expire. The other half of its time is for asking the peers.
    if (this.precede(event)) this.endBy(from.heartbeat.heardAt + (momentOf(event.expire) - from.replica.clock()) / 2)
  }

  /** Whether events before this one may still come. */
  precede({ author, seq }: Change): boolean {
    return seq > (this.waitOf(author)?.after ?? Infinity)
  }

  /** Whether a peer's claim about an author must wait. */
  doubts(author: Author, by: Session): boolean {
    return this.waits.size > 0 && this.waitOf(author) !== undefined && hasOtherRoute(by)
  }

  /** Runs `believe` when the wait ends, unless the same peer claims again before. */
  defer(author: Author, by: Session, believe: () => void): void {
    this.waits.get(author)?.claims.set(by, believe)
  }

  /** Call when an author leaves the log. */
  forget(author: Author): void {
    this.waits.delete(author)
  }

  tick(now: number): void {
    if (now < this.endsAt) return
    this.spentMs = now - this.beganAt
    this.end()
    this.spentMs = 0
  }

  /** How long an event may still wait for the answers of peers. It must not expire meanwhile. */
  answerMsFor({ expire }: Change, clock: number): number {
    return Math.min(Math.max(answerMsMin, waitMsMax - this.spentMs), (momentOf(expire) - clock) / 2)
  }

  /** Ends the wait, if there is one. */
  end(): void {
    if (this.endsAt === Infinity) return
    const waits = this.waits
    this.waits = new Map()
    this.endsAt = this.endsAtMax = Infinity
    for (const { claims } of waits.values()) for (const believe of claims.values()) believe()
    this.onEnd()
  }

  private prolong(now: number): void {
    if (this.endsAt === Infinity) this.beganAt = now
    this.endsAtMax = Math.min(this.endsAtMax, now + waitMsMax)
    this.endsAt = Math.min(this.endsAtMax, now + quietMs)
  }

  private endBy(time: number): void {
    this.endsAtMax = Math.min(this.endsAtMax, time)
    this.endsAt = Math.min(this.endsAt, time)
  }

  /** Returns an author's wait, unless nothing is missing any more. */
  private waitOf(author: Author): Wait | undefined {
    const wait = this.waits.get(author)
    return wait !== undefined && author.held.have < wait.before ? wait : undefined
  }

  /**
   * Whether the event's number shows that earlier events are missing.
   *
   * If no earlier number is known, those events have mostly expired long ago. Then only a new
   * session is suspect, so that the first event after a quiet time is not delayed.
   */
  private skips({ author, seq, part, name }: Change, before: Change | undefined, topic: Topic, from: Session): boolean {
    if (seq <= author.held.have) return false
    const isSameTopic = before !== undefined && (topic.name !== null || topicOf(before.name.text) === topicOf(name.text))
    const read = topic.progress.get(author.id)?.number ?? null
    const known = isSameTopic ? Math.max(Number(before.part), read ?? 0) : read
    const { heardAt, steadyAt } = from.heartbeat
    return Number(part) > (known ?? 0) + 1 && (known !== null || heardAt < steadyAt + waitMsMax)
  }
}

function hasOtherRoute(from: Session): boolean {
  for (const other of from.replica.sessions) {
    if (other !== from && other.synced && other.receives && !other.heartbeat.silent) return true
  }
  return false
}
