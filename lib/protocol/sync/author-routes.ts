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
 * If a source stays behind a peer that has taken over, both send every change, and that can keep a
 * line overloaded. So that peer becomes the source for a while. Such a *detour* keeps the distance.
 *
 * A wrong route costs time or copies, never a change. Networks without a cycle have no routes.
 */
import { LazyMap } from '../../base/lazy.js'
import type { Author } from '../log/author.js'
import type { Session } from './session.js'

/**
 * `offer` is the source's distance from the author, and `distance` is this host's. Since `lateSince`, the
 * source has brought only late copies. `endsAt` is null unless the route is a detour.
 */
type Route = { source: Session; offer: number; distance: number; lateSince: number | null; endsAt: number | null }

/** The last numbers that a peer has told this host (`offers`), and that this host has told it. */
type Exchange = { offers: Map<Author, number>; told: Map<Author, number> }

/** A link adds 1 to a distance, and its shortest round trip in milliseconds, up to `farMs`. */
const farMs = 1_000

/** The offer that is assumed of a peer that brings a change and offers nothing, as old hosts do. */
const assumedOffer = 1_000

/** A larger offer counts as none, so that every distance stays a safe integer. */
const offerMax = 1_000_000

/** A source may be late this long. One that was only paused catches up sooner. */
const lateMsMax = 3_000

/** Each change of the source costs copies, so a detour stays this long. */
const detourMs = 60_000

export class AuthorRoutes {
  readonly #routes = new LazyMap<Author, Route>()
  /**
   * The sessions that lie on a cycle, or lead from an author to one. Only these exchange numbers.
   */
  readonly #exchanges = new LazyMap<Session, Exchange>()
  /**
   * Replaces the limit `haveMs` in those sessions, unless it is null. If acknowledgements come later
   * than peers hold changes back, every peer sends its copy.
   */
  haveMs: number | null = null

  /** Returns the shortest time between two acknowledgements in a session. */
  haveMsOf(session: Session): number {
    return this.haveMs !== null && this.#exchanges.has(session) ? this.haveMs : session.replica.limits.haveMs
  }

