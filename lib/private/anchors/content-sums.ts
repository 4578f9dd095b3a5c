/**
 * Keeps the checksums that anchors carry. They cover the name, author and seq of each cell, and
 * the expiry of each name. Boxes already vouch for the bodies.
 *
 * A cell is counted once, when a checksum is next needed, however often it was written before.
 */
import { sliceSteps, type Work } from '../../base/slices.js'
import { CellChecksums } from '../../protocol/audit/cell-checksums.js'
import type { Change } from '../../protocol/log/change.js'
import type { LogChecksums } from '../../protocol/log/log.js'
import type { Expiry } from '../../protocol/log/name-expiry.js'
import type { Name } from '../../protocol/log/names.js'
import { isHiddenKind } from '../../protocol/replica/listing.js'
import type { Replica } from '../../protocol/replica/replica.js'
import { textOf } from './anchor.js'
import { ladderOf, type Ladder } from './ladder.js'

export const minuteMs = 60_000

/** The cells to count before other work has its turn. */
const portion = sliceSteps / 5

export class ContentSums implements LogChecksums {
  readonly #sums = new CellChecksums(minuteMs, () => 0)
  /** The log position up to which cells are counted. */
  #counted = 0

  constructor(private readonly replica: Replica) {
    replica.log.checksums = this
  }

  /** The checksum of the names that outlive the start of a minute. Finish `count` in the same turn. */
  from(minute: number): string {
    return textOf(this.#sums.sumFrom(minute))
  }

  /** The number of cells that never expire. */
  get cellsForever(): number {
    return this.#sums.sumFrom(Infinity).cells
  }

  ladderFrom(first: number): Ladder {
    const sums = new Map<number, number>()
    for (const [minute, { low }] of this.#sums.spans) if (minute >= first) sums.set(minute, low)
    return ladderOf(first, sums)
  }

  /** Counts all that has changed. */
  *count(): Work {
    const { log, dropQueue } = this.replica
    for (;;) {
      yield* dropQueue.work()
      if (this.#sums.settle(this.#counted, 0, portion) > 0) {
        if (this.#counted === log.end) break
        if (this.#countSome() < portion) continue
      }
      yield portion
    }
    // This removes the sums of minutes without cells.
    this.#sums.mark(0, 1)
  }

  of(kind: string): CellChecksums | undefined {
    return isHiddenKind(kind) ? undefined : this.#sums
  }

  take(change: Change): void {
    if (change.arrival <= this.#counted) this.of(change.name.kind)?.take(change, false)
  }

  empty(name: Name): void {
    this.of(name.kind)?.empty(name)
  }

  extend(expiry: Expiry): void {
    this.of(expiry.name.kind)?.extend(expiry)
  }

  /** Counts up to one portion of new cells, and returns their number. */
  #countSome(): number {
    const { log } = this.replica
    let count = 0
    const isAll = log.arrivals.after(this.#counted, (change) => {
      this.of(change.name.kind)?.put(change)
      this.#counted = change.arrival
      return ++count < portion
    })
    if (isAll) this.#counted = log.end
    return count
  }
}
