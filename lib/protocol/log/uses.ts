/**
 * Tracks the uses of an expiring counter or set. A *use* is a time in which the name has lived without a break.
 *
 * Each cell tells a *span* in which its writer knew the name to be alive: from the start of that use to the cell's
 * `expire`. Spans that overlap are one use. Only the cells of a live use count, so an expiry needs no reset.
 *
 * A cell without a start begins at 0. If it has no expiry either, it belongs to the first use.
 *
 * Most names have one use, from `Expiry.lastStart` to their expiry. Only the others have a list.
 */
import { countBefore } from '../../base/binary-search.js'
import type { Change } from './change.js'
import { momentOf, type Expire } from './expire-time.js'
import type { Expiry } from './name-expiry.js'
import type { Name } from './names.js'
import { startIn } from './tags.js'

/** `heardAt` is when a peer last sent one of its cells, or first got its unsent ones; 0 if none has since the start. */
export type Use = { from: number; to: number; heardAt: number }

export class Uses {
  /** Oldest first. None overlap. The last one ends before the name does while the cell that has extended it is missing. */
  readonly list: Use[] = []
  /** The `endedAt` of which listeners know; -1 after uses were joined. */
  reportedAt = 0

  constructor(readonly clock: () => number) {}

  /** Adds a span. Returns whether it has joined a use that had ended to a later one. */
  add(from: number, to: number, heardAt: number): boolean {
    const { list } = this
    const first = countBefore(list, (one) => one.to <= from)
    const joined = list.slice(first, countBefore(list, (one) => one.from < to))
    const use = { from, to, heardAt }
    for (const one of joined) {
      use.from = Math.min(use.from, one.from)
      use.to = Math.max(use.to, one.to)
      use.heardAt = Math.max(use.heardAt, one.heardAt)
    }
    list.splice(first, joined.length, use)
    return joined.length > 1 && (joined[0] as Use).to <= this.clock()
  }

  /**
   * The index of the first use that shows. That of an expired name is its last use. It is the list's length
   * if the name's expiry `end` is known from a use whose cells have not arrived yet.
   */
  shownFrom(end: number): number {
    const { list } = this
    // Cells without a start need not have the expiry that they are kept for.
    if (list.length === 1 && list[0]?.from === 0) return 0
    const now = Math.min(this.clock(), end - 1)
    return countBefore(list, ({ to }) => to <= now)
  }
}

/** A view of a signed store's name has the id 0. It has no uses, and would visit all its cells for its expiry. */
function expiryOf(name: Name): Expiry | null {
  return name.id === 0 ? null : name.expiry
}

/** The start of the oldest use that this host has not dropped. */
export function oldestStartOf(name: Name): number {
  const expiry = expiryOf(name)
  return expiry?.uses?.list[0]?.from ?? expiry?.lastStart ?? 0
}

/** The start of the use that a name shows; 0 for a name without uses, and undefined if it shows none. */
export function startOf(name: Name): number | undefined {
  const expiry = expiryOf(name)
  if (expiry?.uses == null) return expiry?.lastStart ?? 0
  const { uses } = expiry
  const { list } = uses
  return list.length === 0 ? 0 : list[uses.shownFrom(momentOf(expiry.expire))]?.from
}

/**
 * The expiry that a cell with that start repeats: the name's, unless a later use has begun, as at a peer whose clock is
 * ahead. The name's expiry would then join both uses.
 */
export function endOfUse({ expiry }: Name, start = 0): Expire {
  if (expiry?.uses == null) return expiry?.expire ?? null
  const { list } = expiry.uses
  const at = countBefore(list, ({ to }) => to <= start)
  return at < list.length - 1 ? (list[at] as Use).to : expiry.expire
}

/** The end of the last use that a name no longer shows; 0 if it shows all its cells. */
export function endedAt(name: Name): number {
  const expiry = expiryOf(name)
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

/** The number of a name's cells that no longer count. */
export function countEndedCells(name: Name): number {
  const at = endedAt(name)
  return at === 0 ? 0 : countCells(name, 'ended', at, (cell) => !outlasts(cell, at))
}

/** Whether a name has a cell with neither a start nor an expiry. Such a cell belongs to the first use. */
export function hasLastingCell(name: Name): boolean {
  return countCells(name, 'lasting', 0, ({ expire, part }) => expire === null && startIn(part) === 0) > 0
}

/** Counts the cells that pass a test. The count of a crowded name is kept under `key`, for as long as `version` is the same. */
function countCells(name: Name, key: string, version: number, test: (cell: Change) => boolean): number {
  return name.fold<{ version: number; count: number }>({
    key,
    of: (cells) => ({ version, count: cells.filter(test).length }),
    join: (all) => ({ version, count: all.reduce((sum, { count }) => sum + count, 0) }),
    holds: (kept) => kept.version === version
  }).count
}

/** The cells of the uses of a name that had ended at that time. */
export function cellsEndedBy(name: Name, at: number): Change[] {
  const { expiry } = name
  if (expiry === null) return []
  const to = (expiry.uses?.list ?? [{ to: momentOf(expiry.expire) }]).findLast((use) => use.to <= at)?.to
  return to === undefined ? [] : name.someCells(Infinity, (cell) => !outlasts(cell, to))
}
