/**
 * Compares each author's cells with a peer, and asks for all of them if they keep differing.
 *
 * Version vectors are not signed, so a relay's false claim can hide changes. An author can also sign
 * two changes under one seq. Only digests (digests.ts) show that.
 *
 * A *round* follows each ping. An author is *quiet* if, since the last round, its highest seq did not
 * rise and its cells did not become fewer. A round looks only at authors that changed or differ.
 * The digests of the first rounds are *gathered*, and compared by one sketch (lib/protocol/sync/vectors/sketch.ts).
 *
 * Cells expire at each host by its own clock, and may do so all the time. So near an expiry, hosts also
 * compare the *lasting* digest, which covers only the cells that expire after a *horizon*. The horizon is
 * just ahead of the faster clock, so both hosts still hold those cells.
 */
import type { Author } from '../log/author.js'
import type { Seq } from '../log/seq-set.js'
import type { Session } from '../sync/session.js'
import { Sketch, type Compared as Outcome } from '../sync/vectors/sketch.js'
import { fewSymbols } from '../sync/vectors/sketch-symbols.js'
import { must } from '../wire/checks.js'
import type { AuthorDigests, Frame } from '../wire/message.js'
import { CatchUpWait } from './catch-up-wait.js'
import type { Digests } from './digests.js'

/** The most authors in one message. Part of the protocol. */
export const digestsMax = 256

/** Digests must differ for this many rounds. Before that, changes may be on their way. */
const differingRounds = 3

/** Authors are quiet from the second round on. The sketch waits one more for digests that take time. */
const [sketchRoundMin, sketchRoundMax] = [2, 3]

/** The longest wait between two requests for one author. */
const waitMsMax = 3_600_000

/** Pings come every `pingMs` at the latest. A round is due a little earlier, so it misses none. */
const roundShare = 0.9

/** With the horizon, follows an author's id to name its lasting digest. A peer may take that for an unknown author. */
const lastingMark = '~lasting'

/** Horizons are multiples of this span, so that sessions share their digests. Part of the protocol. */
const horizonStepMs = 30_000

/** A horizon lasts for at least this many pings: to compute the digest, to state it, and to compare it. */
const horizonPings = 3

/** One digest of an author, at both ends. */
type Track = {
  /** The number of cells at the last round. */
  size: number
  ours: string | null
  theirs: string | null
  /** For how many rounds the digests have differed. */
  rounds: number
}

const newTrack = (): Track => ({ size: 0, ours: null, theirs: null, rounds: 0 })

type Stated = [key: string, digest: string]

/** What a session knows about one author. */
type Compared = {
  /** The highest seq at the last round. */
  top: Seq
  /** When its cells last became fewer. */
  shrankAt: number
  readonly whole: Track
  lasting: Track
  /** The horizon of `lasting`. */
  horizon: number
  /** The highest seq at the last request. */
  askedTop: Seq
  /** When all changes may be requested again. */
  askAt: number
  waitMs: number
}

export class DigestComparison {
  private readonly compared = new WeakMap<Author, Compared>()
  /** The authors that the next round looks at; null before the first, which looks at all. */
  private watched: Set<Author> | null = null
  private roundAt: number | null = null
  private stating: Stated[] = []
  /** The first digests are nearly always equal, which one symbol shows. */
  private readonly sketch: Sketch<Stated> = new Sketch(this.session, 1, (result) => this.applyComparison(result))
  private readonly asking: [id: string, above: Seq][] = []
  /** The rounds whose digests wait in `stating` for their sketch. */
  private gatheredRounds = 0
  private hasGathered = false
  /** Whether the last round met a digest that was still being computed. */
  private isComputing = false
  /** How many authors the last round met for the first time. None of them is quiet yet. */
  private newAuthors = 0
  private readonly catchUp = new CatchUpWait(this.session)

  constructor(
    private readonly session: Session,
    private readonly digests: Digests,
    /** Makes all sessions watch the authors that have changed. */
    private readonly spreadChanges: () => void
  ) {}

  watch(author: Author): void {
    this.watched?.add(author)
  }

  /** Forgets what both ends said about an author, because one of them has dropped its cells. */
  reset(author: Author): void {
    this.compared.delete(author)
    this.watch(author)
  }

  /** Whether further rounds are needed. They follow only pings. */
  get isBusy(): boolean {
    const { withholds, peerWithholds } = this.session
    return !withholds && !peerWithholds && (this.watched?.size !== 0 || this.isGathering)
  }

  private get usesSketch(): boolean {
    return this.session.signed?.bothKnowSketches === true
  }

  private get isGathering(): boolean {
    return !this.hasGathered && this.usesSketch
  }

  /** Call when an author leaves the log. */
  forget(author: Author): void {
    this.watched?.delete(author)
  }

