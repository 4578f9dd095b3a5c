/**
 * Sends this host's version vector to a peer, as acknowledgements and claims.
 *
 * Both travel in `have` messages. An *acknowledgement* says "I hold these changes". A *claim*
 * (field `y`) adds "and I have sent you all of them that you lacked". The two must stay distinct:
 * if acknowledgements count as claims, half of all simulated histories fail.
 *
 * `y: true` covers every vector sent in this session, and requires that all changes were sent.
 *
 * `y: 'these'` covers only the vector in the same message. That is the vector at the start of a
 * full pass (backlog/backlog.ts), claimed once the pass is over. mesh/partial-claims.ts says what is claimed
 * while changes are held back.
 *
 * `log.moves` is a counter that rises whenever this host's vector changes. It serves here as the
 * version of that vector.
 */
import { LazySet } from '../../../base/lazy.js'
import type { Author } from '../../log/author.js'
import type { Ask, Have, Sketched } from '../../wire/message.js'
import { must } from '../../wire/checks.js'
import { packVector } from '../../wire/packed-ranges.js'
import { crowdFeature, crowdHaveMs } from '../pacing/crowd.js'
import { OtherSources } from '../backlog/other-sources.js'
import { PartialClaims } from '../mesh/partial-claims.js'
import { heldMs } from '../mesh/held-back-changes.js'
import { GaugeSender } from './gauge.js'
import { hasEvents, ImpliedClaim } from './implied-claim.js'
import { AckRequest } from './ack-request.js'
import { Receipts } from './receipts.js'
import { RouteRequests } from '../mesh/route-requests.js'
import { AckRetry } from './ack-retry.js'
import type { Session } from '../session.js'
import { Sketch, type Compared } from './sketch.js'
import { fewSymbols } from './sketch-symbols.js'
import { lineOf } from './vector-digest.js'
import { countFitting, entriesMax, rangesMax } from './vector-sizes.js'
import { whyBlocked } from '../why-not-sent.js'

/** A snapshot of one author's vector entry, perhaps with only some of its ranges. */
export type EntrySnapshot = { author: Author; have: number; ranges: [number, number][] }

/** The vector and `log.moves` at the start of a full pass, to be claimed at its end. */
type Noted = { entries: EntrySnapshot[]; moves: number; isOver: boolean }

/** If more changes than this were sent since the last `have`, more will soon follow. */
const changesMany = 4

/**
 * A host with events and several peers acknowledges at once after this many changes of any kind.
 * Any of those peers may hold events back, and must keep them until that acknowledgement.
 */
const eventsMany = 500

export class AckSender {
  /** Whether a first claim was made. */
  hasClaimed = false
  /** Whether a `have` has carried `Sessions.awaiting`. */
  hasToldAwaiting = false
  /** Whether the peer waits for this host's vector, but needs no claim. */
  private isAckDue = false
  /** Whether the peer has sent an ask since the last `have`. */
  private isAsked = false
  readonly ackRequest = new AckRequest(() => this.claimedMoves)
  readonly ackRetry: AckRetry = new AckRetry(this.session)
  readonly impliedClaim: ImpliedClaim = new ImpliedClaim(this.session)
  readonly partialClaims: PartialClaims = new PartialClaims(this.session)
  readonly receipts: Receipts = new Receipts(this.session)
  readonly sketch: Sketch<EntrySnapshot> = new Sketch(this.session, fewSymbols, (result) => this.applyComparison(result))
  private readonly otherSources: OtherSources = new OtherSources(this.session)
  private readonly gauge: GaugeSender = new GaugeSender(this.session)
  /** Authors whose id was sent in this session, by number. Later messages of both ends name them only by that. */
  readonly introduced = new Map<number, Author>()
  readonly routeRequests: RouteRequests = new RouteRequests(this.session)
  /** The authors that the next `have` lists although their entries have not changed. */
  private readonly restated = new LazySet<Author>()
  /** Whether the whole vector has still to be sent. */
  private isFullVectorDue = false
  /** `log.moves` at the last `have`, and at the last claim. */
  private reportedMoves = 0
  private claimedMoves = 0
  /** `log.moves` at the last claim, or at the last `have` that claimed as much as it could. */
  private claimedSomeMoves = 0
  /** `refusals.moves` at the last report of refusals. */
  private refused = 0
  /** When the last `have` was sent; `Infinity` until both hellos are known. */
  private reportedAt = Infinity
  /** How many changes had been sent, and received, at the last `have`. */
  private sent = 0
  private received = 0
  /** Whether a `have` has told the peer that this host waits (`isWaiting`). */
  private hasToldWait = false
  private queue: EntrySnapshot[] = []
  private noted: Noted | null = null

