/**
 * Tells a writer that its clock keeps writes from the other members, in one session.
 *
 * With `stamps: 'near'`, members refuse a stamp in the future, but a pub acknowledges its box. So this
 * check edits the pub's vectors into those of a host that can read: it takes such writes out, and
 * counts them as refused with `skew`. It also takes out a write that has arrived expired, which the
 * anchor behind it would cover.
 *
 * The pub's time alone causes only the event `refused`, because the wrong clock may be the pub's.
 * A pub could also try out times, and learn the stamps from what the member sends again.
 */
import type { Author } from '../../lib/protocol/log/author.js'
import type { Change } from '../../lib/protocol/log/change.js'
import { momentOf } from '../../lib/protocol/log/expire-time.js'
import type { Seq } from '../../lib/protocol/log/seq-set.js'
import type { Session } from '../../lib/protocol/sync/session.js'
import type { Late } from '../../lib/protocol/wire/message.js'
import type { Parsed, VectorEntry } from '../../lib/protocol/wire/parse.js'
import { isAnotherAhead, isReportedAsEarly } from './anchors/future-stamp-notices.js'
import type { PubGauge } from './pub-gauge.js'

type Have = Extract<Parsed, { type: 'have' }>
type Write = { readonly author: Author; readonly seq: Seq }

/** So many early writes are tracked at a time. Later ones are checked when these have passed. */
const earlyMax = 16

/** A reader's report counts for so long in a session. The wrong clock may be that of the reader. */
const reportMs = 120_000

export class ClockCheck {
  /** For each life of this host, the seq up to which stamps were checked. */
  readonly #checkedTo = new Map<Author, Seq>()
  /** The writes whose stamps are in the future. */
  #early: Write[] = []
  /** Those of `#early` for which a reader, or this host's own clock, agrees with the pub. */
  #refused: Write[] = []
  #hasReaderAgreed = false
  #hasWarned = false
  /** How many writes the session counts as refused with `skew`. */
  #count = 0
  /** A refusal makes the store rewrite its early registers, which must lose against newer values. */
  #isCaughtUp = false
  /** Set once two members are ahead of the pub. Its clock is then more likely to be the wrong one. */
  #isPubOutvoted = false
  #reportedAt: number | null = null
  #late: Late | null = null
  /** The writes that the pub has acknowledged without the session's knowledge. */
  #hidden: Write[] = []
  #refusedByPub: ReadonlyMap<string, number> = new Map()

  constructor(
    private readonly session: Session,
    private readonly gauge: PubGauge,
    /** Resolves a key of the pub's vectors. */
    private readonly idOf: (key: string) => string
  ) {
    const { log, own } = session.replica
    for (const author of log.everyAuthor()) if (author.host === own.host) this.#checkedTo.set(author, 0)
  }

