/**
 * Tells the pub of one session which of its boxes are superseded, because it cannot see that.
 *
 * A member names only changes that it has itself dropped in favour of others, and never concludes
 * that from a vector. So a hole in its data, or an expiry by a wrong clock, removes nothing.
 *
 * Drops outside the session are not remembered. Instead the member says how many cells it has. If
 * the pub has another number, it sends the doubtful boxes again, and the member drops them anew.
 */
import type { Change } from '../../lib/protocol/log/change.js'
import { countLasting } from '../../lib/protocol/sync/forget-boxes.js'
import type { Session } from '../../lib/protocol/sync/session.js'
import type { Forget } from '../../lib/protocol/wire/message.js'
import { anchorsIn } from './anchors/anchor.js'
import type { PubGauge } from './pub-gauge.js'

/** The boxes in one message. */
const portionMax = 500

/** So many boxes wait at most. The count of the next session finds the others. */
const waitingMax = 100_000

/** Cells that expire sooner are not counted, because hosts drop them at different times. */
const lastingMs = 3_600_000

type Dropped = Pick<Change, 'author' | 'seq' | 'part'> & { kind: string; text: string; start: number }

export class SupersededBoxes {
  readonly #waiting = new Set<Dropped>()
  #hasNews = false
  #hasCounted = false

  constructor(private readonly session: Session, private readonly gauge: PubGauge) {}

  /** Call before a superseded change is dropped. */
  add(change: Change): void {
    if (this.#isPointless || this.mayReturn() || this.#waiting.size === waitingMax) return
    const { author, seq, part, name: { kind, text } } = change
    this.#waiting.add({ author, seq, part, kind, text, start: this.session.replica.kind(kind).startOf?.(part) ?? 0 })
    this.#hasNews = true
  }

  /** Call after each vector of the peer. */
  review(): void {
    this.#hasNews = true
  }

  /** Only a pub tells its time. */
  get isDue(): boolean {
    const { peer, replica, sends } = this.session
    return this.#hasNews && (this.#waiting.size > 0 || !this.#hasCounted) && sends && peer?.claimed === true &&
      replica.unconfirmed === null && this.gauge.now !== null
  }

  /** Call only when all changes were sent. The names and parts are still in clear. */
  next(): Forget | null {
    if (!this.isDue) return null
    const unknownKinds = this.unknownKinds()
    const forget: Forget['forget'] = []
    for (const dropped of this.#waiting) {
      if (forget.length === portionMax) return { forget }
      if (!this.#isReplaced(dropped)) continue
      this.#waiting.delete(dropped)
      const { author, seq, kind, text, part, start } = dropped
      if (!unknownKinds.has(kind)) forget.push([author.id, seq, text, part, kind, start])
    }
    this.#hasNews = false
    if (this.#hasCounted) return forget.length > 0 ? { forget } : null
    this.#hasCounted = true
    this.session.repeats.allowResend()
    return { forget, kept: this.count() }
  }

  /** Whether this session will name no box. A pub tells its time before it claims, and another member never does. */
  get #isPointless(): boolean {
    const { peer, sends } = this.session
    return peer?.claimed === true && (!sends || this.gauge.now === null)
  }

  /** What an unconfirmed write supersedes comes back at a fork. */
  private mayReturn(): boolean {
    return this.session.replica.unconfirmed !== null
  }

  /** Members that lack a kind keep all its cells, and would take a forgotten one for withheld. */
  private unknownKinds(): Set<string> {
    return new Set([...anchorsIn(this.session.replica.log).values()].flatMap(({ kinds }) => kinds?.slice(1) ?? []))
  }

  /** Whether the pub can do without a change, given the cells that may have superseded it. */
  #isReplaced({ kind, text, part }: Dropped): boolean {
    const name = this.session.replica.log.names.find(kind, text)
    const winners = [...name?.cells(part) ?? [], ...name?.cells('') ?? [], ...name?.twin?.cells('') ?? []]
    return winners.length > 0 && !winners.some((winner) => this.isAwaited(winner) || this.isEarly(winner))
  }

  /** A full pub that refuses a new value must keep the old one. But it may need a deleted one's space for the deletion. */
  private isAwaited({ author, seq, body, name }: Change): boolean {
    const { peer, replica } = this.session
    return peer?.covers(author, seq) !== true && replica.kind(name.kind).removes?.(body) !== true
  }

  /** The other members may refuse a stamp that is in the pub's future, and then need the change that it has beaten. */
  private isEarly({ body, name }: Change): boolean {
    return (this.session.replica.kind(name.kind).aheadMs?.(body, this.gauge.now ?? 0, name.text) ?? 0) > 0
  }

  private count(): NonNullable<Forget['kept']> {
    const after = Math.ceil(this.gauge.now ?? 0) + lastingMs
    return [countLasting(this.session.replica.log, after), after]
  }
}