  /**
   * Takes the peer's digests. It has sent its changes before, so unknown authors do not matter.
   *
   * @throws GossipError `ERR_FRAME` for symbols that are not due.
   */
  receive({ digests, sums, tally }: AuthorDigests): void {
    this.recordAll(Object.entries(digests))
    if (sums === undefined) return
    must(this.usesSketch, 'sums')
    this.sketch.receive({ sums, tally })
  }

  private applyComparison({ equal, differing }: Outcome<Stated>): void {
    this.stating = differing
    this.recordAll(equal)
  }

  private recordAll(digests: readonly Stated[]): void {
    const { log } = this.session.replica
    for (const [key, digest] of digests) {
      const markAt = log.author(key) === undefined ? key.lastIndexOf(lastingMark) : -1
      const author = log.author(markAt < 0 ? key : key.slice(0, markAt))
      if (author === undefined) continue
      const compared = this.comparedOf(author)
      if (markAt < 0) compared.whole.theirs = digest
      else this.recordLasting(compared, Number(key.slice(markAt + lastingMark.length) || Infinity), digest)
      this.watch(author)
    }
  }

  /** The next message. Call it when the session has nothing else to send. */
  next(now: number): Frame | null {
    const { session, session: { sender } } = this
    const sketched = this.sketch.takeUnsent()
    if (sketched !== undefined) return { digests: {}, ...sketched }
    const isIdle = session.serving && (!session.sends || sender.isServed) && sender.barrier?.hasFrames !== true
    if (!isIdle || session.withholds || session.peerWithholds) return null
    if (this.sketch.isWaiting) return null
    const isDue = now >= (this.roundAt ?? now)
    if (this.isGathering) return this.gather(now, isDue)
    if (isDue && this.stating.length + this.asking.length === 0) this.round(now)
    if (this.stating.length > 0) return { digests: Object.fromEntries(this.stating.splice(0, digestsMax)) }
    return this.asking.length === 0 ? null : { w: Object.fromEntries(this.asking.splice(0, digestsMax)) }
  }

  /** Does one of the first rounds if it is due. After the last of them, begins to compare their digests. */
  private gather(now: number, isDue: boolean): Frame | null {
    this.catchUp.note(now)
    if (!isDue || this.awaitsCatchUp(now)) return null
    this.round(now)
    // A follow graph brings its authors hop by hop. After each hop, the count begins again.
    const hasGrown = this.newAuthors > fewSymbols && this.catchUp.canWait(now)
    this.gatheredRounds = hasGrown ? 1 : this.gatheredRounds + 1
    this.hasGathered = this.gatheredRounds >= (this.isComputing ? sketchRoundMax : sketchRoundMin)
    return this.hasGathered ? this.compareGathered(now) : null
  }

  private awaitsCatchUp(now: number): boolean {
    return this.catchUp.isUnderWay && this.catchUp.canWait(now)
  }

  private compareGathered(now: number): Frame | null {
    // A later round may have stated an author again.
    this.sketch.begin([...new Map(this.stating.splice(0))], ([key, digest]) => `${key} ${digest}\n`)
    return this.next(now)
  }

  /** The later horizon wins. If the peer's clock is far ahead, only cells that never expire are compared. */
  private recordLasting(compared: Compared, horizon: number, digest: string): void {
    const { clock, limits: { skewMsMax } } = this.session.replica
    const isUsable = horizon % horizonStepMs === 0 && horizon <= clock() + skewMsMax + this.horizonSpanMs
    this.raiseHorizon(compared, isUsable ? horizon : Infinity)
    if (horizon === compared.horizon) compared.lasting.theirs = digest
  }

  /** This host's own horizons are multiples of this span. */
  private get horizonSpanMs(): number {
    return Math.ceil(horizonPings * this.session.replica.limits.pingMs / horizonStepMs) * horizonStepMs
  }

  /** The rounds stay, because a hidden cell outlasts many horizons. */
  private raiseHorizon(compared: Compared, horizon: number): void {
    if (horizon <= compared.horizon) return
    compared.horizon = horizon
    compared.lasting = { ...newTrack(), rounds: compared.lasting.rounds }
  }

  private round(now: number): void {
    const { peer, replica, repeats } = this.session
    this.roundAt = now + roundShare * replica.limits.pingMs
    this.isComputing = false
    this.newAuthors = 0
    this.spreadChanges()
    const watched = this.watched ??= new Set((peer ?? replica.log).everyAuthor())
    for (const author of watched) if (this.isSettled(author, now)) watched.delete(author)
    if (this.asking.length > 0) repeats.allowResend()
    replica.auditCounts.rounds += 1
    replica.auditCounts.differences += this.asking.length
  }