  /** Call when a session has brought a new change. Starts a route if the author has none. */
  arrived(author: Author, session: Session): void {
    if (this.#exchanges.size === 0) return
    const route = this.#routes.get(author)
    if (route === undefined || !isUsable(route.source)) this.#start(author, session)
    else if (route.source !== session) this.#consider(author, session)
    else return this.sourceWon(author, route)
    this.sendBack(author, session)
  }

  /** Call when `session` has brought a change that `first` had brought before. */
  duplicated(author: Author, session: Session, first: Session | null): void {
    if (first === null || !session.synced || !first.synced) return
    this.#exchangeOf(session)
    this.#exchangeOf(first)
    this.arrived(author, first)
    this.#consider(author, session)
    const route = this.#routes.get(author)
    if (route?.source === session && first !== session) this.sourceLost(author, route, first)
    // Other peers stop holding back when the source is late, but one of them is enough.
    if (this.outranks(author, first, session)) this.#askAgain(author, session)
  }

  /** Call when a peer has told its number for an author. */
  offered(author: Author, session: Session, number: number): void {
    const offer = number === 0 || number > offerMax ? Infinity : number
    this.#exchangeOf(session)?.offers.set(author, offer)
    const route = this.#routes.get(author)
    if (route?.source === session && offer > route.offer && !isAuthor(session, author)) this.#drop(author)
    else if (route !== undefined) this.#consider(author, session)
  }

  /** Call when a session's shortest round trip has become shorter. */
  measured(session: Session): void {
    for (const [author, { source, offer }] of this.#routes) {
      this.#consider(author, session, source === session ? offer : undefined)
    }
  }

  /** Call when a session has ended. */
  remove(session: Session): void {
    this.#exchanges.delete(session)
    for (const [author, { source }] of this.#routes) if (source === session) this.#drop(author)
  }

  /** Call when an author leaves the log. */
  forget(author: Author): void {
    this.#routes.delete(author)
    for (const { offers, told } of this.#exchanges.values()) for (const numbers of [offers, told]) numbers.delete(author)
  }

  /** Starts a route over the session that has brought a change, or over a better offer. */
  #start(author: Author, session: Session): void {
    this.#drop(author)
    if (session.heartbeat.rttMs === null) session.heartbeat.ask(-Infinity)
    // A relay offers its distance only in an exchange.
    if (!isAuthor(session, author) && isUsable(session)) this.#exchangeOf(session)
    this.#consider(author, session, this.#offerOf(author, session) ?? assumedOffer)
    for (const other of this.#exchanges.keys()) this.#consider(author, other)
  }

  #drop(author: Author): void {
    if (this.#routes.delete(author)) this.#tellAll(author)
  }

  /**
   * Stops holding back from a source that `other` has overtaken, if no third peer offers a route. In
   * such a chain of hosts, the wait would add up at each hop back to a failed relay. In a denser mesh,
   * the source has other peers to help it, and may just be busy.
   */
  private sendBack(author: Author, other: Session): void {
    const source = this.#routes.get(author)?.source
    if (source === undefined || source === other) return
    for (const third of this.#exchanges.keys()) {
      if (third !== source && third !== other && this.#distanceVia(author, third) < Infinity) return
    }
    source.sender.backlog.heldBack.request(author, false)
    source.wake()
  }

  /** Call when the source has brought a change first. Ends a detour whose time is up. */
  private sourceWon(author: Author, route: Route): void {
    route.lateSince = null
    if (route.endsAt === null || route.source.heartbeat.heardAt < route.endsAt) return
    route.endsAt = null
    for (const other of this.#exchanges.keys()) this.#consider(author, other, undefined, true)
  }

  /** Call when the source has brought a change after `first`. Begins a detour if that goes on. */
  private sourceLost(author: Author, route: Route, first: Session): void {
    const [now, offer] = [route.source.heartbeat.heardAt, this.#offerOf(author, first) ?? Infinity]
    if (now < (route.endsAt ?? now) || offer === Infinity || !isUsable(first)) return
    route.lateSince ??= now
    // Of two routes of equal length, the faster one wins immediately.
    if (now < route.lateSince + lateMsMax) return this.#consider(author, first, offer, true)
    this.#routes.set(author, { ...route, source: first, offer, lateSince: null, endsAt: now + detourMs })
    this.#tellAll(author)
  }

  /** Whether a peer is the source, or nearer than another. The order is strict, so two peers never stop each other. */
  private outranks(author: Author, one: Session, other: Session): boolean {
    if (this.#routes.get(author)?.source === one) return true
    return (this.#distanceVia(author, one) - this.#distanceVia(author, other) || one.number - other.number) < 0
  }

  /** Asks a peer to hold back, because it has sent a needless copy. */
  #askAgain(author: Author, session: Session): void {
    const [route, told] = [this.#routes.get(author), this.#exchanges.get(session)?.told]
    const number = numberFor(session, route)
    if (number === 0 || told === undefined) return
    told.set(author, number)
    session.sender.ackSender.tell(author, number)
  }

  /** Makes a session the author's source, if that gives a shorter route. */
  #consider(author: Author, source: Session, offer = this.#offerOf(author, source) ?? Infinity, winsTie = false): void {
    const distance = offer + lengthOf(source)
    const known = this.#routes.get(author)?.distance ?? Infinity
    if ((winsTie ? distance > known : distance >= known) || !isUsable(source) || author === source.replica.own) return
    this.#routes.set(author, { source, offer, distance, lateSince: null, endsAt: null })
    this.#tellAll(author)
  }

  #distanceVia(author: Author, session: Session): number {
    return (this.#offerOf(author, session) ?? Infinity) + lengthOf(session)
  }

  /** Returns a peer's distance from the author; undefined if the peer has not told any. */
  #offerOf(author: Author, session: Session): number | undefined {
    return isAuthor(session, author) ? 0 : this.#exchanges.get(session)?.offers.get(author)
  }

  /**
   * Returns a session's exchange, and begins it if needed; null if the session cannot take part.
   */
  #exchangeOf(session: Session): Exchange | null {
    if (session.isJournaledOnly || session.state !== 'open') return null
    const known = this.#exchanges.get(session)
    if (known !== undefined) return known
    const exchange: Exchange = { offers: new Map(), told: new Map() }
    this.#exchanges.set(session, exchange)
    if (session.heartbeat.rttMs === null) session.heartbeat.ask(-Infinity)
    for (const author of this.#routes.keys()) this.#tell(author, session, exchange)
    session.wake()
    return exchange
  }

  #tellAll(author: Author): void {
    for (const [session, exchange] of this.#exchanges) this.#tell(author, session, exchange)
  }

  /** Tells a peer its number, if that has changed. An author gets its first one from `#askAgain`. */
  #tell(author: Author, session: Session, { told }: Exchange): void {
    const { ackSender, backlog } = session.sender
    const number = numberFor(session, this.#routes.get(author))
    const before = told.get(author)
    if (isAuthor(session, author)) {
      // The author needs no copy of a change that came by a faster route than its own link.
      backlog.heldBack.request(author, number > 0)
      if (before === undefined) return
    }
    if (number === before) return
    told.set(author, number)
    ackSender.tell(author, number, number === 0 && before !== undefined)
  }
}

function numberFor(session: Session, route: Route | undefined): number {
  return route === undefined || route.source === session ? 0 : route.distance + Math.floor(session.sender.delayMs)
}

function lengthOf({ heartbeat }: Session): number {
  return 1 + Math.floor(Math.min(heartbeat.rttMinMs, farMs))
}

function isAuthor({ peer }: Session, { host, life }: Author): boolean {
  return peer?.host === host && peer.life === life
}

/** Whether a peer can be expected to bring all changes of an author. */
function isUsable({ state, synced, receives, peerWithholds, heartbeat }: Session): boolean {
  return state === 'open' && synced && receives && !peerWithholds && !heartbeat.silent
}
