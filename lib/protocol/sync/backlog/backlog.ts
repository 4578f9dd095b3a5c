/**
 * Finds the changes that a peer lacks, and tracks how far the session has sent them.
 *
 * The *catch-up* comes first: for each author, the changes above the peer's version vector. Then
 * the session is *live*: a cursor follows the log in order of arrival. There is no queue, so a
 * change that is superseded before it is sent is never sent. A peer may ask that the newest changes
 * *lead* the catch-up (newest-first.ts). Changes that arrive meanwhile then *overtake* it. A peer that
 * catches up from several hosts reports what it has *got* from the others (other-sources.ts).
 *
 * A session that cannot keep up with the writes makes a *full pass*: it visits every cell once
 * (full-pass.ts). Writes do not change the order of that pass, so frequently written cells cannot
 * starve the others.
 *
 * The cursor passes the changes that the peer gets from another host. They wait in `heldBack`.
 */
import { emptySet, LazyMap, LazySet } from '../../../base/lazy.js'
import { sliceSteps } from '../../../base/slices.js'
import { cancelOf } from '../../kinds/counter-markers.js'
import { boxKind } from '../../kinds/json-body.js'
import type { Author } from '../../log/author.js'
import { isSame, type Change } from '../../log/change.js'
import { twinKindOf } from '../../log/marker-names.js'
import { SeqSet, type Seq } from '../../log/seq-set.js'
import type { Name } from '../../log/names.js'
import type { VectorEntry } from '../../wire/parse.js'
import type { AckSender } from '../vectors/ack-sender.js'
import { continuesUpdate, type Batch } from './batch.js'
import { SharedOrder } from './catch-up-order.js'
import { FullPass, startsMax } from './full-pass.js'
import { HeldBackChanges } from '../mesh/held-back-changes.js'
import { canLead, isPeersOwn, newestFeature, roundsOf, type Round } from './newest-first.js'
import { Resends } from './resends.js'
import type { Session } from '../session.js'
import { whySkipped } from '../why-not-sent.js'

/**
 * The catch-up of one author: the changes above `have` that had arrived by `until`.
 *
 * `asked` is what the peer held when it requested the author. If it is null, the peer's current
 * vector decides. `after` and `arrival` identify the last change that was handled. The seq alone is
 * not enough, because a forged change can have the seq of a real one.
 *
 * Above `ledAbove`, earlier rounds have sent the changes that can lead. With `isLead`, this is such a
 * round, and sends no others.
 *
 * `got` has the changes that the peer has since received from other hosts.
 */
type AuthorCatchUp = {
  have: Seq
  until: number
  asked: SeqSet | null
  after: Seq
  arrival: number
  ledAbove: Seq
  isLead: boolean
  got: SeqSet | null
}

/** One author's share of a leading round. */
type Lead = { author: Author; lack: AuthorCatchUp }

/** An author's `got` keeps its highest ranges. That bounds its memory, and a forgotten range costs only copies. */
const gotRangesMax = 2_048

/** After so many skipped changes, a backlog rests until the next turn. */
export const skipsMax = 4 * sliceSteps

/**
 * The rules that its methods keep together:
 *
 * 1. Changes leave in this order: leads, catch-up, requested authors, resends, and then either a full
 *    pass or the changes after the cursor. Cells that the peer may have dropped go before all of these.
 * 2. The cursor passes a change only if that is sent, held back, owed by the catch-up, or not needed.
 * 3. Only `rewind` sets the cursor back, to the first change that was held back.
 * 4. A change that overtakes is an early copy, and moves no cursor. So no claim depends on it.
 * 5. Each skipped change is counted, so that a long run of them cannot block the process.
 */
