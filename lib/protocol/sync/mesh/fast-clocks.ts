/**
 * Keeps a relay whose clock is ahead from hiding events and expiring values.
 *
 * Such a relay drops live changes as expired, counts them as held, and claims them. If a reader
 * believed that claim, it would acknowledge the changes, and its other peers would never send them.
 *
 * 1. A host that drops a change later than healthy clocks explain tells its peers the change's
 *    expiry, in the field `expired` of a `have`. Its own clock may be wrong, or the writer's.
 * 2. A peer whose clock has not reached that time takes the host for *fast*, and prefers any other
 *    route (author-routes.ts).
 * 3. The peer defers the fast host's claims while it has another route, and for `searchMs` to find
 *    one. The search goes on while another peer's catch-up may still bring the author's changes. Then the
 *    peer believes the claims, because only a claim closes the gaps of superseded changes.
 */
import { LazyMap } from '../../../base/lazy.js'
import type { Author } from '../../log/author.js'
import type { Replica } from '../../replica/replica.js'
import type { Have } from '../../wire/message.js'
import type { Session } from '../session.js'

/** Healthy clocks differ by up to this much. */
const healthySkewMs = 1_000

/**
 * How long another route has to appear, before a fast peer's claims about an author count again, and how long
 * a fruitless search stays valid after its last use.
 */
const searchMs = 2_000

/** `until` is by this host's clock, and all other times are by the sessions' clock. */
type FastPeer = {
  /** The latest expiry that the peer has reported. */
  until: number
  /** By author: the call that repeats the peer's last deferred claim. */
  claims: Map<Author, () => void>
  /** By author without another route: when the search for one ends, or its result was last used. */
  searches: Map<Author, number>
  /** When the deferred claims are repeated next, and when they last were. */
  dueAt: number
  repeatedAt: number
}

export class FastClocks {
  /** The latest expiry of the changes that this host may have dropped too early; 0 if there are none. */
  private until = 0
  /** The `until` that each peer knows. */
  private readonly told = new LazyMap<Session, number>()
  private readonly peers = new LazyMap<Session, FastPeer>()

  constructor(private readonly replica: Replica) {}

  /**
   * Call when a change has arrived after `overAt`, the time at which hosts drop it. The peer still held it
   * when the ping that it has last echoed was sent. So a stall of the link is not taken for a wrong clock.
   */
  arrivedLate({ heartbeat: { heardAt, echoedTo, beganAt } }: Session, until: number, overAt: number): void {
    this.add(until, overAt + healthySkewMs + heardAt - Math.max(echoedTo, beganAt))
  }

  /** Call when this host drops or withholds a change that it holds. If that is long after `overAt`, the clock may have jumped. */
  dropped(until: number, overAt = until): void {
    this.add(until, overAt + this.replica.limits.skewMsMax)
  }

  private add(until: number, suspectAt: number): void {
    if (until > this.until && this.replica.clock() > suspectAt) this.until = until
  }

  /** Adds the field `expired` to a `have` if the time has risen, so that no claim arrives before it. */
  tell(have: Have, session: Session): void {
    if (this.until <= (this.told.get(session) ?? 0) || session.withholds) return
    if (this.until <= this.replica.clock()) return void this.told.set(session, have.expired = this.until)
    // The clock was corrected, so new peers must not take this host for fast.
    this.until = 0
    this.told.clear()
  }

  /** Takes a peer's field `expired`. Call it before the claim of the same `have`. */
  noteExpired(session: Session, until: number): void {
    const known = this.peers.get(session)
    if (known !== undefined) known.until = Math.max(known.until, until)
    else if (until > this.replica.clock()) {
      this.peers.set(session, { until, claims: new Map(), searches: new Map(), dueAt: Infinity, repeatedAt: 0 })
      this.replica.sessions.routes.avoid(session)
    }
  }

  isFast(session: Session): boolean {
    return this.peers.has(session)
  }

  /** Call at each ping. A peer is fast until `skewMsMax` after all that it has dropped has expired here too. */
  forgetIfCaughtUp(session: Session): void {
    const peer = this.peers.get(session)
    const { clock, limits, sessions } = this.replica
    if (peer === undefined || clock() < peer.until + limits.skewMsMax) return
    this.peers.delete(session)
    for (const repeat of peer.claims.values()) repeat()
    sessions.routes.measured(session)
  }

  /** Returns whether a peer's claim about an author must wait. If so, `repeat` is called later, unless the peer claims again. */
  defer(author: Author, by: Session, repeat: () => void): boolean {
    const peer = this.peers.get(by)
    const { sessions } = this.replica
    if (peer === undefined || author.host === by.peer?.host) return false
    const hasOtherRoute = sessions.routes.avoidsFastPeers(author)
    if (hasOtherRoute) peer.searches.delete(author)
    const wasWaiting = peer.claims.delete(author)
    // The only session waits too, because a closed room begins its sessions one by one.
    if (author.held.isWhole) return false
    const now = Math.max(by.heartbeat.heardAt, peer.repeatedAt)
    const endsAt = peer.searches.get(author)
    // A route that has appeared in a quiet time shows only with the author's next change.
    const isSearchValid = endsAt !== undefined && (wasWaiting || now < endsAt + searchMs)
    const dueAt = isSearchValid && (now < endsAt || !this.isInCatchUp(author)) ? endsAt : now + searchMs
    if (!hasOtherRoute) peer.searches.set(author, Math.max(dueAt, now))
    if (now >= dueAt) return false
    peer.claims.set(author, repeat)
    peer.dueAt = Math.min(peer.dueAt, dueAt)
    return true
  }

  /** Whether a peer with a right clock has stated changes of an author that this host lacks, and has not finished its catch-up. */
  private isInCatchUp(author: Author): boolean {
    for (const session of this.replica.sessions) {
      const { peer, receives } = session
      if (!receives || peer?.claimed !== false || this.isFast(session)) continue
      if ((peer.held(author)?.missing(author.held) ?? 0) > 0) return true
    }
    return false
  }

  /** When `tick` is due for a session. */
  deadlineOf(session: Session): number {
    return this.peers.get(session)?.dueAt ?? Infinity
  }

  /** Repeats a peer's deferred claims, if that is due. */
  tick(session: Session, now: number): void {
    const peer = this.peers.get(session)
    if (peer === undefined || now < peer.dueAt) return
    peer.dueAt = Infinity
    peer.repeatedAt = now
    for (const repeat of [...peer.claims.values()]) repeat()
  }

  /** Call when a session has ended. */
  remove(session: Session): void {
    this.told.delete(session)
    this.peers.delete(session)
  }

  /** Call when an author leaves the log. */
  forget(author: Author): void {
    for (const { claims, searches } of this.peers.values()) for (const map of [claims, searches]) map.delete(author)
  }
}
