/**
 * Keeps the indexed names that pass a test, such as the matches of a search.
 */
import type { Work } from '../../../lib/base/slices.js'
import type { Named } from '../../../lib/host/store/names.js'
import type { QueryCatalog } from '../../../lib/host/store/query/query-catalog.js'
import type { NameIndex, RowFollower } from '../../../lib/host/store/query/name-index.js'
import { SortedRows } from '../../../lib/host/store/query/sorted-rows.js'

export class NameSubset implements RowFollower {
  readonly rows: SortedRows
  /** Resolves once `rows` is complete. */
  readonly whole: Promise<void>
  readonly #index: NameIndex

  /** Collects the names in slices, and keeps them current until `end`. */
  constructor({ index, slicer }: QueryCatalog, private readonly fits: (key: Named) => boolean) {
    this.#index = index
    this.rows = new SortedRows(index)
    index.followers.add(this)
    this.whole = slicer.run(this.#fill())
  }

  add(row: number, key: Named): void {
    if (this.fits(key)) this.rows.add(row, key)
  }

  delete(key: Named): void {
    if (this.fits(key)) this.rows.delete(key)
  }

  end(): void {
    this.#index.followers.delete(this)
  }

  *#fill(): Work {
    for (const run of this.#index.runs({ prefix: '' })) {
      const { size } = this.rows
      for (const row of run) this.add(row, this.#index.keyOf(row))
      yield 1 + (run.length >> 1) + 2 * (this.rows.size - size)
    }
  }
}
