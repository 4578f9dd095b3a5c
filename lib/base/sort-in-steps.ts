/**
 * Sorts a long list as work that can be paused (slices.ts). It is a merge sort.
 */
import type { Work } from './slices.js'

/** The items to sort or merge before other work has its turn. */
const portion = 500

/** Returns the items in a new, sorted array. */
export function* sortInSteps<Item>(items: readonly Item[], compare: (a: Item, b: Item) => number): Work<Item[]> {
  if (items.length <= portion) {
    yield 2 * items.length
    return [...items].sort(compare)
  }
  const left = yield* sortInSteps(items.slice(0, items.length >> 1), compare)
  const right = yield* sortInSteps(items.slice(items.length >> 1), compare)
  const merged: Item[] = []
  for (let l = 0, r = 0; merged.length < items.length;) {
    const isLeft = r === right.length || (l < left.length && compare(left[l] as Item, right[r] as Item) <= 0)
    if (merged.push((isLeft ? left[l++] : right[r++]) as Item) % portion === 0) yield portion / 4
  }
  return merged
}
