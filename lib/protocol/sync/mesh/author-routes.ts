/**
 * Chooses for each author the one peer that sends its changes at once: the author's *source*.
 *
 * The other peers hold these changes back (held-back-changes.ts). This is the eager and lazy push of
 * Plumtree, with one tree for each author. Plumtree keeps the link that was first once. Here a
 * distance vector finds the shortest route, so jitter does not make the tree deep.
 *
 * A host tells each peer one number for each author, in the field `j` of a `have`:
 *
 * | number | request | offer |
 * |---|---|---|
 * | above 0 | hold back this author's changes | the author is this far from this host |
 * | 0 | send them at once | none: the peer is the source, or there is no route |
 *
 * A route never gets longer. If its source fails or offers a longer one, the route is dropped,
 * and all peers send at once again. The author's next change starts a new route. So loops end, and
 * an author that is gone causes no traffic.
 *
 * If a peer states a change that the source fails to bring in time, that one peer sends in its place.
 * Such a *detour* (detour.ts) keeps the distance.
 *
 * A wrong route costs time or copies, never a change. Networks without a cycle have no routes.
 */
import { LazyMap } from '../../../base/lazy.js'
import type { Author } from '../../log/author.js'
import { Detour, graceMs, lengthOf, stallMs } from './detour.js'
import type { Session } from '../session.js'

/** `offer` is the source's distance from the author, and `distance` is this host's. `ended` is the last detour. */
type Route = { source: Session; offer: number; distance: number; detour: Detour | undefined; ended?: Detour }

/**
 * The last numbers that a peer has told this host (`offers`), and that this host has told it. `ahead` has a
 * seq that the peer has stated before this host held it. `since` is `Infinity` once the peer was asked
 * for that seq, so that a false statement causes only one detour.
 */
type Exchange = { offers: Map<Author, number>; told: Map<Author, number>; ahead: Map<Author, { seq: number; since: number }> }

/** The offer that is assumed of a peer that brings a change and offers nothing, since offers are optional. */
const assumedOffer = 1_000

/** A larger offer counts as none, so that every distance stays a safe integer. */
const offerMax = 1_000_000

/** A relay that has refused changes counts as this much further away, because it cannot forward those. */
const refuserDistance = 1_000

/** A relay with a fast clock (fast-clocks.ts) counts as this much further away, which is more than any real route. */
const fastDistance = 100_000

export class AuthorRoutes {
  private readonly routes = new LazyMap<Author, Route>()
  /**
   * The sessions that lie on a cycle, or lead from an author to one. Only these exchange numbers.
   */
  private readonly exchanges = new LazyMap<Session, Exchange>()
  /**
   * Replaces the limit `haveMs` in those sessions, unless it is null. If acknowledgements come later
   * than peers hold changes back, every peer sends its copy.
   */
  haveMs: number | null = null

  /** Whether either end of a session may hold changes back. */
  has(session: Session): boolean {
    return this.exchanges.has(session)
  }

  /** Returns the shortest time between two acknowledgements in a session. */
  haveMsOf(session: Session): number {
    return this.haveMs !== null && this.exchanges.has(session) ? this.haveMs : session.replica.limits.haveMs
  }

  /**
   * Whether a peer's claim about an author must be ignored, because that author holds its changes back for a detour.
   * A relay with a wrong clock claims changes that it took for expired, and the author would then never send them.
   * A peer need not report such a clock (fast-clocks.ts), so every relay is suspect here.
   */
  awaitsClaimOf(author: Author, by: Session): boolean {
    const route = this.routes.get(author)
    if (route?.detour === undefined || isAuthor(by, author)) return false
    if (!isAuthor(route.source, author) || !isUsable(route.source, author)) return false
    // Ignored claims slow down a host that is behind, so it ignores them only if it holds something that expires.
    return !this.isBehindOn(route.source) || by.replica.lifetimes.deadlines.first !== undefined
  }

  /** Whether an author has a route on which no relay is known to have a fast clock. */
  avoidsFastPeers(author: Author): boolean {
    const route = this.routes.get(author)
    if (route === undefined || route.distance >= fastDistance || !isUsable(route.source, author)) return false
    // A detour keeps its route, even if the source has lost its own.
    return route.detour === undefined || this.distanceVia(author, route.source) < fastDistance
  }

