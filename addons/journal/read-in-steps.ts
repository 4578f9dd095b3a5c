/**
 * Reads the entries of a journal as work that can be paused (base/slices.ts).
 */
import { portionSteps, type Work } from '../../lib/base/slices.js'
import type { Each, Entry, Journal } from '../../lib/protocol/persistence/journal.js'

/** Reads any journal. One that cannot pause gives all its entries in one turn; storing them takes far longer. */
export function* readInSteps(journal: Journal, each: Each): Work {
  if (journal.loadInSteps !== undefined) return yield* journal.loadInSteps(each)
  const entries: Entry[] = []
  journal.load((key, value) => void entries.push([key, value]))
  yield entries.length
  yield* entriesInSteps(entries, each)
}

/** The steps to read and restore an entry of this length. */
export function stepsOfEntry(length: number): number {
  return 5 + (length >> 8)
}

/** Calls `each` for entries that are in memory. It omits the first `skip` characters of each key. */
export function* entriesInSteps(entries: readonly Entry[], each: Each, skip = 0): Work {
  let steps = 0
  for (const [key, value] of entries) {
    each(key.slice(skip), value)
    steps += stepsOfEntry(value?.length ?? 0)
    if (steps < portionSteps) continue
    yield steps
    steps = 0
  }
  yield steps
}
