/**
 * Owns what the queries of one host share: the index of names, the rankings, and their slice of
 * each turn. A host that is never queried has no catalog.
 */
import type { Slicer, Work } from '../../../base/slices.js'
import { slicerIn } from '../../../base/turns.js'
import { Subscribers } from '../../../base/subscribers.js'
import { blockRows } from '../../../protocol/log/row-allocator.js'
import type { Core } from '../../core/core.js'
import type { BasicStore } from '../basic-store.js'
import { scanListed, type Named } from '../names.js'
import { NameChangeFeed } from './name-change-feed.js'
import { NameIndex } from './name-index.js'
import { RankingCache } from './ranking-cache.js'
import type { IndexSource } from './row-sources.js'

/** Up to this many names, a scan is as good as an index. */
const scannedMax = 2 * blockRows

const catalogs = /* @__PURE__ */ new WeakMap<Core, QueryCatalog>()

/** Returns the catalog of a store. Stores on one core share it. */
export function catalogOf(store: BasicStore): QueryCatalog {
  const catalog = catalogs.get(store.core) ?? new QueryCatalog(store)
  catalogs.set(store.core, catalog)
  return catalog
}

export class QueryCatalog {
  readonly feed: NameChangeFeed
  readonly slicer: Slicer
  readonly index: NameIndex
  /** The rankings of the host's own code. */
  readonly rankings: RankingCache
  /** Those of clients and HTTP. They are kept apart, so that strangers cannot use up the others. */
  readonly clientRankings: RankingCache
  /** The subscribed queries by name. Each is called with a touched name under its prefix. */
  readonly byPrefix = new Subscribers<(name: Named) => void>()
  /** The sources of those queries, by their selections. */
  readonly watched = new Map<string, IndexSource>()

  constructor(store: BasicStore) {
    const { core } = store
    this.feed = new NameChangeFeed(store.replica, core.time)
    this.slicer = slicerIn(core.time)
    this.index = new NameIndex(store, this.feed, this.slicer)
    this.rankings = new RankingCache(core, this.feed, this.slicer)
    this.clientRankings = new RankingCache(core, this.feed, this.slicer)
    this.index.listeners.add(({ kind, text }) => {
      if (this.byPrefix.isEmpty) return
      const name = store.titleOf(kind, text)
      for (const prefix of this.byPrefix.prefixesOf(name)) for (const take of this.byPrefix.of(prefix) ?? []) take({ kind, name })
    })
  }
}

/**
 * Like `scanListed`, but reads the index if it has the prefix. Otherwise the prefix is indexed for
 * the next read, unless it has so many of all names that the scan was the lesser cost.
 */
export function* collectListed(store: BasicStore, prefix: string): Work<Named[][]> {
  const index = catalogs.get(store.core)?.index
  if (index?.has(prefix) === true && !index.isAhead) {
    const names: Named[] = []
    for (const run of index.runs({ prefix })) {
      for (const row of run) if (index.isListed(row)) names.push(index.keyOf(row))
      yield 1 + run.length
    }
    return [names]
  }
  const lists = yield* scanListed(store, prefix)
  const scanned = store.replica.log.names.blocks.length * blockRows
  const found = lists.reduce((sum, { length }) => sum + length, 0)
  if (prefix !== '' && scanned > scannedMax && found < scanned / 8) catalogOf(store).index.cover(prefix)
  return lists
}
