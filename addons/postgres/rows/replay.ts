/**
 * Stores the rows of one read in a room's replica, and notes in the stored state what the log has. It does
 * no IO.
 *
 * The changes pass all quotas, because some server has confirmed them.
 */
import { shown } from '../../../lib/base/errors.js'
import { forEachInSteps, portionSteps, type Work } from '../../../lib/base/slices.js'
import { compared } from '../../../lib/protocol/kinds/content-hash.js'
import { stampsPerMs } from '../../../lib/protocol/kinds/hybrid-clock.js'
import { highestStamp } from '../../../lib/protocol/kinds/register.js'
import { readTimeline, type Timeline } from '../../../lib/protocol/lives/timeline.js'
import type { Author } from '../../../lib/protocol/log/author.js'
import { latest, type Expire } from '../../../lib/protocol/log/expire-time.js'
import { overwrittenWaitMs } from '../../../lib/protocol/persistence/scrubber.js'
import { unmarked } from '../../../lib/protocol/log/marker-names.js'
import { oldestStartOf, outlasts } from '../../../lib/protocol/log/uses.js'
import type { Outcome } from '../../../lib/protocol/replica/acceptance.js'
import type { Incoming, Repairs } from '../../../lib/protocol/replica/incoming.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { LineExpiries, type Use } from './expiries.js'
import { boxKeyOf } from '../../../lib/protocol/sync/forget-boxes.js'
import { takeForgottenBoxes } from './forgotten-boxes.js'
import type { StoredState } from './stored-state.js'
import { fieldsOf, keyOf, type Claim, type Line, type Row, type Run } from './row.js'

const lineSteps = 4

/**
 * The origin of this server's own changes when they come back. With the origin 0 they would count as
 * written here, and their successors as forged. No session gets this number.
 */
const fromLog = 2 ** 30

/** The refusals that mean that this server's options do not fit the log. Any other leaves an equal or better cell. */
const misfits: ReadonlySet<Outcome> = new Set(['name', 'part', 'body', 'right'])

const replacing: Repairs = { wins: () => true, answerForged: () => false }

export class RowReplay {
  readonly #expiries: LineExpiries

  constructor(private readonly replica: Replica, private readonly stored: StoredState) {
    this.#expiries = new LineExpiries(replica.lifetimes)
  }

  /** Call it once. Memory has had the first `seenCount` rows before. It throws if this server cannot hold a change. */
  *run(rows: readonly Row[], seenCount: number): Work {
    yield* this.#expiries.fold(rows)
    yield* takeForgottenBoxes(rows, this.replica, this.stored)
    for (const [i, { runs }] of rows.entries()) for (const run of runs) yield* this.#takeRun(run, i < seenCount)
    yield* forEachInSteps(this.#expiries.uses.values(), 2, (use) => this.#takeEnd(use))
    // After a compaction, another server's claim may stand before the changes that it covers.
    for (const { claims = [] } of rows) yield* forEachInSteps(claims, 1, (claim) => this.#takeClaim(claim))
  }

  *#takeRun(run: Run, isSeen: boolean): Work {
    const { replica, replica: { log, signing } } = this
    const timeline = readTimeline(run.timeline)
    for (let at = 0; at < run.lines.length; at += portionSteps) {
      // Follows and authors may change during a pause.
      if (signing?.wants(run.author) === false) {
        this.stored.unfollowed.add(run.author)
        return
      }
      const author = log.meet(run.author) as Author
      const lines = run.lines.slice(at, at + portionSteps)
      const { bytes } = replica.quota
      for (const line of lines) if (!isSeen || !this.#isDropped(run, author, line)) this.#takeLine(run, author, timeline, line)
      if (author.series.size === 0 && author.movedAt === 0 && author !== replica.own) log.forget(author)
      yield lineSteps * lines.length + Math.abs(replica.quota.bytes - bytes) / 200
    }
  }

  /**
   * Whether memory has dropped a line with its ended use. Reading it again would keep it in the log through every compaction.
   * A use that starts in the future shows that a wrong clock has ended the earlier one.
   */
  #isDropped({ kind }: Run, author: Author, line: Line): boolean {
    const [{ seq, text, expire }, { clock, log }] = [fieldsOf(line), this.replica]
    const name = author.liveAt(seq) === undefined ? log.names.find(unmarked(kind), text) : undefined
    const start = name === undefined ? 0 : oldestStartOf(name)
    return !outlasts({ expire }, start) && start <= clock() && this.hasEnded(kind, expire ?? start)
  }

  #takeLine(run: Run, author: Author, timeline: Timeline | null, line: Line): void {
    const { replica, replica: { log }, stored } = this
    const { seq, text, part, body, expire, place } = fieldsOf(line)
    const kind = replica.kind(run.kind)
    const known = this.#expiries.endOf(line)
    // The core would add the line of an ended use to the name's present use.
    if (this.hasEnded(run.kind, known)) {
      replica.erasures.note('deleted')
      return
    }
    // A member may have sent a forgotten box again.
    const isForgotten = replica.forgottenBoxes.size > 0 && replica.forgottenBoxes.has(boxKeyOf(author.id, seq, text, part))
    if (isForgotten && author.liveAt(seq) === undefined) {
      replica.erasures.note('deleted')
      return void stored.heldOf(author).note(seq, replica.limits.rangesMax)
    }
    const from = author === replica.own ? fromLog : 0
    const verdict = run.seal && { field: run.seal, place }
    const change: Incoming = {
      author,
      seq,
      kind,
      text,
      part,
      expire,
      known,
      body,
      from,
      timeline,
      verdict,
      repairs: null,
      permit: null,
      isStored: true
    }
    const arrival = log.end + 1
    const { overwrites } = replica.erasures
    const outcome = replica.learn(change)
    if (replica.erasures.overwrites > overwrites) this.#noteOverwrite(text)
    // Events expire soon, so one over the limits does not fail the room.
    if (misfits.has(outcome) && kind.isEvent !== true) {
      throw new Error(`it holds ${run.kind} ${shown(text)}, whose ${outcome} the option 'limits' or 'numbers' does not allow`)
    }
    stored.heldOf(author).note(seq, replica.limits.rangesMax)
    if (outcome === 'past') replica.erasures.note('deleted')
    else if (outcome === 'kept' && log.end === arrival) stored.noteStored(arrival)
    else this.#compareWithCell(change)
  }

