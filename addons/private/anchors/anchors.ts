/**
 * Decides when a member compares anchors, and when it writes its own (spec/private-groups.md, "Anchors").
 *
 * A member *looks* once its store is quiet. Anchors change no mark, and a member writes
 * none that repeats its last. So members come to rest, also if a difference stays.
 */
import { atOnce, type Slicer, type Work } from '../../../lib/base/slices.js'
import { alarmOf, burstNow, type Alarm } from '../../../lib/base/time.js'
import { slicerIn } from '../../../lib/base/turns.js'
import type { Core } from '../../../lib/host/core/core.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import { isTransient } from '../../../lib/protocol/log/transient.js'
import type { Session } from '../../../lib/protocol/sync/session.js'
import { anchorKind } from '../../../lib/protocol/replica/name-visibility.js'
import type { Parsed } from '../../../lib/protocol/wire/parse.js'
import type { PubGauge } from '../pub-gauge.js'
import { SupersededBoxes } from '../superseded-boxes.js'
import { anchorName, anchorsIn, blankAnchor, bodyOf, ownAnchorOf, type Holdings, type Notes } from './anchor.js'
import { AnchorComparison, type Difference } from './comparison.js'
import { refusedAsEarly } from './future-stamp-notices.js'
import { RepairExchange } from './repair-exchange.js'
import type { UntrustedPubRules } from './untrusted-pub-rules.js'
import { OfflineWrites, type Estimate } from './offline-writes.js'
import { PartialValues } from './partial-values.js'
import { RepairPlan } from './repair-plan.js'
import { quietMs, AnchorDelay } from './anchor-delay.js'

type Link = {
  readonly session: Session
  readonly exchange: RepairExchange
  readonly gauge: PubGauge
  readonly superseded: SupersededBoxes
  /** When the session began. */
  readonly beganAt: number
}

export class Anchors {
  readonly #names: UntrustedPubRules
  readonly #links = new WeakMap<Session, Link>()
  readonly #offline: OfflineWrites
  readonly #plan: RepairPlan
  readonly #partial: PartialValues
  readonly #delay: AnchorDelay
  readonly #alarm: Alarm
  readonly #slicer: Slicer
  /** When the last change arrived, or the last session came into sync. */
  #stirredAt = -Infinity
  #isLookDue = false
  #isMatchDue = false
  /** Whether this turn has made the first write after quiet. */
  #isLoneWrite = false
  /** `log.moves` at the last comparison, if that found gaps. A claim can close them. */
  #gapsAt = Infinity
  /** How many withheld changes had arrived at the last comparison. */
  #mended = 0