  /** Returns the `have` that the session gets in place of the pub's. */
  edit(have: Have): Have {
    if (have.late !== undefined) this.#late = have.late
    this.#refusedByPub = have.refused ?? this.#refusedByPub
    this.#isCaughtUp ||= (have.claim !== null && !have.more) || have.partial
    const hasChanged = this.#check()
    const hindered = this.#hindered()
    if (!hasChanged && hindered.length === 0 && have.refused === null) return have
    const stated = hindered.reduce((entries, write) => entries.map((entry) => this.hide(entry, write)), have.stated)
    return { ...have, stated, refused: hasChanged || have.refused !== null ? this.#refusals() : null }
  }

  /** Call at each ping, because time alone ends a refusal. */
  review(): void {
    if (this.#count + this.#early.length + this.#hidden.length === 0) return
    const { session } = this
    if (this.#check()) session.notePeerRefusals(this.#refusals())
    session.replica.listener.acknowledge(session)
    session.checkSync()
  }

  get #pubNow(): number | null {
    return this.#isPubOutvoted ? null : this.gauge.now
  }

  /** Returns whether `#count` has changed. */
  #check(): boolean {
    const { peer, replica } = this.session
    const before = this.#count
    this.#findEarly()
    const early = this.#early
    this.#hasReaderAgreed = early.length > 0 && (this.#hasReaderAgreed || this.doesReaderAgree())
    this.#refused = early.filter(({ author, seq }) => this.#hasReaderAgreed || this.isEarly(author.liveAt(seq), replica.clock()))
    for (const write of this.#refused) this.#withdraw(write)
    const hindered = this.#hindered()
    for (const write of this.#hidden) if (!includes(hindered, write)) peer?.noteReceived(write.author, write.seq)
    this.#hidden = this.#hidden.filter((write) => includes(hindered, write))
    if (!this.#isCaughtUp) return false
    this.#count = this.#refused.length || Number(this.#pubNow === null && this.#isReported())
    if (early.length > 0 && !this.#hasWarned) {
      this.#hasWarned = true
      if (this.#count === 0) replica.listener.refused(this.session, 'skew', early.length, 'peer')
    }
    return this.#count !== before
  }

  #findEarly(): void {
    const { replica, replica: { own } } = this.session
    const early = this.#early = this.#early.filter(({ author, seq }) => this.isEarly(author.liveAt(seq)))
    if (!this.#checkedTo.has(own)) this.#checkedTo.set(own, 0)
    for (const [author, checkedTo] of this.#checkedTo) {
      author.series.after(checkedTo, (change) => {
        if (early.length === earlyMax) return false
        if (this.isEarly(change)) early.push({ author, seq: change.seq })
        this.#checkedTo.set(author, change.seq)
        return true
      })
    }
    if (early.length > 0 && this.#pubNow !== null && isAnotherAhead(replica, this.#pubNow)) {
      this.#isPubOutvoted = true
      this.#findEarly()
    }
  }

  private doesReaderAgree(): boolean {
    return isReportedAsEarly(this.session.replica)
  }

  /** Takes back an acknowledgement that has reached the session. A vector alone cannot lower an entry. */
  #withdraw(write: Write): void {
    const { peer } = this.session
    const { author, seq } = write
    const held = peer?.held(author)
    if (peer === null || held?.covers(seq) !== true) return
    peer.refollow((id) => id === author.id)
    peer.recordEntry(this.hide({ key: author.id, have: held.have, dots: held.ranges() }, write))
  }

  #isReported(): boolean {
    const { replica } = this.session
    const now = replica.clock()
    this.#reportedAt = isReportedAsEarly(replica) ? this.#reportedAt ?? now : null
    return this.#reportedAt !== null && Math.abs(now - this.#reportedAt) < reportMs
  }

  /** Without the pub's time, a stamp shows as early once this host's clock is corrected. */
  private isEarly(change: Change | undefined, now = this.#pubNow): boolean {
    const { replica } = this.session
    if (change === undefined) return false
    return (replica.kind(change.name.kind).aheadMs?.(change.body, now ?? replica.clock(), change.name.text) ?? 0) > 0
  }

  #hindered(): Write[] {
    const { log, clock } = this.session.replica
    const late = this.#late === null ? undefined : log.author(this.#late[0])?.liveAt(this.#late[1])
    if (late === undefined || momentOf(late.expire) <= clock()) return this.#refused
    return [...this.#refused, { author: late.author, seq: late.seq }]
  }

  #refusals(): ReadonlyMap<string, number> {
    return this.#count === 0 ? this.#refusedByPub : new Map(this.#refusedByPub).set('skew', this.#count)
  }

  /** Returns an entry of a vector without a write. */
  private hide(entry: VectorEntry, write: Write): VectorEntry {
    const { key, have, dots } = entry
    const { author, seq } = write
    if (this.idOf(key) !== author.id) return entry
    const ranges: VectorEntry['dots'] = [[0, have], ...dots]
    const at = ranges.findIndex(([from, to]) => from <= seq && seq <= to)
    const range = ranges[at]
    if (range === undefined) return entry
    if (!includes(this.#hidden, write)) this.#hidden.push(write)
    ranges.splice(at, 1, [range[0], seq - 1], [seq + 1, range[1]])
    return { key, have: Math.min(have, seq - 1), dots: ranges.slice(1).filter(([from, to]) => from <= to) }
  }
}

function includes(writes: readonly Write[], { author, seq }: Write): boolean {
  return writes.some((write) => write.author === author && write.seq === seq)
}