  /** Call when a session has brought a new change. Starts a route if the author has none. */
  arrived(author: Author, session: Session): void {
    if (this.exchanges.size === 0) return
    const route = this.routes.get(author)
    route?.detour?.brought(session)
    if (route === undefined || !isUsable(route.source, author) || route.detour?.via.peerWithholds === true)
      this.start(author, session)
    else if (route.source !== session && route.detour === undefined) this.consider(author, session)
    else return
    this.sendBack(author, session)
  }

  /** Call when `session` has brought a change that `first` had brought before. */
  duplicated(author: Author, session: Session, first: Session | null): void {
    this.routes.get(author)?.detour?.brought(session)
    this.askAgain(author, session)
    if (first === null || !hasRoutes(session, author) || !hasRoutes(first, author)) return
    this.exchangeOf(session)
    this.exchangeOf(first)
    this.arrived(author, first)
    this.consider(author, session)
    this.askAgain(author, first)
  }

  /** Call when a peer has stated that it holds an author's changes up to `seq`. */
  stated(author: Author, session: Session, seq: number): void {
    if (!session.synced && session.counts.changesIn > 0 && seq > author.held.top) session.peer?.markWriter(author)
    const route = this.routes.get(author)
    if (route === undefined) return
    const ahead = this.exchanges.get(session)?.ahead
    const now = session.heartbeat.heardAt
    const isAhead = seq > author.held.top && ahead?.has(author) === false
    // A source that is first again gets its route back. The author need not be first.
    if (route.source === session && route.detour?.isOver(now) === true) {
      if (isAuthor(session, author) || (isAhead && !this.isAwaited(author))) this.endDetour(author, route, route.detour, now)
    }
    if (isAhead) ahead.set(author, { seq, since: now })
  }

  /** Asks a peer for the changes that it has stated, if they are overdue. Returns when to look again. */
  requestOverdue(session: Session, now: number): number {
    const ahead = this.exchanges.get(session)?.ahead
    if (ahead === undefined || ahead.size === 0) return Infinity
    let nextAt = Infinity
    for (const [author, missed] of ahead) {
      const [route, seq] = [this.routes.get(author), session.peer?.held(author)?.top ?? 0]
      if (route?.detour?.leaves != null) this.advance(author, route.detour, now)
      else if (missed.since === Infinity && missed.seq > author.held.top) continue
      else if (route === undefined || seq <= author.held.top || senderOf(route) === session) ahead.delete(author)
      else if (missed.seq <= author.held.top) ahead.set(author, { seq, since: now })
      else if (isUsable(session, author)) this.leaveIfLate(author, route, session, missed.since, now)
      else ahead.delete(author)
      if (ahead.has(author)) nextAt = now + graceMs
    }
    return nextAt
  }

  /** Call when a peer has told its number for an author. */
  offered(author: Author, session: Session, number: number): void {
    const offer = number === 0 || number > offerMax ? Infinity : number
    this.exchangeOf(session)?.offers.set(author, offer)
    const route = this.routes.get(author)
    if (route?.source === session && senderOf(route) === session && offer > route.offer && !isAuthor(session, author))
      this.drop(author)
    else if (route !== undefined) this.consider(author, session)
  }

  /** Call at each ping of a peer, with the round trip that was known before. */
  echoed(session: Session, beforeMs: number | null): void {
    if (!this.exchanges.has(session)) return
    const { heartbeat, peer, replica: { log } } = session
    // Measure a much longer round trip again, or one stall would prolong all timeouts.
    if ((heartbeat.rttMs ?? 0) > 2 * (beforeMs ?? 0) + stallMs) heartbeat.ask(-Infinity)
    // An idle author states nothing, but its detour must end before it writes again.
    const author = log.author(`${peer?.host}~${peer?.life}`)
    if (author !== undefined) this.stated(author, session, 0)
  }

  /** Call when a session's shortest round trip has become shorter, or its peer is no longer fast. */
  measured(session: Session): void {
    for (const [author, { source, offer }] of this.routes) {
      this.consider(author, session, source === session ? offer : undefined)
    }
  }