  /** The core must have been created with `memberRules`. */
  constructor(private readonly core: Core) {
    const { replica } = core
    this.#names = replica.nameRules as UntrustedPubRules
    this.#offline = new OfflineWrites(replica)
    this.#plan = new RepairPlan(anchorsIn(replica.log).get(replica.own))
    this.#partial = new PartialValues(replica, () => this.#notePartial())
    this.#delay = new AnchorDelay(replica)
    this.#slicer = slicerIn(core.time)
    this.#alarm = alarmOf(core.time, () => this.#run(this.#lookIfQuiet()), true)
    core.attach({
      change: (change) => this.#take(change),
      acknowledge: (session) => this.#takeVector(session),
      close: () => this.close()
    })
    this.#names.completeBatchesBy(() => this.accompany())
    this.#names.onSuperseded = (change) => {
      for (const session of replica.sessions) this.#links.get(session)?.superseded.add(change)
    }
    this.#matchSoon()
  }

  /** Call for each new session, before its first frame. */
  watch(session: Session, gauge: PubGauge): void {
    const superseded = new SupersededBoxes(session, gauge)
    const exchange = new RepairExchange(
      session,
      this.#partial,
      gauge,
      superseded,
      () => this.#coverWrites(),
      () => this.#run(this.#arrive(link))
    )
    const link: Link = { session, exchange, gauge, superseded, beganAt: session.replica.clock() }
    this.#links.set(session, link)
  }

  /** Call for each opened message of a peer. */
  hear(message: Parsed): void {
    this.#offline.hear(message)
  }

  /** Whether a look is due soon, or an exchange is under way. */
  get isBusy(): boolean {
    return this.#isLookDue || this.#synced.some(({ exchange }) => exchange.isUnderWay)
  }

  /** Whether this member owes no anchor, none differs, and no value is partial. It takes no long turn after `ready`. */
  get isSettled(): boolean {
    const found = atOnce(this.#compare())
    return !found.hasWritten && !found.owesAnswer && !found.lacksAnchor && found.differing.length === 0 && this.#partial.isEmpty
  }

  /** Counts the checksums in slices. */
  ready(): Promise<void> {
    return this.#slicer.run(this.#names.sums.count())
  }

  get #synced(): Link[] {
    return [...this.core.replica.sessions].flatMap((session) => (session.synced ? this.#links.get(session) ?? [] : []))
  }

  private close(): void {
    this.#alarm(Infinity)
    this.#isLookDue = false
    this.#coverWrites()
  }

  /** Writes an anchor now, if this host has written since its last. */
  #coverWrites(): void {
    const { own, nameRules } = this.core.replica
    if (own.held.have > 0 && nameRules.lastWrite === own.held.have) this.write(atOnce(this.#compare()))
  }

  /** Repeats this host's anchor with the new note. One with the present checksums would make the others repair too. */
  #notePartial(): void {
    // The note is for the next start. A host without a journal cannot read it then, and would only leave an anchor behind.
    if (this.core.replica.writer === null) return
    this.#coverWrites()
    const own = ownAnchorOf(this.core.replica)
    if (own?.hasPartial !== !this.#partial.isEmpty) this.#store(own ?? blankAnchor, own ?? blankAnchor)
  }

  #take(change: Change): void {
    const { name, from } = change
    const isAnchor = name.kind === anchorKind
    if (isAnchor && from === 0) return
    // Stores may still write while the core closes.
    if (this.core.isClosed) return from === 0 ? this.close() : undefined
    this.#noteCatchUp(change)
    if (this.canDefer(change)) {
      this.#delay.noteTransient()
      if (from === 0) this.#lookAfterDeferral()
      return
    }
    if (isAnchor) this.#matchSoon()
    else if (from === 0) this.#noteWrite(burstNow(this.core.time))
    this.#stir(isAnchor)
  }

  #noteCatchUp(change: Change): void {
    const { name, from } = change
    const session = name.expiry === null ? undefined : this.core.replica.sessions.of(from)
    const link = session?.synced === false ? this.#links.get(session) : undefined
    if (link?.session.peer != null) this.#partial.take(change, link.session.peer.host, link.beganAt)
  }

  #noteWrite(now: number): void {
    if (now >= this.#delay.activeAt + quietMs) this.#isLoneWrite = true
    this.#delay.noteWrite(now)
  }

  /** Whether a change causes neither an anchor nor a look now. Under a suspicion, each change does. */
  private canDefer(change: Change): boolean {
    if (!isTransient(change) || this.#plan.suspicion !== null || this.#synced.length === 0) return false
    return change.from !== 0 || this.#delay.deferralMs > 0
  }

  #lookAfterDeferral(): void {
    this.#alarm(this.core.time.now() + this.#delay.deferralMs)
  }

  /** A lone write takes its anchor along, so that each journal on its way is written once. */
  private accompany(): void {
    if (!this.#isLoneWrite) return
    this.#isLoneWrite = false
    this.#run(this.#coverInSlices())
  }

  *#coverInSlices(): Work {
    yield* this.#names.sums.count()
    if (!this.core.isClosed) this.#coverWrites()
  }

  #takeVector(session: Session): void {
    this.#links.get(session)?.superseded.review()
    const ended = this.#links.get(session)?.exchange.finish() ?? null
    if (ended === 'all') this.#run(this.#noteExchange(session))
    if (ended === null && this.core.replica.log.moves <= this.#gapsAt) return
    this.#matchSoon()
    this.#stir()
  }

  *#noteExchange({ name }: Session): Work {
    this.#plan.noteExchange(yield* this.#compare(), name)
  }

  /** Compares as soon as a session is in sync, because an app may write at once. */
  *#arrive(link: Link): Work {
    this.#stir()
    const found = yield* this.#compare()
    if (this.core.isClosed || link.session.state !== 'open') return
    const estimate = this.#offline.end(found)
    this.#plan.note(found)
    if (estimate === null || found.others.length > 0) link.exchange.take(this.differencesFor(link, found))
    else this.#repairBy(estimate, link, found)
    // A name may have been extended after this host or the pub dropped it, although no anchor can show that.
    const hasCompared = found.alike.some(({ ladder }) => ladder !== null) || estimate?.hasLadder === true
    if (!link.exchange.isUnderWay) link.exchange.begin(hasCompared || !link.session.sends ? 'partial' : 'arrived')
    link.exchange.noteCompared()
  }

  #repairBy(estimate: Estimate, link: Link, found: AnchorComparison): void {
    let scope = this.#plan.afterVisit(estimate, found.anchors)
    if (scope === 'expiring' && !link.exchange.begin(scope)) scope = estimate.isExact ? 'all' : null
    if (scope === 'all') link.exchange.begin(scope)
    // The next member compares with this anchor, however short this visit is.
    if (found.lacksAnchor && scope === null && this.#partial.isEmpty) this.write(found)
    if (scope === 'all') this.core.replica.listener.differ(link.session, 1)
  }

  #stir(isAnchor = false): void {
    if (this.core.isClosed) return
    this.#stirredAt = burstNow(this.core.time)
    if (!isAnchor) this.#delay.noteActivity(this.#stirredAt)
    this.#isLookDue = true
    this.#alarm(this.#stirredAt + quietMs)
  }

  /** Notes matches without waiting for quiet, because the next write ends the chance. */
  #matchSoon(): void {
    if (this.#isMatchDue) return
    this.#isMatchDue = true
    this.core.time.soon(() => this.#run(this.#match()))
  }

  *#match(): Work {
    yield* this.#compare()
    this.#isMatchDue = false
  }

  *#lookIfQuiet(): Work {
    // Changes may arrive while the checksums are counted.
    const found = this.#isQuietFor(quietMs) ? yield* this.#compare() : null
    if (this.core.isClosed) return
    if (found !== null && this.#isQuietFor(quietMs)) this.#look(found)
    else this.#alarm(this.#stirredAt + quietMs)
  }

  #isQuietFor(ms: number): boolean {
    return this.core.time.now() >= this.#stirredAt + ms
  }

  #look(found: AnchorComparison): void {
    const synced = this.#synced
    const repairs = synced.map((link) => ({ ...link, differences: this.differencesFor(link, found) }))
    const hasMatched = found.others.length > 0 && found.differing.length === 0
    this.#plan.note(found)
    this.#writeIfDue(found, synced)
    // This comes last, because it calls listeners, which may write.
    for (const { session, exchange, differences } of repairs) {
      if (hasMatched) exchange.forget()
      if (session.state === 'open') exchange.take(differences)
    }
  }

  /**
   * Own writes get their anchor offline too. After a loss of power this host is a new author, and
   * could not write it any more.
   */
  #writeIfDue(found: AnchorComparison, synced: readonly Link[]): void {
    const delay = this.#delay
    const isDeferred = found.hasWritten && synced.length > 0 && delay.deferralMs > 0
    const owesAnchor = found.hasWritten && !isDeferred
    // An answer would make the other members exchange all too, so this host's own exchange comes first.
    const canAnswer = synced.length > 0 && !synced.some(({ exchange }) => exchange.isUnderWay)
    const isLacking = canAnswer && found.lacksAnchor && !owesAnchor && !delay.lacksOnlyTransient
    const answerMs = delay.answerMs(found.mark.text)
    this.#isLookDue = isLacking && !this.#isQuietFor(answerMs)
    if (this.#isLookDue) return this.#alarm(this.#stirredAt + answerMs)
    if (owesAnchor || isLacking || (canAnswer && (found.owesAnswer || !this.#plan.isKeptIn(found.own)))) this.write(found)
    else if (isDeferred) this.#lookAfterDeferral()
    if (owesAnchor || isLacking || !found.lacksAnchor) delay.noteAnchored()
  }

  /** The differences that an exchange in this session may repair. */
  private differencesFor({ session: { name, obstacles, sends }, gauge }: Link, found: AnchorComparison): Difference[] {
    // The mark of an anchor without a ladder, as 0.5.0 stored it, does not show the gaps that an obstacle leaves.
    const isHindered = sends && obstacles.current !== null
    return found.others
      .filter((anchor) => !(isHindered && anchor.ladder === null) && !this.#plan.isServed(anchor, found, name))
      // A pub cannot send what has expired by its clock.
      .flatMap((anchor) => found.differenceTo(anchor, gauge.now ?? 0) ?? [])
  }

  *#compare(): Work<AnchorComparison> {
    const names = this.#names
    yield* names.sums.count()
    const { replica } = this.core
    const found = new AnchorComparison(replica, names.sums)
    this.#gapsAt = found.mark.hasGaps ? replica.log.moves : Infinity
    if (replica.auditCounts.mended > this.#mended) this.#plan.forget()
    this.#mended = replica.auditCounts.mended
    for (const anchor of found.comparable) if (found.matches(anchor)) names.noteMatch(anchor)
    if (found.others.length > 0) this.#delay.noteAnchored()
    return found
  }

  #run(work: Work): void {
    this.#slicer.run(work).catch((error: unknown) => this.core.replica.listener.fault(error))
  }

  /** While the journal fails, the anchor stays owed. */
  private write(found: AnchorComparison): void {
    const { replica } = this.core
    if (!replica.isWritable) return
    const { suspicion, resent } = this.#plan
    const base = this.#synced.length === 0 ? this.#offline.begin(found) : null
    this.#delay.noteOwnAnchor()
    this.#store(found.holdings, { base, suspicion, resent, early: refusedAsEarly(replica) })
  }

  #store(holdings: Holdings, notes: Omit<Notes, 'hasPartial'>): void {
    const { replica } = this.core
    if (!replica.isWritable) return
    const body = bodyOf(replica.nextSeq, replica.nameRules.lastWrite, holdings, { ...notes, hasPartial: !this.#partial.isEmpty })
    replica.write(replica.kind(anchorKind), anchorName, '', null, body)
  }
}
