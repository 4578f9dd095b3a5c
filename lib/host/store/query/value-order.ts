/**
 * Keeps all counters with a prefix sorted by value, so that the ranking of a later page begins at
 * its cursor, and needs no scan of all names.
 */
import { compareIn, type Position, type Selection } from '../../../base/query.js'
import type { Work } from '../../../base/slices.js'
import type { CounterKind } from '../../../protocol/kinds/counter.js'
import { copyOf, scanNames, scanSteps } from '../../../protocol/log/name-scan.js'
import { compareText, type NameTexts } from '../../../protocol/log/name-texts.js'
import type { Name, NameBlock } from '../../../protocol/log/names.js'
import { blockBits, blockRows, offsetOf } from '../../../protocol/log/row-allocator.js'
import type { Replica } from '../../../protocol/replica/replica.js'
import { totalOf } from '../handles/counter.js'
import type { NameChangeFeed, NameReader } from './name-change-feed.js'
import { SortedRows, type RowKeys } from './sorted-rows.js'

/** The cost of sorting a counter in, in the steps of base/slices.ts. */
const addSteps = 3

export class ValueOrder implements NameReader, RowKeys<Position> {
  readonly first: Position
  /** Null after `end`. */
  #rows: SortedRows<Position> | null
  /** The value by which each row is sorted, by block; NaN if the row is absent. */
  readonly #values: (Float64Array | undefined)[] = []
  /** The names that no reader has sorted in yet. */
  readonly #unsorted: Iterator<Name[], void>

  /** Only the prefix and the direction of `selection` count. */
  constructor(private readonly replica: Replica, private readonly feed: NameChangeFeed, private readonly selection: Selection) {
    this.first = { kind: '', name: '', value: selection.descending ? Infinity : -Infinity }
    this.#rows = new SortedRows(this)
    this.#unsorted = scanNames(replica.log.names, selection.prefix)
    feed.add(this)
  }

  /** Sorts the remaining names in. Several readers may run this at once, and may abandon it. */
  *complete(): Work {
    while (this.#rows !== null) {
      this.feed.flush()
      const { done, value: batch } = this.#unsorted.next()
      if (done === true) return
      for (const name of batch) this.nameChanged(name)
      yield scanSteps + addSteps * batch.length
    }
  }

  /**
   * Like `scanNames`, but may leave out the counters that sort before `from`, or not before the
   * current result of `endOf`. Run `complete` first, and flush the feed after each pause.
   */
  *scan(from: Position | null, endOf: () => Position | null): Generator<Name[], void, undefined> {
    const { names } = this.replica.log
    for (const run of this.#rows?.runs(from ?? this.first, null, false) ?? []) {
      const [row, end] = [run[0], endOf()]
      if (row !== undefined && end !== null && this.compare(row, end) >= 0) return
      yield run.map((one) => names.at(one))
      if (this.#rows === null) break
    }
    if (this.#rows === null) yield* scanNames(names, this.selection.prefix)
  }

  /** Stops following changes, and frees the memory, because a ranking may still hold this object. */
  end(): void {
    this.#rows = null
    this.#values.length = 0
    this.feed.remove(this)
  }

  nameChanged(name: Name): void {
    if (name.kind !== 'counter' || !name.text.startsWith(this.selection.prefix)) return
    const { replica } = this
    const { row } = name
    const values = this.#values[row >> blockBits] ??= new Float64Array(blockRows).fill(NaN)
    const value = name.isHeld ? totalOf(replica.kind('counter') as CounterKind<number>, replica.nameRules.shown(name)) : NaN
    if (value === this.#valueOf(row)) return
    if (!Number.isNaN(this.#valueOf(row))) this.#rows?.delete(this.keyOf(row))
    values[offsetOf(row)] = value
    if (name.isHeld) this.#rows?.add(row, this.keyOf(row))
  }

  keyOf(row: number): Position {
    return { kind: 'counter', name: copyOf(this.#textsOf(row).at(offsetOf(row))), value: this.#valueOf(row) }
  }

  markOf(): number {
    return 1
  }

  order(a: Position, b: Position): number {
    return compareIn(this.selection, a, b)
  }

  compare(row: number, { name, value }: Position): number {
    const sign = this.selection.descending ? -1 : 1
    return sign * (this.#valueOf(row) - value) || compareText(this.#textsOf(row), offsetOf(row), name)
  }

  #valueOf(row: number): number {
    return this.#values[row >> blockBits]?.[offsetOf(row)] ?? NaN
  }

  #textsOf(row: number): NameTexts {
    return (this.replica.log.names.blocks[row >> blockBits] as NameBlock).texts
  }
}
