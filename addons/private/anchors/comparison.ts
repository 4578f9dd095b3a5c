/**
 * Compares what a member holds with the anchors that have the same mark, at one moment.
 */
import type { Seq } from '../../../lib/protocol/log/seq-set.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { anchorsIn, lowLaneOf, type Anchor, type Base, type Holdings, type Sums } from './anchor.js'
import { minuteMs, type ContentSums } from './content-sums.js'
import { commonMinuteOf, sumAt, type Ladder } from './expiry-ladder.js'
import { LastWritesMark } from './last-writes-mark.js'

/**
 * `residue` is this host's checksum minus the other's, and is never 0. It depends only on the cells
 * that differ, so it identifies a difference while members go on writing.
 */
export type Difference = { readonly residue: number; readonly isInExpiring: boolean }

export class AnchorComparison {
  readonly mark: LastWritesMark
  readonly anchors: readonly Anchor[]
  readonly own: Anchor | undefined
  /** The anchors with this host's mark. */
  readonly comparable: readonly Anchor[]
  /** Names that expire before this minute are not compared. */
  readonly minute: number
  readonly #forever: string
  readonly #kinds: Holdings['kinds']
  #holdings: Holdings | undefined

  /** `sums` must have counted all. Read the result before the log changes. */
  constructor(private readonly replica: Replica, private readonly sums: ContentSums) {
    const anchors = anchorsIn(replica.log)
    this.mark = new LastWritesMark(replica, anchors)
    this.anchors = [...anchors.values()]
    this.own = anchors.get(replica.own)
    this.comparable = this.anchors.filter(({ mark }) => mark === this.mark.text)
    this.minute = minuteAfter(replica.clock())
    this.#forever = sums.from(Infinity)
    this.#kinds = sums.kindsFrom(this.minute)
  }

  get holdings(): Holdings {
    const { mark: { text, unanchored }, minute, sums } = this
    return this.#holdings ??= {
      mark: text,
      unanchored,
      forever: this.#forever,
      ladder: sums.ladderFrom(minute),
      cells: sums.cellsForever,
      kinds: this.#kinds
    }
  }

  /** The comparable anchors that describe all kinds as this host would. */
  get alike(): Anchor[] {
    return this.comparable.filter((anchor) => this.knowsSameKinds(anchor))
  }

  /** The comparable anchors of other authors. */
  get others(): Anchor[] {
    return this.comparable.filter((anchor) => anchor !== this.own)
  }

  /** The anchors of other authors that show a difference. */
  get differing(): Anchor[] {
    return this.others.filter((anchor) => !this.matches(anchor))
  }

  /** Whether this host has written since its anchor. */
  get hasWritten(): boolean {
    return this.replica.own.held.have > (this.own?.seq ?? 0)
  }

  /** Whether this host's anchor is wrong by now, or must show a difference to the other member. */
  get owesAnswer(): boolean {
    const { own } = this
    return own?.mark === this.mark.text ? !this.matches(own) : this.differing.length > 0
  }

  /** Whether no anchor describes this host's content, so that no member could notice a hole. */
  get lacksAnchor(): boolean {
    return this.alike.length === 0 && this.mark.text !== ''
  }

  matches(anchor: Anchor): boolean {
    return this.differenceTo(anchor) === null
  }

  /** Also leaves out the names that have expired at `expiredAt`. */
  differenceTo(anchor: Anchor, expiredAt = 0): Difference | null {
    const { kinds } = anchor
    if (kinds !== null && !this.knowsSameKinds(anchor)) {
      return differenceBy(lowLaneOf(this.sums.builtInForever) - lowLaneOf(kinds[0]), false)
    }
    const first = Math.max(this.minute, minuteAfter(expiredAt))
    const difference = this.#differenceOf([anchor], [], first)
    return anchor.forever === this.#forever ? difference : difference ?? { residue: 1, isInExpiring: false }
  }

  /** The anchors that would have this host's mark if its last write were `last`. */
  anchorsAt(last: Seq): Anchor[] {
    const text = this.mark.textAt(last)
    return this.anchors.filter((anchor) => anchor.mark === text && this.knowsSameKinds(anchor))
  }

  /** Like `differenceTo`, for an anchor that lacks this host's writes between `base` and `own`. */
  differenceWithout(anchor: Anchor, base: Base, own: Anchor): Difference | null {
    return this.#differenceOf([anchor, own], [base], this.minute)
  }

  /** A member that lacks a kind keeps the cells that the others drop as superseded. So their sums differ for good. */
  private knowsSameKinds({ kinds }: Anchor): boolean {
    if (kinds === null) return true
    const theirs = kinds.slice(1)
    const ours = this.#kinds?.slice(1) ?? []
    return !theirs.some((kind) => this.replica.knowsKind(kind)) && ours.every((kind) => theirs.includes(kind))
  }

  /** Compares this host's checksums with the total of `added`, less that of `subtracted`. */
  #differenceOf(added: readonly Sums[], subtracted: readonly Sums[], first: number): Difference | null {
    const totalOf = (read: (sums: Sums) => number): number =>
      added.reduce((sum, one) => sum + read(one), 0) - subtracted.reduce((sum, one) => sum + read(one), 0)
    const ours = lowLaneOf(this.#forever)
    const difference = differenceBy(ours - totalOf(({ forever }) => lowLaneOf(forever)), false)
    const ladders = [...added, ...subtracted].map(({ ladder }) => ladder)
    if (difference !== null || !ladders.every((ladder): ladder is Ladder => ladder !== null)) return difference
    const minute = commonMinuteOf(ladders, first)
    const theirs = totalOf(({ ladder }) => sumAt(ladder ?? [], minute) ?? 0)
    return differenceBy(lowLaneOf(this.sums.from(minute)) - ours - theirs, true)
  }
}

function minuteAfter(at: number): number {
  return Math.max(0, Math.floor(at / minuteMs)) + 1
}

function differenceBy(distance: number, isInExpiring: boolean): Difference | null {
  const residue = distance >>> 0
  return residue === 0 ? null : { residue, isInExpiring }
}
