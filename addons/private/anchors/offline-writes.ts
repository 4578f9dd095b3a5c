/**
 * Lets a member compare although it has written before it connects, as an app does that notes each
 * start. No other anchor has its mark then.
 *
 * Its offline anchor has a *base*: the checksums from before those writes. Checksums are sums, so
 * the member can take the writes out again. The result is exact unless another member has changed
 * the same names meanwhile.
 */
import type { Seq } from '../../../lib/protocol/log/seq-set.js'
import { isHiddenKind } from '../../../lib/protocol/replica/name-visibility.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import type { Parsed } from '../../../lib/protocol/wire/parse.js'
import { anchorsIn, textOf, type Base } from './anchor.js'
import type { AnchorComparison, Difference } from './comparison.js'

/** After so many offline cells, no result counts as exact. */
const cellsMax = 1_000

const emptyBase: Base = { last: 0, forever: /* @__PURE__ */ textOf({ low: 0, high: 0 }), ladder: [[0, 0, 0]] }

/** `differences` has an item for each anchor that could be compared; null for one that matches. */
export type Estimate = {
  readonly differences: readonly (Difference | null)[]
  readonly isExact: boolean
  /** Whether the names that expire were compared too. */
  readonly hasLadder: boolean
}

export class OfflineWrites {
  /** Whether this host has written since it was last in sync, as far as it knows. */
  #isAhead: boolean
  /** The names of those writes; null if they are unknown, or a peer has sent a change of one. */
  #names: Set<string> | null = null

  constructor(private readonly replica: Replica) {
    const { log, own, nameRules } = replica
    this.#isAhead = nameRules.lastWrite > replica.reportableUpto(own)
    const base = anchorsIn(log).get(own)?.base
    if (base != null) this.#names = this.#namesAfter(base.last)
  }

  /** Call for each anchor that is written while no session is in sync. Returns its base, if one is known. */
  begin(found: AnchorComparison): Base | null {
    const base = this.baseOf(found)
    this.#isAhead = true
    this.#names = base === null ? null : this.#namesAfter(base.last)
    return base
  }

  /** Call for each message of a peer. A change that is dropped on arrival counts too. */
  hear(message: Parsed): void {
    const names = this.#names
    if (names !== null && message.type === 'change' && message.names.some((name) => names.has(name))) this.#names = null
  }

  /** Call when a session is in sync. Returns null if nothing was written before it. */
  end(found: AnchorComparison): Estimate | null {
    const { own } = found
    // A room that was unloaded since its writes does not know that it is ahead. Only the anchors show it.
    const anchors = own?.base == null ? [] : found.anchorsAt(own.base.last)
    const isAhead = this.#isAhead || found.hasWritten || (anchors.length > 0 && found.lacksAnchor)
    const isExact = this.#names !== null
    this.#isAhead = false
    this.#names = null
    if (!isAhead) return null
    if (own?.base == null || found.hasWritten) return { differences: [], isExact, hasLadder: false }
    const { base } = own
    const hasLadder = base.ladder !== null && anchors.some(({ ladder }) => ladder !== null)
    return { differences: anchors.map((anchor) => found.differenceWithout(anchor, base, own)), isExact, hasLadder }
  }

  private baseOf(found: AnchorComparison): Base | null {
    const { own, mark } = found
    const last = own?.last ?? 0
    if (mark.textAt(last) === '') return emptyBase
    const anchors = found.anchorsAt(last)
    const before = anchors.find((anchor) => anchor === own) ?? anchors[0]
    if (before === undefined) return null
    return before === own && this.#isAhead ? own.base : { last, forever: before.forever, ladder: before.ladder }
  }

  #namesAfter(last: Seq): Set<string> | null {
    const names = new Set<string>()
    let count = 0
    const isAll = this.replica.own.series.after(last, ({ name }) => {
      if (!isHiddenKind(name.kind)) names.add(name.text)
      count += 1
      return count < cellsMax
    })
    return isAll ? names : null
  }
}
