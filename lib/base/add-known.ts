/**
 * Adds counts that may not be known.
 */

/** Returns the sum of what is known; null if one count is null, and the other has counted nothing. */
export function addKnown(one: number | null, other: number | null): number | null {
  return (one ?? 0) + (other ?? 0) || (one === null ? null : other)
}