  constructor(private readonly session: Session) {}

  /**
   * Call after both hellos. If their digests were equal, the peer already knows this host's vector
   * as of `moves`. Otherwise `moves` is null, and the whole vector is sent, or its sketch.
   */
  start(moves: number | null): void {
    this.reportedAt = -Infinity
    this.isFullVectorDue = moves === null
    this.reportedMoves = this.claimedMoves = this.claimedSomeMoves = moves ?? 0
    if (moves === null && this.session.hello.usesSketches) this.beginSketch()
  }

  private beginSketch(): void {
    const { own, cautions } = this.session.replica
    const entries: EntrySnapshot[] = []
    for (const entry of this.collectDue(0, Infinity)) {
      if (cautions.sketchesOwn || entry.author.host !== own.host) entries.push(entry)
      else this.restated.add(entry.author)
    }
    this.sketch.begin(entries, ({ author, have, ranges }) => lineOf(author.id, have, ranges))
  }

  /**
   * Call with each `have` of the peer.
   *
   * @throws GossipError `ERR_FRAME` unless it has symbols exactly if they are due.
   */
  receiveSketched(sketched: Sketched | undefined): void {
    must(this.sketch.isWaiting === (sketched !== undefined), 'a.sums')
    if (sketched !== undefined) this.sketch.receive(sketched)
  }

  /**
   * Takes the equal entries as the peer's. The rest of the first vector has the differing authors,
   * and those that have changed since the sketch began.
   */
  private applyComparison({ equal, differing, isEqual }: Compared<EntrySnapshot>): void {
    const { session, session: { peer } } = this
    if (peer === null) return
    for (const { author, have, ranges } of equal) peer.recordEntry({ key: author.id, have, dots: ranges })
    for (const { author } of differing) this.restated.add(author)
    if (!isEqual || session.serving) return
    session.sender.backlog.startFrom(peer.vector)
    session.serve(peer)
  }

  /** Schedules a claim, even if the vector has not changed. */
  oweClaim(): void {
    this.partialClaims.abandonRound()
    this.session.sender.backlog.heldBack.transition('claimOwed')
  }

  /** Schedules a `have`, which claims only if nothing is held back. */
  oweAck(): void {
    this.isAckDue = true
  }

  /** Call at each ask. A host that sends no changes does not answer it, but must not keep a crowd's hub waiting. */
  noteAsk(): void {
    this.isAsked = true
  }

  /** Discards the claim of the current full pass, and schedules a claim of the current vector. */
  reconsider(): void {
    this.noted = null
    this.oweClaim()
  }

  /** Schedules an author's entry, and a claim, because the peer has begun to follow the author. */
  restate(author: Author): void {
    this.restated.add(author)
    this.reconsider()
  }

  /**
   * Takes authors out of the snapshots that have not been sent, because this host has ceased to follow
   * them. It may drop their changes unsent, and follow them again before the next claim.
   */
  withdraw(authors: readonly Author[]): void {
    const gone = new Set(authors)
    const stays = ({ author }: EntrySnapshot): boolean => !gone.has(author)
    this.queue = this.queue.filter(stays)
    if (this.noted !== null) this.noted.entries = this.noted.entries.filter(stays)
  }

  /** Lets the next `have` acknowledge a change that is dropped before it was reported. */
  noteDropped(author: Author, seq: number): void {
    if (author.movedAt > this.reportedMoves) this.receipts.add(author, seq, 'kept')
  }

  /** Call when an author leaves the log. */
  forget(author: Author): void {
    this.introduced.delete(author.number)
    this.routeRequests.forget(author)
    this.receipts.forget(author)
    this.partialClaims.forget(author)
  }

  /** Whether changes have arrived since the last `have`. */
  get hasUnreported(): boolean {
    return this.session.counts.changesIn > this.received
  }

  /** Whether a `have` must be sent before any changes. */
  get isUrgent(): boolean {
    return this.isFullVectorDue || this.routeRequests.isUrgent || this.queue.length > 0 || this.noted?.isOver === true
  }

