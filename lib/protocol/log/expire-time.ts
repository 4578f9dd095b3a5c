/**
 * Compares and converts expiry times. A name expires at the latest `expire` that any of its changes
 * ever had.
 *
 * A name never expires if no change has an `expire`, or if one change says "never". The expiry of a
 * name can only move later.
 */

/** The expiry that a change sets: milliseconds since 1970, 0 for never, null for not set. */
export type Expire = number | null

/** The later of two expiries. The order is: not set, then times, then never. */
export function latest(a: Expire, b: Expire): Expire {
  if (a === null || b === null) return a ?? b
  return a === 0 || b === 0 ? 0 : Math.max(a, b)
}

/** An expiry as a time; `Infinity` if it is not set or is "never". */
export function momentOf(expire: Expire): number {
  return expire === null || expire === 0 ? Infinity : expire
}

/** An expiry in the form of the public API. */
export function shownExpire(expire: Expire): number | 'never' | null {
  return expire === 0 ? 'never' : expire
}