export class Backlog {
  /** Whether `fill` and `skip` do nothing until the next turn, which wakes the session. */
  isResting = false
  private skipsLeft = skipsMax
  /** The log position, in order of arrival, up to which changes were sent or skipped. */
  cursor = 0
  /** Whether the last `fill` skipped a change. */
  hasSkipped = false
  readonly heldBack = new HeldBackChanges(this.session)
  /**
   * After a release the cursor passes the log up to `to` a second time. Only the changes of
   * `authors` were held back there; the others were sent.
   */
  private released: { to: number; authors: ReadonlySet<Author> } = { to: 0, authors: emptySet }
  private pass: FullPass | null = null
  /**
   * The last full pass, which is kept until the cursor reaches the end of the log. The cursor skips
   * the changes that this pass has sent, because their copies would cause the next pass.
   */
  private lastPass: FullPass | null = null
  /**
   * The authors of the catch-up (`catchUp`), and those that the peer has requested since it began
   * (`asked`). They are separate, because a request may cover less than the catch-up still owes.
   */
  private catchUp = new LazyMap<Author, AuthorCatchUp>()
  private asked = new LazyMap<Author, AuthorCatchUp>()
  /** The leads that precede `catchUp`, and the one in progress; null if none is left. */
  private leads: Iterator<Lead, null> | null = null
  private lead: Lead | null = null
  /** Null unless other hosts send `catchUp` too. */
  private order: SharedOrder | null = null
  /** The authors of `catchUp` in which other hosts have advanced, and may have left changes out. */
  private readonly advanced = new LazySet<Author>()
  /** The log position up to which new changes have overtaken a catch-up. */
  private overtakenTo = 0
  /** Whether the last `fill` was spent on overtaking. */
  private hasOvertaken = false
  private readonly resends = new Resends(this.session, this.session.replica.log)
  /** The arrivals of the changes that `putSetterFirst` has sent for the waiting resends. */
  private readonly earlySetters = new LazySet<number>()
  /** The resends of values that the peer may have dropped, because it has missed an extension. */
  private readonly dropped = new Resends(this.session, this.session.replica.log)

  private readonly log = this.session.replica.log

  constructor(private readonly session: Session, private readonly ackSender: AckSender) {}

  /**
   * Starts the catch-up of the changes that `vector` does not cover. The cursor sends the changes
   * that arrive later.
   */
  startFrom(vector: ReadonlyMap<Author, SeqSet>): void {
    this.cursor = this.log.end
    this.setPass(null)
    this.lastPass = null
    this.catchUp.clear()
    const { peer, replica: { cautions, own } } = this.session
    const authors = (peer ?? this.log).everyAuthor()
    for (const author of cautions.catchUpOrder?.(authors, own) ?? authors) {
      if (peer?.wants(author) !== false) this.serve(this.catchUp, author, vector.get(author)?.have ?? 0, null)
    }
    this.beginCatchUp()
  }

  private beginCatchUp(): void {
    this.leads = this.catchUp.size > 0 ? this.cutLeads() : null
    this.lead = this.order = null
  }

  /** Notes changes that the peer has got from other hosts, and leaves their writers to those hosts for now. */
  noteGotElsewhere(entries: readonly VectorEntry[] | undefined): void {
    const { peer, replica: { cautions, own } } = this.session
    if (entries === undefined || peer === null) return
    if (this.catchUp.size > 0 && cautions.catchUpOrder === null) this.order ??= new SharedOrder(this.catchUp.keys(), own.id)
    for (const entry of entries) {
      const author = peer.asked(entry)?.author
      // A peer that lists changes which this host never wrote may have got forged ones under the real seqs.
      if (author === undefined || peer.ahead?.has(author) === true) continue
      this.order?.postpone(author)
      if (this.catchUp.has(author) && !this.isNewestFirst) this.advanced.add(author)
      for (const lack of [this.catchUp.get(author), this.asked.get(author)]) {
        if (lack === undefined) continue
        lack.got ??= new SeqSet()
        for (const [from, to] of entry.dots) lack.got.addRange(from, to, Math.min(author.series.size, gotRangesMax))
      }
    }
  }

  /** Resends an author's changes that `held` does not cover. Merges with a waiting request. */
  ask(author: Author, held: SeqSet): void {
    const waiting = this.asked.get(author)
    const known = waiting === undefined ? held : new SeqSet()
    if (waiting !== undefined) known.raise(Math.min(waiting.have, held.have))
    this.serve(this.asked, author, known.have, known)
  }

  /** Resends a change regardless of the peer's vector, unless the peer sends a newer one first. */
  resend(change: Change): void {
    const { expiry, kind } = change.name
    const isOutlived = expiry !== null && expiry.expire !== change.expire && twinKindOf(kind) !== null
    if (isOutlived && this.session.replica.nameRules.believesKnown) this.dropped.addCell(change)
    else this.resends.addCell(change)
  }