  /**
   * Returns when the next `have` is due. `drained` means that all changes were sent.
   *
   * The first vector, a claim after a full pass and a claim before an ack request do not wait.
   */
  nextAt(drained: boolean): number {
    const { refusals, sender, replica: { log } } = this.session
    if (this.sketch.isWaiting && !this.sketch.hasUnsent) return Infinity
    const owesClaim = sender.backlog.heldBack.state !== 'holding'
    if (this.isUrgent || (drained ? owesClaim : !this.hasToldWait && this.isWaiting())) return -Infinity
    if (this.isAckDue && sender.isServed) return -Infinity
    const hasNews = log.moves > this.reportedMoves && !(drained && this.impliedClaim.isImplied)
    // Until the peer has a restated entry, it sends back what it gets of that author from other hosts.
    const isOwed = this.routeRequests.numbers.size + this.restated.size > 0 || this.receipts.isDue
    const hasNotice = refusals.moves > this.refused || isOwed
    const isUnclaimed = this.reportedMoves > (drained ? this.claimedMoves : this.claimedSomeMoves)
    const isDue = hasNews || hasNotice || (isUnclaimed && (drained || sender.isServed))
    if (!isDue) return Infinity
    return this.ackRequest.isWanted ? this.reportedAt : this.collectUntil(hasNotice)
  }

  /** How much earlier a `have` may be sent if it follows changes, and so shares their system call. */
  get earlyMs(): number {
    const { counts, replica } = this.session
    return counts.changesOut > this.sent + changesMany ? replica.sessions.routes.haveMsOf(this.session) / 2 : 0
  }

  /** Whether a `have` was due before the vector's latest change, and no change can make it due sooner. */
  get isScheduled(): boolean {
    const { log, events } = this.session.replica
    return log.moves - 1 > this.reportedMoves && events === null
  }

  /** Returns until when acknowledgements are collected: usually for `haveMs`. */
  private collectUntil(hasNotice: boolean): number {
    const { counts: { changesIn, changesOut }, sender: { backlog }, replica: { events, log, sessions } } = this.session
    const haveMs = sessions.routes.haveMsOf(this.session)
    const isHolding = backlog.heldBack.authors.size > 0
    const hasOtherRoute = isHolding || sessions.size > 1
    if (hasOtherRoute && events !== null && log.moves > this.reportedMoves + eventsMany) return this.reportedAt
    // On a busy link, a later `have` usually shares its system call with the next changes.
    if (changesOut > this.sent + changesMany) return this.reportedAt + 2 * haveMs
    // Most links of a mesh carry no changes. Prompt acknowledgements there would cost as much as
    // flooding. So a host acknowledges on all such links together, twice in `heldMs`.
    const isSpare = isHolding && changesOut === this.sent && changesIn === this.received
    const dueAt = this.reportedAt + (!hasNotice && this.canWaitInCrowd ? Math.max(haveMs, crowdHaveMs) : haveMs)
    return isSpare ? Math.ceil(dueAt / (heldMs / 2)) * (heldMs / 2) : dueAt
  }

  /** Whether the peer has asked for fewer acknowledgements, and the next one holds up no caller, claim, route or event. */
  private get canWaitInCrowd(): boolean {
    const { session, session: { peer, counts, replica } } = this
    return peer?.greeting.features.has(crowdFeature) === true && session.synced && !this.isAsked &&
      counts.changesOut === this.sent && !replica.sessions.routes.has(session) && !hasEvents(replica)
  }

  /**
   * Builds the next `have`. A peer that may not read everything gets `p` instead of a claim, which
   * means that all readable changes were sent.
   */
  nextHave(drained: boolean, now: number): Have | Have[] {
    const { sender, replica } = this.session
    this.reportedAt = now
    const sketched = this.sketch.takeUnsent()
    if (sketched !== undefined) return { ...this.have([]), ...sketched }
    // If everything is sent, the full claim below replaces the claim of the pass. The peer needs a
    // full claim to deliver events that arrived out of order.
    if (!drained && this.noted?.isOver === true) return this.claimNoted(this.noted)
    if (!drained && this.partialClaims.isRoundOver) return this.claimRound()
    const claimsSome = !drained && sender.isServed && !this.isFullVectorDue
    if (this.queue.length === 0) this.queue = this.collectDue(claimsSome ? this.claimedSomeMoves : this.reportedMoves)
    const entries = this.queue.splice(0, this.isFullVectorDue ? countFitting(this.queue, replica.limits) : entriesMax)
    if (claimsSome) {
      this.claimedSomeMoves = this.reportedMoves
      return this.claimSome(entries)
    }
    const have = this.have(entries)
    if (this.queue.length > 0) {
      if (this.isFullVectorDue) have.o = true
      return have
    }
    this.isFullVectorDue = false
    if (!drained && this.isWaiting()) {
      this.hasToldWait = true
      return { ...have, p: true, wait: true }
    }
    if (!drained || this.restated.size > 0) return have
    // Only a full claim answers the peer's request. A full pass may have begun before the request.
    sender.backlog.heldBack.transition('claimed')
    this.impliedClaim.claimed(this.reportedMoves)
    this.claim(this.reportedMoves)
    have[this.session.withholds ? 'p' : 'y'] = true
    return have
  }

