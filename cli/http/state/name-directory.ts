/**
 * Searches and counts the names of a host, for `/names`, the page and the metrics. It makes the
 * store's index cover all names, because their number is part of each answer.
 */
import { cursorOf } from '../../../lib/base/query.js'
import type { Named } from '../../../lib/host/store/names.js'
import { catalogOf } from '../../../lib/host/store/query/query-catalog.js'
import { removeExpired } from '../../../lib/host/store/query/expired-names.js'
import { boundsOf, type NameIndex, type Range } from '../../../lib/host/store/query/name-index.js'
import type { SortedRows } from '../../../lib/host/store/query/sorted-rows.js'
import type { Store } from '../../../lib/host/store/store.js'
import { spanOf } from '../../../addons/kinds/window/window-kind.js'
import { isServerName, serverPrefix } from '../../../lib/protocol/log/server-names.js'
import { searchesMax } from '../../common/limits.js'
import { NameSubset } from './name-subset.js'

/** A filter: a substring in any letter case, and a kind or null for all kinds. */
export type Search = {
  text: string
  kind: string | null
  /** Whether to find names that begin with `_server/`, too. */
  isServer: boolean
}

/** `offset` counts only if the range has no `after`. */
export type Part = Range & { offset: number; limit: number }

/** A name, with the spans in which it has counted if it is a window, shortest first. */
export type Found = Named & { spansOf: () => number[] }

/** `found` is the number of all matches, and `offset` of those before the first name. */
export type Listed = { found: number; offset: number; names: Found[]; next: string | null }

export class NameDirectory {
  /** Resolves once all names are indexed. */
  readonly #whole: Promise<void>
  readonly #index: NameIndex
  /** The least recently used comes first. */
  readonly #searches = new Map<string, { subset: NameSubset; readers: number }>()

  constructor(private readonly store: Store) {
    this.#index = catalogOf(store).index
    this.#whole = coverAll(this.#index)
  }

  /** Resolves once all names are indexed, and the expired ones have left. */
  async current(): Promise<void> {
    await this.#whole
    await removeExpired(this.store)
  }

  get size(): number {
    void removeExpired(this.store)
    return this.#index.all.size
  }

  /** Rises whenever a name is added or removed. */
  get version(): number {
    return this.#index.version
  }

  /** How many names of each kind there are. */
  sizes(): [kind: string, size: number][] {
    return [...this.#index.sizes]
  }

  /** Returns a part of the matching names. Use them in this turn. */
  async list(search: Search, part: Part): Promise<Listed> {
    await this.current()
    const { text, kind, isServer } = search
    if (text === '' && kind === null && (isServer || !this.#hasServerName())) return this.#cut(this.#index.all, part)
    const key = JSON.stringify([text, kind, isServer])
    const kept = this.#searches.get(key) ?? { subset: new NameSubset(catalogOf(this.store), matcherOf(search)), readers: 0 }
    this.#searches.delete(key)
    this.#searches.set(key, kept)
    kept.readers += 1
    await kept.subset.whole
    const listed = this.#cut(kept.subset.rows, part)
    kept.readers -= 1
    this.#forgetOldSearches()
    return listed
  }

  #cut(sorted: SortedRows, { offset: skipped, limit, ...range }: Part): Listed {
    const index = this.#index
    catalogOf(this.store).feed.flush()
    const placesOf = (one: Range): number[] => boundsOf(one).map((key) => (key === null ? sorted.size : sorted.countBefore(key)))
    const [from = 0, to = 0] = placesOf({ prefix: range.prefix })
    const [restFrom = 0, restTo = 0] = placesOf(range)
    const found = to - from
    const offset = range.after == null ? skipped : found - Math.max(0, restTo - restFrom)
    const count = Math.max(0, Math.min(limit, found - offset))
    const rows = range.descending === true
      ? sorted.slice(to - offset - count, count).reverse()
      : sorted.slice(from + offset, count)
    const names = rows.map((row) => ({ ...index.keyOf(row), spansOf: () => this.#spansOf(row) }))
    const last = offset + count < found ? names.at(-1) : undefined
    return { found, offset, names, next: last === undefined ? null : cursorOf({ ...last, value: null }, false) }
  }

  #spansOf(row: number): number[] {
    const spans = this.#index.periodsOf(row).flatMap((name) => name.cells().map(({ part }) => spanOf(name.text, part)))
    return [...new Set(spans)].sort((a, b) => a - b)
  }

  #hasServerName(): boolean {
    for (const run of this.#index.runs({ prefix: serverPrefix })) if (run.length > 0) return true
    return false
  }

  #forgetOldSearches(): void {
    for (const [key, { subset, readers }] of this.#searches) {
      if (this.#searches.size <= searchesMax) return
      if (readers > 0) continue
      subset.end()
      this.#searches.delete(key)
    }
  }
}

/** Resolves once the index has all names. */
async function coverAll(index: NameIndex): Promise<void> {
  while (!index.cover('')) await new Promise<void>((resolve) => index.waiting.add(resolve))
}

export function matcherOf({ text, kind, isServer }: Search): (one: Named) => boolean {
  const folded = text.toLowerCase()
  return (one) =>
    (kind === null || one.kind === kind) && (isServer || !isServerName(one.name)) && one.name.toLowerCase().includes(folded)
}