  /** Like `resend`, for a cell whose value has been revived without a new change. */
  resendRevived(cell: Change): void {
    this.dropped.addRevival(cell)
  }

  /** Like `resend`, for all cells of a name. */
  resendName(name: Name): void {
    this.resends.addName(name)
  }

  /** Like `resendName`, for a value that the peer may have dropped, and its markers. */
  resendDropped(value: Name): void {
    this.dropped.addDropped(value, this.resends)
  }

  /** Like `resendDropped`, if the peer has been away and may have dropped the name. */
  resendIfDropped(name: Name): void {
    this.dropped.addIfDropped(name, this.resends)
  }

  /** Like `resendName`, for all names that pass a test. It replaces a call that still waits. */
  resendNames(isMeant: (name: Name) => boolean): void {
    this.resends.search(isMeant)
  }

  /** Whether the peer has asked for the newest changes first, and so does not rely on their order. */
  get isNewestFirst(): boolean {
    return this.session.peer?.greeting.features.has(newestFeature) === true
  }

  /** Whether everything was sent, except for changes that are held back. */
  get drained(): boolean {
    return this.cursor === this.log.end && this.live
  }

  /** Whether the catch-up is over, and no full pass is under way. */
  get live(): boolean {
    return this.caughtUp && this.pass === null
  }

  /** The log position up to which everything was sent or is held back; 0 during a catch-up. */
  get servedTo(): number {
    return this.catchUp.size === 0 ? this.cursor : 0
  }

  /** When the held-back changes must be released; `Infinity` if none wait. Only a live backlog can claim. */
  get releaseAt(): number {
    const { heldBack } = this
    return heldBack.isEmpty ? Infinity : Math.min(heldBack.dueAt, this.live ? heldBack.claimAt : Infinity)
  }

  /** Whether no catch-up, request or resend is left. */
  get caughtUp(): boolean {
    return this.catchUp.size + this.asked.size === 0 && this.resends.isEmpty && this.dropped.isEmpty
  }

  /**
   * Begins a full pass. Once `fill` reports its end, the peer has been sent all that this host
   * holds now, except for changes that are held back.
   */
  beginPass(): void {
    // While such a change is held back, the pass could claim nothing.
    const releases = this.heldBack.supersedesOthers && this.heldBack.isReleaseCheap
    if (releases) this.release()
    this.startPass(this.log.end, releases ? startsMax : 1)
  }

  private startPass(end: number, starts: number): void {
    this.setPass(new FullPass(this.session.replica, this.cursor, end, starts))
  }

  private setPass(pass: FullPass | null): void {
    this.lastPass = this.pass ?? this.lastPass
    this.pass = pass
    this.session.replica.sessions.setPass(this.session, pass)
  }

  /** Puts the next changes into `batch`; returns whether that ended a full pass. */
  fill(batch: Batch): boolean {
    if (!this.dropped.isEmpty) this.serveDropped(batch)
    if (batch.full) return false
    // New changes get every second frame at most, so that they cannot starve the catch-up.
    this.hasOvertaken = !this.caughtUp && this.isNewestFirst && !this.hasOvertaken && this.overtake(batch)
    if (this.hasOvertaken) return false
    if (!this.caughtUp && !(this.serveCatchUp(batch) && this.serveResends(batch))) return false
    if (this.pass !== null) return this.walk(batch, this.pass)
    this.serveLive(batch)
    return false
  }

  /** Sends the held-back changes that the peer still lacks. A full claim follows. */
  release(): void {
    if (this.heldBack.isEmpty) return
    this.heldBack.transition('released')
    this.rewind()
  }

  /** Sends one author's changes from now on, beginning with those that are held back. */
  releaseAuthor(author: Author): void {
    if (!this.heldBack.stop(author)) return
    this.rewind()
    this.ackSender.oweAck()
  }

  /** Releases what the peer needs to acknowledge this host's writes. */
  releaseOwnWrites(): void {
    if (this.heldBack.isEmpty) return
    if (this.ackSender.partialClaims.blocksOwnWrites) return this.release()
    for (const life of this.log.livesOf(this.session.replica.own.host)) if (this.heldBack.has(life)) this.releaseAuthor(life)
  }

