/**
 * Uses a Map as a queue.
 */

/** Removes the first entries of a map, and returns them. */
export function takeFirst<Key, Value>(map: Map<Key, Value>, count: number): [Key, Value][] {
  const taken: [Key, Value][] = []
  for (const entry of map) if (taken.push(entry) === count) break
  for (const [key] of taken) map.delete(key)
  return taken
}
