/**
 * Removes expired names from a host's index without waiting for the sweep, for callers that count
 * names: the program, and the server of clients.
 */
import type { Due } from '../../../base/deadline-heap.js'
import type { Work } from '../../../base/slices.js'
import { Expiry } from '../../../protocol/log/name-expiry.js'
import type { BasicStore } from '../basic-store.js'
import { catalogOf, type QueryCatalog } from './query-catalog.js'
import type { NameChangeFeed } from './name-change-feed.js'
import { removeSteps } from './row-sources.js'

/** A long sweep would make each caller collect the same deadlines. So that pauses, by their number. */
const deadlinesPerMs = 1_000

/** The removal that is running, and when the next one may begin. */
type Removals = { running: Promise<void> | null; nextAt: number }

const byCatalog = /* @__PURE__ */ new WeakMap<QueryCatalog, Removals>()

/** Resolves once the expired names have left the index. A few leave during the call. */
export function removeExpired(store: BasicStore): Promise<void> {
  const { replica, core: { time } } = store
  const catalog = catalogOf(store)
  const removals = byCatalog.get(catalog) ?? { running: null, nextAt: -Infinity }
  byCatalog.set(catalog, removals)
  if (removals.running === null && time.now() >= removals.nextAt && replica.lifetimes.checkExpiry()) {
    const due = replica.lifetimes.deadlines.dueAt(replica.clock())
    removals.nextAt = time.now() + Math.floor(due.length / deadlinesPerMs)
    removals.running = catalog.slicer.run(touch(catalog.feed, due)).finally(() => removals.running = null)
  }
  return removals.running ?? Promise.resolve()
}

function* touch(feed: NameChangeFeed, due: readonly Due[]): Work {
  for (const one of due) {
    if (one instanceof Expiry && one.heapIndex >= 0 && one.ended !== true) feed.touch(one.name)
    yield removeSteps
  }
  feed.flush()
}