  /** Visits the held-back changes again. A full pass starts again. */
  private rewind(): void {
    const { heldBack } = this
    const { from } = heldBack
    this.released = { to: this.cursor, authors: heldBack.clear() }
    this.cursor = from
    if (this.pass === null) this.ackSender.abandonPass()
    else this.startPass(this.pass.end, this.pass.starts + 1)
    this.session.replica.events?.dropSent()
    this.session.wake()
  }

  /** Moves the cursor to a position up to which the peer holds, or was sent, everything. */
  skipTo(position: number): void {
    this.cursor = position
  }

  /** Passes a change that the peer has just sent, if it is next. That saves reading it again. */
  skipReceived({ arrival }: Change): void {
    if (this.cursor === arrival - 1) this.cursor = arrival
  }

  /** Advances the cursor past changes that need not be sent. */
  skip(): void {
    if (this.live && !this.isResting) this.serveLive(null)
  }

  /** Whether a change is to be sent to the peer. If only its expiry prevents that, `WithheldChanges` notes the peer. */
  lacks(change: Change): boolean {
    const { session, session: { replica: { clockSetback } } } = this
    const why = whySkipped(session, change)
    if (why === 'forbidden') session.obstacles.noteHidden(change)
    return why === null && !clockSetback.withheld.withhold(session, change)
  }

  /**
   * Whether a change still waits to be sent. This can be true for a change that was already sent
   * by a full pass, by a leading round or by overtaking.
   */
  isQueued(change: Change): boolean {
    const { author, seq, arrival } = change
    const isAbove = (lack?: AuthorCatchUp): boolean => lack !== undefined && seq > Math.max(lack.have, lack.after)
    if (arrival > this.cursor || isAbove(this.catchUp.get(author)) || isAbove(this.asked.get(author))) return true
    return this.resends.has(change) || this.dropped.has(change)
  }

  /**
   * Adds a change to a frame, behind the cells of its value that the peer may have dropped. If those do
   * not fit, the frame is full, and the next frames bring the rest.
   */
  private put(change: Change, batch: Batch): void {
    if (change.name.expiry !== null) this.dropped.addIfDropped(change.name, this.resends)
    if (this.dropped.isEmpty) return this.add(change, batch, true)
    this.dropped.addCell(change)
    // The cursor may pass the change before it is in a frame, so no other session may reuse this one.
    this.hasSkipped = true
    // A small value arrives in one frame, so that the peer gets old counts together with their reset.
    if (batch.isHalfFull) batch.end()
    else this.serveDropped(batch)
  }

  /** Leaves `batch` full, unless all of `dropped` was sent. */
  private serveDropped(batch: Batch): void {
    while (!batch.full) {
      const change = this.dropped.next()
      if (change === undefined) return
      const isDue = change !== null && (this.canResend(change) || this.lacks(change))
      // The change that set the expiry must not arrive before the last of the covered ones.
      if (isDue) this.add(change, batch, !this.dropped.isCovered(change))
      else if (!this.countSkip()) batch.end()
    }
  }

  /**
   * Adds a change to a frame. If another change gave the name a later expiry, and the peer lacks
   * that change, `takesSetter` adds it too.
   *
   * Every change carries its name's latest expiry, but that is not enough. The receiver does not
   * forward a change that its other peers already hold. If this session ended now, those peers
   * would never learn the expiry. The receiver does forward the added change.
   *
   * A counter's cell also takes its author's cancel along. Without that, the author's old quotes
   * would hold again (kinds/counter-markers.ts). The author's quote of itself comes too, because the cell may
   * begin at that quote.
   */
  private add(change: Change, batch: Batch, takesSetter: boolean): void {
    const cancel = cancelOf(change)
    if (cancel !== undefined) {
      const quote = cancel.name.find(cancel.author, cancel.author.id)
      for (const marker of [cancel, quote]) if (marker !== undefined && this.lacks(marker)) batch.add(marker)
    }
    batch.add(change)
    const { expiry, kind } = change.name
    if (!takesSetter || expiry === null || expiry.expire === change.expire) return
    // The peer may have dropped such a cell. With the later seq, its vector would cover all its dropped cells again.
    const setter = this.session.replica.lifetimes.isPast(kind, undefined, change.expire) ? null : expiry.lastSetBy
    if (setter !== null && !isSame(setter, change) && this.lacks(setter)) batch.add(setter)
  }

