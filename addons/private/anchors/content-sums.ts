/**
 * Keeps the checksums that anchors carry. They cover the name, author and seq of each cell, and
 * the expiry of each name. Boxes already vouch for the bodies.
 *
 * A cell is counted once, when a checksum is next needed, however often it was written before.
 */
import { sliceSteps, type Work } from '../../../lib/base/slices.js'
import { CellChecksums } from '../../../lib/protocol/audit/cell-checksums.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import { addPart, emptyPart, type Part } from '../../../lib/protocol/log/hash-lanes.js'
import type { LogChecksums } from '../../../lib/protocol/log/log.js'
import { unmarked } from '../../../lib/protocol/log/marker-names.js'
import type { Expiry } from '../../../lib/protocol/log/name-expiry.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import { isHiddenKind } from '../../../lib/protocol/replica/name-visibility.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { textOf, type Holdings } from './anchor.js'
import { ladderOf, type Ladder } from './expiry-ladder.js'

export const minuteMs = 60_000

/** The cells to count before other work has its turn. */
const portion = sliceSteps / 5

/** The kinds that need no option. */
const builtInKinds: readonly string[] = ['counter', 'register', 'set']

/** So many kinds get sums of their own. Further ones count with the built-in kinds. */
const addedKindsMax = 32

export class ContentSums implements LogChecksums {
  readonly #builtIn = this.newSums()
  readonly #added = new Map<string, CellChecksums>()
  /** The log position up to which cells are counted. */
  #counted = 0

  constructor(private readonly replica: Replica) {
    replica.log.checksums = this
  }

  /** The checksum of the names that outlive the start of a minute. Finish `count` in the same turn. */
  from(minute: number): string {
    return textOf(this.#sumFrom(minute))
  }

  /** The number of cells that never expire. */
  get cellsForever(): number {
    return this.#sumFrom(Infinity).cells
  }

  get builtInForever(): string {
    return textOf(this.#builtIn.sumFrom(Infinity))
  }

  /** The item `kinds` of an anchor, for the names that outlive the start of a minute. */
  kindsFrom(minute: number): Holdings['kinds'] {
    const held = [...this.#added].filter(([, sums]) => sums.sumFrom(minute).cells > 0).map(([kind]) => kind)
    return held.length === 0 ? null : [this.builtInForever, ...held.filter((kind) => !this.replica.knowsKind(kind))]
  }

  ladderFrom(first: number): Ladder {
    const sums = new Map<number, number>()
    for (const { spans } of this.#all) {
      for (const [minute, { low }] of spans) if (minute >= first) sums.set(minute, (sums.get(minute) ?? 0) + low)
    }
    return ladderOf(first, sums)
  }

  /** Counts all that has changed. */
  *count(): Work {
    const { log } = this.replica
    for (;;) {
      let left = portion
      for (const sums of this.#all) left = sums.settle(this.#counted, 0, left)
      if (left > 0) {
        if (this.#counted === log.end) break
        if (this.#countSome() < portion) continue
      }
      yield portion
    }
    // This removes the sums of minutes without cells.
    for (const sums of this.#all) sums.mark(0, 1)
  }

  /** Creates the sums of a kind at its first use. */
  of(kind: string): CellChecksums | undefined {
    if (isHiddenKind(kind)) return undefined
    const base = unmarked(kind)
    if (builtInKinds.includes(base)) return this.#builtIn
    if (!this.#added.has(base) && this.#added.size < addedKindsMax) this.#added.set(base, this.newSums())
    return this.#added.get(base) ?? this.#builtIn
  }

  subtract(change: Change): void {
    if (change.arrival <= this.#counted) this.of(change.name.kind)?.subtract(change, false)
  }

  empty(name: Name): void {
    this.of(name.kind)?.empty(name)
  }

  extend(expiry: Expiry): void {
    this.of(expiry.name.kind)?.extend(expiry)
  }

  get #all(): CellChecksums[] {
    return [this.#builtIn, ...this.#added.values()]
  }

  #sumFrom(minute: number): Part {
    const total = emptyPart()
    for (const sums of this.#all) addPart(total, sums.sumFrom(minute))
    return total
  }

  /** Counts up to one portion of new cells, and returns their number. */
  #countSome(): number {
    const { log } = this.replica
    let count = 0
    const isAll = log.arrivals.after(this.#counted, (change) => {
      this.of(change.name.kind)?.put(change)
      this.#counted = change.arrival
      count += 1
      return count < portion
    })
    if (isAll) this.#counted = log.end
    return count
  }

  private newSums(): CellChecksums {
    return new CellChecksums(minuteMs, () => 0, (change, start) => this.replica.lifetimes.isOfEarlierUse(change, start))
  }
}