  /** Call when a peer has begun to refuse changes, or is found to be fast. The routes that it relays get longer. */
  avoid(session: Session): void {
    for (const [author, { source }] of this.routes) if (source === session && !isAuthor(session, author)) this.drop(author)
  }

  /** Call when a session has ended. */
  remove(session: Session): void {
    this.exchanges.delete(session)
    for (const [author, { source, detour }] of this.routes) if (source === session || detour?.via === session) this.drop(author)
  }

  /** Call when an author leaves the log. */
  forget(author: Author): void {
    this.routes.delete(author)
    for (const { offers, told, ahead } of this.exchanges.values()) for (const map of [offers, told, ahead]) map.delete(author)
  }

  /** Starts a route over the session that has brought a change, or over a better offer. */
  private start(author: Author, session: Session): void {
    this.drop(author)
    if (session.heartbeat.rttMs === null) session.heartbeat.ask(-Infinity)
    // A relay offers its distance only in an exchange.
    if (!isAuthor(session, author) && isUsable(session, author)) this.exchangeOf(session)
    this.consider(author, session, this.offerOf(author, session) ?? assumedOffer)
    for (const other of this.exchanges.keys()) this.consider(author, other)
  }

  private drop(author: Author): void {
    if (this.routes.delete(author)) this.tellAll(author)
  }

  /**
   * Stops holding back from a source that `other` has overtaken, if no third peer offers a route. In
   * such a chain of hosts, the wait would add up at each hop back to a failed relay. In a denser mesh,
   * the source has other peers to help it, and may just be busy. An author has its own changes.
   */
  private sendBack(author: Author, other: Session): void {
    const source = this.routes.get(author)?.source
    if (source === undefined || source === other || isAuthor(source, author)) return
    for (const third of this.exchanges.keys()) {
      if (third !== source && third !== other && this.distanceVia(author, third) < Infinity) return
    }
    source.sender.backlog.releaseAuthor(author)
    source.wake()
  }

  /** Whether any peer has stated a change of the author that is still missing. */
  private isAwaited(author: Author): boolean {
    return [...this.exchanges.values()].some(({ ahead }) => (ahead.get(author)?.since ?? Infinity) < Infinity)
  }

  /** Begins a detour if a change is overdue that `via` stated at `since`. */
  private leaveIfLate(author: Author, route: Route, via: Session, since: number, now: number): void {
    const { source, detour: last } = route
    // The author's healthy link may be slower than a relay, by as much as its whole delay.
    const sinceAtSource = isAuthor(source, author) ? since + lengthOf(source) / 2 : since
    const detourAt = (at: number): Detour | null =>
      last === undefined ? Detour.from(source, via, sinceAtSource, at) : last.next(via, since, at)
    // The ping leaves a round trip early, so that its echo can be back when the detour is due.
    if (detourAt(now + lengthOf(via)) !== null) via.heartbeat.askOnce(since, now + 1)
    const detour = detourAt(now)
    if (detour === null || detour.isPremature(last?.via ?? source, since)) return
    if (last === undefined && route.ended !== undefined) detour.follow(route.ended)
    this.divert(author, route, detour)
    if (detour.leaves === null) this.asked(author, via)
    else detour.leaves.heartbeat.ask(now + 1)
  }

  /** Takes the second step of a detour, if that is due. */
  private advance(author: Author, detour: Detour, now: number): void {
    if (!detour.canAsk(now)) return
    detour.ask(now)
    this.tellAll(author)
    this.asked(author, detour.via)
  }

  /** Call when the peer of a detour was asked to send. */
  private asked(author: Author, via: Session): void {
    const missed = this.exchanges.get(via)?.ahead.get(author)
    if (missed !== undefined) missed.since = Infinity
    this.sendBack(author, via)
  }

  private endDetour(author: Author, route: Route, detour: Detour, now: number): void {
    detour.end(now)
    route.ended = detour
    this.divert(author, route, undefined)
  }

  private divert(author: Author, route: Route, detour: Detour | undefined): void {
    const before = senderOf(route)
    route.detour = detour
    this.tellAll(author)
    if (before !== null) this.askAgain(author, before, true)
  }

  /** Asks a peer to hold back, unless it is the one that should send. */
  private askAgain(author: Author, session: Session, isUrgent = false): void {
    const number = this.exchanges.get(session)?.told.get(author) ?? 0
    if (number > 0) session.sender.ackSender.routeRequests.add(author, number, isUrgent)
  }