  /** A closing host holds nothing back, because the peer could not ask for it later. */
  private hold(change: Change): boolean {
    return this.heldBack.authors.size > 0 && !this.session.sender.isClosing && this.heldBack.hold(change, this.cursor)
  }

  /** Whether a change may be sent on request. The peer may have unfollowed its author since the request. */
  private canResend(change: Change): boolean {
    const { peer, permit, signed, replica } = this.session
    if (peer?.wants(change.author) === false) return false
    if (signed?.follows.hides(change.author.id) === true) return false
    if (!replica.cautions.resendsUnconfirmed && change.seq > replica.reportableUpto(change.author)) return false
    return permit?.canRead(change) !== false && !replica.clockSetback.withheld.withhold(this.session, change)
  }

  /** Whether a change was sent by a full pass, or by the cursor before a release has set that back. */
  private wasSent(change: Change): boolean {
    const { to, authors } = this.released
    if (this.cursor < to && change.arrival <= to && !authors.has(change.author)) return true
    return this.lastPass !== null && this.lastPass.hasServed(change)
  }

  /** Counts a change or name that need not be sent. Returns false if the backlog must rest. */
  private countSkip(): boolean {
    this.skipsLeft -= 1
    if (this.skipsLeft > 0) return true
    this.skipsLeft = skipsMax
    this.isResting = true
    this.session.replica.slicer.spend(sliceSteps, () => {
      this.isResting = false
      this.session.wake()
    })
    return false
  }

  /** Adds new arrivals to `batch`. Without one, stops at the first change that the peer lacks. */
  private serveLive(batch: Batch | null): void {
    this.hasSkipped = false
    const ended = this.log.arrivals.after(this.cursor, (change) => {
      if (batch?.full === true) return false
      if (this.wasSent(change) || !this.lacks(change) || this.hold(change)) {
        this.hasSkipped = true
        this.cursor = change.arrival
        return this.countSkip()
      }
      if (batch === null) return false
      this.put(change, batch)
      this.cursor = change.arrival
      return true
    })
    if (!ended) return
    this.cursor = this.log.end
    this.lastPass = null
    this.heldBack.drained()
  }

  /**
   * Adds early copies of the changes that the cursor has not reached. Returns whether that took this
   * frame's turn.
   *
   * The cursor stays, so no claim depends on a copy. It later skips what the peer has acknowledged.
   */
  private overtake(batch: Batch): boolean {
    this.log.arrivals.after(Math.max(this.cursor, this.overtakenTo), (change) => {
      if (batch.full) return false
      this.overtakenTo = change.arrival
      if (!this.canOvertake(change) || !this.lacks(change)) return this.countSkip()
      this.put(change, batch)
      return true
    })
    return batch.size > 0 || this.isResting
  }

  private canOvertake(change: Change): boolean {
    return canLead(change) && !isPeersOwn(change.author, this.session.peer) && !this.heldBack.authors.has(change.author)
  }

  private serve(lacks: LazyMap<Author, AuthorCatchUp>, author: Author, have: Seq, asked: SeqSet | null): void {
    if (author.highest <= have) return
    lacks.set(author, { have, until: this.log.end, asked, after: 0, arrival: 0, ledAbove: Infinity, isLead: false, got: null })
  }

  private rounds(): Round[] {
    return this.isNewestFirst ? roundsOf(this.log, this.session.replica.limits.batchBytes) : []
  }

  /** Cuts the leads off the top of `catchUp`. Each is cut when it is due, because there may be 100,000 authors. */
  private *cutLeads(): Generator<Lead, null, undefined> {
    for (const round of this.rounds()) {
      for (const [author, rest] of this.catchUp) {
        if (isPeersOwn(author, this.session.peer) || rest.ledAbove === rest.have) continue
        let have = Math.max(rest.have, round(author, rest.have))
        while (have > rest.have && continuesUpdate(author.liveAt(have))) have -= 1
        if (have >= Math.min(rest.ledAbove, author.highest)) continue
        const lack = { ...rest, have, isLead: true }
        rest.ledAbove = have
        yield { author, lack }
      }
    }
    return null
  }

  /** Returns whether all leads were sent. */
  private serveLeads(batch: Batch): boolean {
    while (this.leads !== null) {
      if (this.lead !== null && !this.serveAuthor(this.lead.author, this.lead.lack, batch)) return false
      this.lead = this.leads.next().value
      if (this.lead === null) this.leads = null
    }
    return true
  }