  /** Does one round for an author. Returns false if the next round must look at it again. */
  private isSettled(author: Author, now: number): boolean {
    const { peer, sender, replica: { signing, unconfirmed } } = this.session
    if (peer?.wants(author) !== true || signing?.wants(author.id) !== true) return true
    // A digest would put the unconfirmed writes into a seal, which peers get with older changes.
    if (unconfirmed?.of(author) !== undefined) return false
    const compared = this.comparedOf(author)
    const hasPaused = author.held.seen === compared.top && !sender.backlog.heldBack.has(author)
    if (compared.top < 0) this.newAuthors += 1
    compared.top = author.held.seen
    return this.compareAll(author, compared, hasPaused, now)
  }

  /** Compares an author's digests, and asks if one has differed for too long. True if both are equal. */
  private compareAll(author: Author, compared: Compared, hasPaused: boolean, now: number): boolean {
    const { whole } = compared
    const hasShrunk = this.hasShrunk(whole, author.series.size)
    if (hasShrunk) compared.shrankAt = now
    const { digest = null, expiresAt = Infinity } = hasPaused && !hasShrunk ? this.digests.of(author) : {}
    this.isComputing ||= hasPaused && !hasShrunk && digest === null
    const skewRounds = this.skewRounds(Math.min(now - compared.shrankAt, expiresAt - this.session.replica.clock()))
    const isWholeEqual = this.compare(author, '', whole, digest)
    const usesLasting = skewRounds > 0 || compared.horizon > this.session.replica.clock()
    const isLastingEqual = !usesLasting || this.compareLasting(author, compared, hasPaused)
    const hasDiffered = whole.rounds >= differingRounds + skewRounds || compared.lasting.rounds >= differingRounds
    if (hasDiffered) this.ask(author, compared, now)
    return isWholeEqual && isLastingEqual
  }

  /** Like `compare`, for the lasting digest. It is unknown if its cells have become fewer. */
  private compareLasting(author: Author, compared: Compared, hasPaused: boolean): boolean {
    const [clock, spanMs] = [this.session.replica.clock(), this.horizonSpanMs]
    this.raiseHorizon(compared, (Math.floor(clock / spanMs) + 1) * spanMs)
    const { horizon, lasting } = compared
    const { digest = null, size = 0 } = hasPaused ? this.digests.lastingOf(author, horizon, clock) : {}
    // Each new horizon needs a new digest. The rounds stay while it is computed.
    if (hasPaused && digest === null) return false
    const mark = horizon === Infinity ? lastingMark : lastingMark + horizon
    return this.compare(author, mark, lasting, digest === null || this.hasShrunk(lasting, size) ? null : digest)
  }

  /** Whether cells have gone since the last call. A relay's repairs and replays never make them fewer. */
  private hasShrunk(track: Track, size: number): boolean {
    const before = track.size
    track.size = size
    return size < before
  }

  /** The further rounds to wait if an expiry may be that near. The peer's clock may reach it earlier or later. */
  private skewRounds(nearMs: number): number {
    const { skewMsMax, pingMs } = this.session.replica.limits
    return nearMs > skewMsMax ? 0 : skewMsMax / (roundShare * pingMs)
  }

  /** States a digest if it is new. Returns false while it is unknown, or differs from the peer's. */
  private compare(author: Author, mark: string, track: Track, digest: string | null): boolean {
    const { sends, receives } = this.session
    const isEqual = !receives || (track.theirs ?? digest) === digest
    if (track.theirs !== null) track.rounds = digest === null || isEqual ? 0 : track.rounds + 1
    if (digest === null) return false
    // An author without cells is stated only to correct an earlier digest.
    if (sends && track.ours !== digest && (author.series.size > 0 || track.ours !== null)) {
      track.ours = digest
      this.stating.push([author.id + mark, digest])
    }
    return isEqual
  }

  /**
   * The wait between requests for all changes doubles, because an author can make digests differ for as
   * long as it likes. Meanwhile its newer changes are requested, each once.
   */
  private ask(author: Author, compared: Compared, now: number): void {
    const isWhole = now >= compared.askAt
    if (!isWhole && compared.top <= compared.askedTop) return
    this.asking.push([author.id, isWhole ? 0 : compared.askedTop])
    compared.askedTop = compared.top
    compared.whole.rounds = compared.lasting.rounds = 0
    if (!isWhole) return
    compared.waitMs = Math.min(waitMsMax, 2 * compared.waitMs)
    compared.askAt = now + compared.waitMs
  }

  private comparedOf(author: Author): Compared {
    const { pingMs } = this.session.replica.limits
    const compared = this.compared.get(author) ??
      {
        top: -1,
        shrankAt: -Infinity,
        whole: newTrack(),
        lasting: newTrack(),
        horizon: 0,
        askedTop: 0,
        askAt: -Infinity,
        waitMs: pingMs
      }
    this.compared.set(author, compared)
    return compared
  }
}