  /** Makes a session the author's source, if that gives a shorter route. The author itself beats every relay. */
  private consider(author: Author, source: Session, offer = this.offerOf(author, source) ?? Infinity): void {
    const known = this.routes.get(author)
    const [isDirect, wasDirect] = [isAuthor(source, author), known !== undefined && isAuthor(known.source, author)]
    const distance = offer + lengthOf(source) + (isDirect ? 0 : this.surchargeOf(source))
    const isBetter = isDirect === wasDirect ? distance < (known?.distance ?? Infinity) : isDirect
    if (!isBetter || !isUsable(source, author) || author === source.replica.own) return
    this.routes.set(author, { ...known, source, offer, distance, detour: known?.detour })
    this.tellAll(author)
  }

  /** Whether a link is still in its first sync, or has a queue. */
  private isBehindOn({ synced, heartbeat: { rttMs, rttMinMs } }: Session): boolean {
    return !synced || (rttMs ?? 0) > rttMinMs + stallMs
  }

  private surchargeOf(relay: Session): number {
    if (relay.replica.sessions.fastClocks.isFast(relay)) return fastDistance
    return relay.refusedByPeer.size > 0 ? refuserDistance : 0
  }

  private distanceVia(author: Author, session: Session): number {
    return (this.offerOf(author, session) ?? Infinity) + lengthOf(session)
  }

  /** Returns a peer's distance from the author; undefined if the peer has not told any. */
  private offerOf(author: Author, session: Session): number | undefined {
    return isAuthor(session, author) ? 0 : this.exchanges.get(session)?.offers.get(author)
  }

  /**
   * Returns a session's exchange, and begins it if needed; null if the session cannot take part.
   */
  private exchangeOf(session: Session): Exchange | null {
    if (session.isJournaledOnly || session.state !== 'open') return null
    const known = this.exchanges.get(session)
    if (known !== undefined) return known
    const exchange: Exchange = { offers: new Map(), told: new Map(), ahead: new Map() }
    this.exchanges.set(session, exchange)
    if (session.heartbeat.rttMs === null) session.heartbeat.ask(-Infinity)
    for (const author of this.routes.keys()) this.tell(author, session, exchange)
    session.wake()
    return exchange
  }

  private tellAll(author: Author): void {
    for (const [session, exchange] of this.exchanges) this.tell(author, session, exchange)
  }

  /** Tells a peer its number, if that has changed. An author is asked to hold back only for a detour, or on its second link. */
  private tell(author: Author, session: Session, { told }: Exchange): void {
    const { ackSender, backlog } = session.sender
    const route = this.routes.get(author)
    let number = numberFor(session, route)
    const before = told.get(author)
    if (isAuthor(session, author)) {
      // The author needs no copy of a change that came by another route than its own link.
      if (number > 0) backlog.heldBack.start(author, false)
      else backlog.releaseAuthor(author)
      if (route === undefined || !isAuthor(route.source, author)) number = 0
      if (before === undefined && number === 0) return
    }
    if (number === before) return
    told.set(author, number)
    ackSender.routeRequests.add(author, number, number === 0 && before !== undefined)
  }
}

/** Returns the peer that is asked to send at once; null while a detour waits for the last one. */
function senderOf({ source, detour }: Route): Session | null {
  return detour === undefined ? source : detour.leaves === null ? detour.via : null
}

function numberFor(session: Session, route: Route | undefined): number {
  return route === undefined || senderOf(route) === session ? 0 : route.distance + Math.floor(session.sender.delayMs)
}

function isAuthor({ peer }: Session, { host, life }: Author): boolean {
  return peer?.host === host && peer.life === life
}

/** Before `synced`, only authors that go on writing get routes. So a short or quiet catch-up costs nothing more. */
function hasRoutes({ synced, peer }: Session, author: Author): boolean {
  return synced || peer?.writers.has(author) === true
}

/** Whether a peer can be expected to bring all changes of an author. */
function isUsable(session: Session, author: Author): boolean {
  const { state, receives, peerWithholds, heartbeat } = session
  return state === 'open' && hasRoutes(session, author) && receives && !peerWithholds && !heartbeat.silent
}