  /**
   * Whether only this host's unconfirmed writes are unsent, and the peer may have such writes too.
   * Its digest shows that. Each host would then wait for the other's claim for good.
   */
  private isWaiting(): boolean {
    const { session, session: { peer, sender: { backlog } } } = this
    return session.ahead && peer?.greeting.digest === `- ${peer?.life}` && whyBlocked(session) === null &&
      !session.isJournaledOnly && backlog.drained && backlog.heldBack.isEmpty
  }

  /** Takes a snapshot of the vector, for the claim at the end of the full pass that begins now. */
  note(): void {
    const { log } = this.session.replica
    this.noted = { entries: this.entries(log.movedSince(this.claimedMoves)), moves: log.moves, isOver: false }
  }

  /** Marks the end of the full pass, so that its snapshot can be claimed. */
  endPass(): void {
    if (this.noted !== null) this.noted.isOver = true
  }

  /** Discards the snapshot of a pass that is over, because changes that the claim needs are still to be sent. */
  abandonPass(): void {
    this.noted = null
  }

  /** Builds a request for the missing changes of some authors, and removes those from `ids`. */
  ask(ids: string[]): Ask {
    const { log } = this.session.replica
    const asked = ids.splice(0, entriesMax)
    const ask = this.askAbove(this.entries(asked.flatMap((id) => log.author(id) ?? [])))
    for (const id of asked) if (log.author(id) === undefined) ask.w[id] = 0
    return ask
  }

  introduce(author: Author): number | [number, string] {
    if (this.introduced.has(author.number)) return author.number
    this.introduced.set(author.number, author)
    return [author.number, author.id]
  }

  /** Returns the entries that have changed since `moves`, and those that a distance belongs to. */
  private collectDue(moves: number, rangesEach = rangesMax): EntrySnapshot[] {
    const { isJournaledOnly, peer, replica: { log, writer } } = this.session
    const { receipts, routeRequests: { numbers: distances } } = this
    const owed = receipts.takeOwed(moves)
    const moved = distances.size + this.restated.size + owed.length === 0
      ? (peer ?? log).movedSince(moves)
      : new Set([...(peer ?? log).movedSince(moves), ...distances.keys(), ...this.restatedInLog(), ...owed])
    if (this.restated.size > 0) this.restated.clear()
    // While the journal cannot be written, report only what it has.
    const authors = isJournaledOnly ? [...moved].filter((author) => writer?.hasHeld(author)) : moved
    this.reportedMoves = log.moves
    this.isAckDue = false
    this.routeRequests.queued()
    return this.entries(authors, receipts, rangesEach)
  }

  /**
   * Returns the restated authors that the log has not forgotten since. A forgotten author's id may
   * have returned as a new `Author`. Both would get the same negative key (`borrowedKey`), and the
   * old entry would overwrite the acknowledgement of the new one.
   */
  private restatedInLog(): Author[] {
    const { log } = this.session.replica
    return [...this.restated].filter((author) => log.author(author.id) === author)
  }

  /** Returns the current vector entries of these authors. `receipts` may extend them. */
  private entries(authors: Iterable<Author>, receipts?: Receipts, rangesEach = rangesMax): EntrySnapshot[] {
    const { peer, replica } = this.session
    const entries: EntrySnapshot[] = []
    for (const author of authors) {
      if (peer?.wants(author) === false) {
        this.routeRequests.forget(author)
        continue
      }
      const max = Math.min(receipts?.takeTop(author) ?? author.told, replica.reportableUpto(author))
      // Beyond `rangesMax`, `held` forgets its lowest ranges, so rebuild them from the cells.
      // Otherwise the peer would resend those changes in every session, and over short connections
      // it would never reach the newer ones. The remaining ranges may have merged since, so their
      // number does not show whether some were forgotten.
      const held = this.isFullVectorDue ? author.withForgotten() : author.held
      const ranges = held.ranges(max)
      for (let at = 0; at === 0 || at < ranges.length; at += rangesEach)
        entries.push({ author, have: Math.min(held.have, max), ranges: ranges.slice(at, at + rangesEach) })
    }
    return entries
  }

