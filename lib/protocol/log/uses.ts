/**
 * Tracks the uses of an expiring counter or set. A *use* is a time in which the name has lived without a break.
 *
 * Each cell tells a *span* in which its writer knew the name to be alive: from the start of that use to the cell's
 * `expire`. Spans that overlap are one use. Only the cells of a live use count, so an expiry needs no reset.
 *
 * A cell without a start begins at 0. If it has no expiry either, it belongs to the first use.
 */
import { countBefore } from '../../base/binary-search.js'
import type { Change } from './change.js'
import { momentOf } from './expire-time.js'
import type { Name } from './names.js'

/** `heardAt` is when the last of its cells was stored. */
export type Use = { from: number; to: number; heardAt: number }

export class Uses {
  /** Oldest first. None overlap. */
  list: Use[] = []
  /** The part at which this host has last counted. */
  ownPart = ''
  /** The `endedAt` of which listeners know. */
  reportedAt = 0

  constructor(private readonly clock: () => number) {}

  add(from: number, to: number): void {
    const { list } = this
    const first = countBefore(list, (one) => one.to <= from)
    const count = countBefore(list, (one) => one.from < to) - first
    const use = count === 0 ? { from, to, heardAt: 0 } : list[first] as Use
    use.from = Math.min(from, use.from)
    use.to = Math.max(to, list[first + count - 1]?.to ?? to)
    use.heardAt = this.clock()
    if (count !== 1) this.list = list.toSpliced(first, count, use)
  }

  /**
   * The index of the first use that shows. That of an expired name is its last use. It is the list's length
   * if the name's expiry `end` is known from a use whose cells have not arrived yet.
   */
  shownFrom(end: number): number {
    const { list } = this
    const last = list.at(-1) as Use
    if (list.length === 1 && (last.from === 0 || last.to >= end)) return 0
    const now = Math.min(this.clock(), end - 1)
    return countBefore(list, ({ to }) => to <= now)
  }
}

/** The start of the use that a name shows; 0 for a name without uses, and undefined if it shows none. */
export function startOf({ expiry }: Name): number | undefined {
  return expiry?.uses == null ? 0 : expiry.uses.list[expiry.uses.shownFrom(momentOf(expiry.expire))]?.from
}

/** The end of the last use that a name no longer shows; 0 if it shows all its cells. */
export function endedAt({ expiry }: Name): number {
  return expiry?.uses?.list[expiry.uses.shownFrom(momentOf(expiry.expire)) - 1]?.to ?? 0
}

/** Whether a cell belongs to a use that ends after that time. */
export function outlasts({ expire }: Pick<Change, 'expire'>, at: number): boolean {
  return at === 0 || (expire !== null && momentOf(expire) > at)
}

/** The cells of a name that count. */
export function shownCells(name: Name): Change[] {
  const at = endedAt(name)
  return name.cells().filter((cell) => outlasts(cell, at))
}