  /**
   * Sends the changes that other hosts have left out below their latest ones, and returns whether all were sent.
   * Those must not wait for the end: a host that has dropped them too early would claim them first.
   */
  private serveLeftOut(batch: Batch): boolean {
    for (const author of this.advanced) {
      const lack = this.catchUp.get(author)
      if (lack?.got != null) this.serveAuthor(author, lack, batch, lack.got.top)
      if (batch.full || this.isResting) return false
      this.advanced.delete(author)
    }
    return true
  }

  /** Returns whether the catch-up is over. Changes that arrived after its start are sent live. */
  private serveCatchUp(batch: Batch): boolean {
    while (this.catchUp.size > 0 || this.asked.size > 0) {
      this.order?.sort(this.catchUp)
      if (!this.serveLeads(batch) || !this.serveLeftOut(batch)) return false
      for (const [author, lack] of this.catchUp) {
        if (!this.serveAuthor(author, lack, batch)) return false
        this.catchUp.delete(author)
      }
      ;[this.catchUp, this.asked] = [this.asked, this.catchUp]
      // Requests have leads too, because a follow graph gets most of its first sync on request.
      this.beginCatchUp()
    }
    return true
  }

  private serveAuthor(author: Author, lack: AuthorCatchUp, batch: Batch, upto = Infinity): boolean {
    const { have, until, asked } = lack
    // A lead is a copy, and misses what the peer has reported since.
    const { got } = this.catchUp.get(author) ?? lack
    return author.series.after(Math.max(lack.after - 1, have), (change) => {
      if (change.seq === lack.after && change.arrival <= lack.arrival) return true
      if (batch.full || change.seq > upto) return false
      lack.after = change.seq
      lack.arrival = change.arrival
      if (!this.isInTurn(change, lack) || got?.covers(change.seq) === true) return this.countSkip()
      const lacking = asked === null
        ? this.lacks(change)
        : !asked.covers(change.seq) && this.canResend(change)
      if (!lacking || change.arrival > until) return this.countSkip()
      this.put(change, batch)
      return true
    })
  }

  /** Whether a change belongs to this part of its author's catch-up. It belongs to exactly one. */
  private isInTurn(change: Change, { ledAbove, isLead }: AuthorCatchUp): boolean {
    return isLead ? change.seq <= ledAbove && canLead(change) : change.seq <= ledAbove || !canLead(change)
  }

  private serveResends(batch: Batch): boolean {
    while (!batch.full) {
      const change = this.resends.next()
      if (change === undefined) {
        this.earlySetters.clear()
        return true
      }
      if (change === null || !this.canResend(change)) {
        if (!this.countSkip()) break
      } else if (!this.putSetterFirst(change, batch)) this.put(change, batch)
    }
    return false
  }

  /**
   * A group's member drops an old box that arrives before the one that has extended its name. If that one has
   * not left yet, this ends the frame with a copy of it, and queues the old box again. Returns whether it did.
   */
  private putSetterFirst(change: Change, batch: Batch): boolean {
    const { kind, expiry } = change.name
    const setter = kind === boxKind && this.session.replica.lifetimes.isPast(kind, undefined, change.expire)
      ? expiry?.lastSetBy
      : null
    if (setter == null || setter.arrival <= this.cursor || this.earlySetters.has(setter.arrival)) return false
    if (!canLead(setter) || !this.lacks(setter)) return false
    this.earlySetters.add(setter.arrival)
    this.resends.addCell(change)
    this.hasSkipped = true
    batch.add(setter)
    batch.end()
    return true
  }

  /** Continues the full pass, and returns whether it is over. */
  private walk(batch: Batch, pass: FullPass): boolean {
    while (!batch.full) {
      const change = pass.next()
      if (change === undefined) {
        if (!pass.canClaim) this.ackSender.abandonPass()
        this.cursor = pass.end
        this.setPass(null)
        return true
      }
      const isLacking = change !== null && !this.wasSent(change) && this.lacks(change)
      if (isLacking && (pass.mustSend || !this.hold(change))) {
        this.put(change, batch)
        pass.sent(change)
        continue
      }
      if (isLacking) pass.holdBack(change)
      if (!this.countSkip()) break
    }
    return false
  }
}