  /** Claims the entries that held-back changes do not affect, and acknowledges the others. */
  private claimSome(entries: EntrySnapshot[]): Have | Have[] {
    const claimed = entries.filter(({ author }) => this.partialClaims.canClaim(author))
    const others = entries.filter((entry) => !claimed.includes(entry))
    const have = this.have(claimed.length === 0 ? others : claimed)
    this.partialClaims.served(have)
    if (claimed.length === 0) return have
    have.y = 'these'
    // This is not the claim that the peer waits for.
    if (this.session.sender.backlog.heldBack.isClaimDue) have.o = true
    return others.length === 0 ? have : [have, this.have(others)]
  }

  private claimRound(): Have {
    const have: Have = { ...this.have([]), y: 'these' }
    this.partialClaims.endRound(have)
    this.hasClaimed = true
    return have
  }

  private claimNoted({ entries, moves }: Noted): Have | Have[] {
    const next = entries.splice(0, entriesMax)
    if (entries.length === 0) this.noted = null
    if (!this.session.sender.backlog.heldBack.isEmpty) return this.claimSome(next)
    const have = this.have(next)
    if (entries.length === 0) this.claim(moves)
    have.y = 'these'
    return have
  }

  private claim(moves: number): void {
    this.noted = null
    this.hasClaimed = true
    this.partialClaims.claimed()
    this.claimedMoves = Math.max(this.claimedMoves, moves)
    this.claimedSomeMoves = Math.max(this.claimedSomeMoves, moves)
  }

  private have(entries: EntrySnapshot[]): Have {
    const { counts, refusals, hello, replica } = this.session
    const vector = this.vector(entries)
    const have: Have = vector.d !== undefined && hello.canPackRanges() ? packVector(vector.a, vector.d) : vector
    this.received = counts.changesIn
    this.isAsked = false
    if (counts.changesOut > 0) have.u = this.sent = counts.changesOut
    this.routeRequests.tell(have, entries)
    if (refusals.moves > this.refused) {
      have.r = Object.fromEntries(refusals.standing())
      this.refused = refusals.moves
    }
    if (replica.sessions.awaiting !== null) {
      have.awaiting = replica.sessions.awaiting
      this.hasToldAwaiting = true
    }
    this.receipts.tell(have)
    this.otherSources.tell(have)
    replica.sessions.fastClocks.tell(have, this.session)
    this.gauge.tell(have)
    return have
  }

  /** Asks for all changes of these authors that the entries do not cover. */
  askAbove(entries: EntrySnapshot[]): Ask {
    const { a: w, ...ranges } = this.vector(entries)
    return { w, ...ranges }
  }

  private vector(entries: EntrySnapshot[]): Pick<Have, 'a' | 'd'> {
    const vector: Pick<Have, 'a' | 'd'> = { a: {} }
    let key: number | string = ''
    let last = 0
    for (const entry of entries) {
      const { author, have, ranges } = entry
      // The entries of one author are adjacent and share a key. The key is the author's number, or
      // `3~α~life` the first time, or `-7` if the peer has called it 7.
      if (author.number !== last) key = this.borrowedKey(entry) ?? keyOf(this.introduce(author))
      last = author.number
      vector.a[key] = have
      if (ranges.length > 0) ((vector.d ??= {})[key] ??= []).push(...ranges)
    }
    return vector
  }

  /** Returns minus the peer's number for an author, which spares its id; null if the id is needed. */
  private borrowedKey({ author, have, ranges }: EntrySnapshot): number | null {
    const { peer } = this.session
    if (peer === null || this.introduced.has(author.number)) return null
    const number = peer.numberOf(author)
    // `j` needs this host's own number, and a group member finds its own lives by their ids.
    if (number === null || this.routeRequests.numbers.has(author) || author.host === peer.host) return null
    // The peer ignores the entry if it has forgotten the author since. So the entry must have no news.
    return ranges.length === 0 && have <= (peer.held(author)?.have ?? 0) ? -number : null
  }
}

function keyOf(reference: number | [number, string]): number | string {
  return typeof reference === 'number' ? reference : reference.join('~')
}
