/**
 * Reads the rows of one query: from the index for the order by name, from a ranking for the order
 * by value.
 */
import { byName, type QueryRow, type Selection } from '../../../base/query.js'
import type { BasicStore } from '../basic-store.js'
import type { Named } from '../names.js'
import type { Catalog } from './catalog.js'
import type { KeyedFilter, Rankings } from './rankings.js'

export interface RowSource {
  /**
   * Returns the rows of the page, and the following row if there is one. Returns null while a scan
   * is under way, which this call begins if needed.
   */
  read(): readonly QueryRow[] | null
  /**
   * Calls `wake` when the result of the last `read` may be outdated, and returns a function that
   * stops this. `wake` must only schedule work.
   *
   * @throws GossipError `ERR_FULL`
   */
  watch(wake: () => void): () => void
}

export function rankedSource(rankings: Rankings, selection: Selection, filter?: KeyedFilter): RowSource {
  return {
    read() {
      const rows = rankings.find(selection, filter)?.rows?.slice(0, selection.limit + 1)
      return rows?.map(({ kind, name, value }) => ({ kind, name, value })) ?? null
    },
    watch(wake) {
      const ranking = rankings.find(selection, filter)
      if (ranking === null) throw rankings.full()
      ranking.listeners.add(wake)
      return () => ranking.listeners.delete(wake)
    }
  }
}

export class IndexSource implements RowSource {
  /** The row that followed the last page. Changes beyond it do not matter. */
  #end: Named | null = null
  /** The rows of the last read, and the version of the feed at that time. */
  #last: { version: number; rows: QueryRow[] } | null = null
  readonly #wakes = new Set<() => void>()

  constructor(private readonly store: BasicStore, private readonly catalog: Catalog, private readonly selection: Selection) {}

  read(): readonly QueryRow[] | null {
    const { catalog: { index, feed }, selection } = this
    if (!index.has(selection.prefix)) {
      index.waiting.add(this.#wake)
      if (!index.cover(selection.prefix)) return null
    }
    if (this.#last?.version === feed.version) return this.#last.rows
    const rows = this.#walk()
    this.#end = rows[selection.limit] ?? null
    // The values of other kinds, such as windows, also change with time.
    if (rows.every(({ kind }) => kind === 'counter' || kind === 'register' || kind === 'set')) {
      this.#last = { version: feed.version, rows }
    }
    return rows
  }

  watch(wake: () => void): () => void {
    const { catalog: { byPrefix }, selection: { prefix } } = this
    this.#wakes.add(wake)
    byPrefix.join(prefix, this.#take)
    return () => {
      this.#wakes.delete(wake)
      if (this.#wakes.size === 0) byPrefix.leave(prefix, this.#take)
    }
  }

  #walk(): QueryRow[] {
    const { catalog: { index }, selection } = this
    const rows: QueryRow[] = []
    for (const run of index.runs(selection)) {
      for (const row of index.withValue(run, selection.kind)) {
        if (!index.isListed(row)) continue
        const key = index.keyOf(row)
        const value = this.store.plainOf(key)
        if (value !== undefined && rows.push({ ...key, value }) > selection.limit) return rows
      }
    }
    return rows
  }

  readonly #take = (name: Named): void => {
    const { kind, descending } = this.selection
    const isBeyond = this.#end !== null && (descending ? -1 : 1) * byName(name, this.#end) > 0
    if (!isBeyond && (kind === null || kind === name.kind)) this.#wake()
  }

  readonly #wake = (): void => {
    for (const wake of this.#wakes) wake()
  }
}