  /** The log has no entry that says when a register was overwritten, but the new value's stamp says it too. */
  #noteOverwrite(text: string): void {
    const { replica } = this
    const stamp = highestStamp(replica.log.names.find('register', text)?.cells() ?? [])
    if (stamp > 0 && overwrittenWaitMs(replica, stamp / stampsPerMs) <= 0) replica.erasures.note('expired')
  }

  private hasEnded(kind: string, end: Expire): boolean {
    return this.replica.lifetimes.isPast(kind, undefined, end)
  }

  /** Notes a change in memory as stored, if the line says as much. */
  #compareWithCell(change: Incoming): void {
    const { replica, replica: { log } } = this
    const { author, seq, kind, text, part, expire, known } = change
    const cell = log.names.find(kind.kind, text)?.find(author, part)
    // A restored log may have the cell, and lack the extension that keeps it alive.
    if (cell?.seq !== seq || latest(known, cell.name.expiry?.expire ?? null) !== known) return
    // A user's restored backup can give two contents one seq. All servers choose as an audit does.
    const isAudited = log.checksums?.of(kind.kind) !== undefined && author !== replica.own
    const body = isAudited ? kind.decode(change.body, part) : undefined
    const order = body === undefined ? 0 : compared(kind, part, { expire, body }, cell)
    if (order > 0) replica.learn({ ...change, repairs: replacing })
    if (order >= 0) this.stored.noteStored(cell.arrival)
  }

  #takeEnd({ kind, text, end, since, isExtended }: Use): void {
    const { replica: { log, lifetimes }, stored: { ends } } = this
    const name = log.names.find(kind, text)
    const key = keyOf(kind, text)
    if (end === null || name?.isEmpty !== false || this.hasEnded(kind, end)) return
    lifetimes.extend(name, end, null)
    if (isExtended) lifetimes.restoreSince(name, end, since)
    ends.set(key, latest(end, ends.get(key) ?? null))
  }

  #takeClaim([id, have, ranges]: Claim): void {
    const { replica, stored } = this
    const author = replica.log.author(id)
    if (author === undefined || stored.unfollowed.has(id) || replica.signing?.wants(id) === false) return
    for (const [from, to] of [[1, have] as const, ...ranges]) {
      stored.heldOf(author).addRange(from, to, Infinity)
      if (author === replica.own) continue
      const hasMoved = author.held.addRange(from, to, replica.limits.rangesMax)
      if (hasMoved) replica.moved(author)
    }
    author.held.seeAll()
  }
}
