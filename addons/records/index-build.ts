/**
 * Reads the rows of a list through one schema, and enters each into the indexes of several fields at once.
 */
import { portionSteps, type Work } from '../../lib/base/slices.js'
import { afterTurn } from '../../lib/base/turns.js'
import type { FieldIndex } from './field-index.js'
import type { List, Watcher } from './list.js'
import type { RowReader } from './row-reader.js'
import { noKey } from './row-selection.js'
import { SlicedJob } from './sliced-job.js'

/** The cost of validating a row, in the steps of base/slices.ts. Each key and each 64 characters add one. */
const rowSteps = 25

/** A list up to this size is indexed in a few slices. So it is not searched, and no field is guessed. */
export const shortRowsMax = 2_000

/** Follows all sort keys. */
export const afterAll = '~'

/** `fields` is undefined for an invalid row. `steps` is the cost of reading it. */
export type IndexedRow = { readonly key: string; readonly fields: object | undefined; readonly steps: number }

/**
 * Invariants:
 *
 * 1. The build goes from the last row back, and has given each of its indexes every row from `from` on.
 *    So an index joins only before the build has begun.
 * 2. A changed row is noted if an index may have it: from `from` on, or anywhere after a search.
 *    `refresh` gives it to the indexes again. The build finds all other changes when it reads their rows.
 */
export class IndexBuild implements Watcher {
  from = afterAll
  indexes: readonly FieldIndex[] = []
  isBegun = false
  readonly #noted = new Set<string>()
  readonly #job: SlicedJob
  /** Whether the build lets the first searches go ahead. Whatever else needs the build ends this. */
  #isHeld = false

  /** `beforeBegin` is the last chance to add indexes. */
  constructor(readonly list: List, readonly reader: RowReader<unknown>, private readonly beforeBegin: () => void) {
    this.#job = new SlicedJob(list.port.time, () => this.#wakeIndexes())
    list.watch(this)
  }

  get isComplete(): boolean {
    return this.isBegun && this.#job.isDone
  }

  add(index: FieldIndex): void {
    this.indexes = [...this.indexes, index]
  }

  remove(index: FieldIndex): void {
    this.indexes = this.indexes.filter((other) => other !== index)
  }

  /** Puts off the build until the next turn, and then for as long as a search runs. */
  hold(): void {
    this.#isHeld = true
    afterTurn(this.list.port.time, () => {
      if (this.#isHeld && this.indexes.some((index) => index.isSearching)) return this.hold()
      this.release()
    })
  }

  /** Ends a hold. The build begins as soon as the list is scanned. */
  release(): void {
    this.#isHeld = false
    if (this.list.catchUp()) this.refresh()
  }

  /** Works without a pause, until the build is complete or `isEnough` says so. */
  finish(isEnough?: () => boolean): void {
    this.release()
    this.#job.finish(isEnough)
  }

  note(key: string): void {
    this.#isHeld = false
    if (key >= this.from || this.indexes.some((index) => index.hasSearched)) this.#noted.add(key)
  }

  /** Takes the noted changes, and begins the build unless it is held. The list must be scanned. */
  refresh(): void {
    for (const key of this.#noted) {
      this.#noted.delete(key)
      const row = this.read(key)
      for (const index of this.indexes) index.review(key, row)
    }
    if (this.isBegun || this.#isHeld) return
    this.beforeBegin()
    this.isBegun = true
    this.#job.add(this.#enterAll())
  }

  /** After a second scan, only the rows that were noted have changed. */
  wake(): void {
    if (!this.isComplete) this.#wakeIndexes()
  }

  #wakeIndexes(): void {
    for (const index of this.indexes) index.wake()
  }

  /** Returns undefined if the row at a sort key is gone. */
  read(key: string): IndexedRow | undefined {
    return this.list.keys.has(key) ? this.#readPresent(key) : undefined
  }

  #readPresent(key: string): IndexedRow {
    const { list, reader } = this
    const { merged: own, chars } = list.peekAt(key)
    const merged = reader.editors?.merge(list.naming.nameAt(list.prefix, key), own).merged ?? own
    return { key, fields: reader.fieldsOf(merged), steps: rowSteps + (chars >> 6) }
  }

  *#enterAll(): Work {
    while (this.from !== noKey) yield this.#enterSome()
  }

  /** Returns the cost. */
  #enterSome(): number {
    const { keys } = this.list
    let steps = 0
    while (steps < portionSteps) {
      this.from = keys.before(this.from) ?? noKey
      if (this.from === noKey) break
      const row = this.#readPresent(this.from)
      steps += row.steps
      for (const index of this.indexes) steps += index.push(row)
    }
    return steps
  }
}
