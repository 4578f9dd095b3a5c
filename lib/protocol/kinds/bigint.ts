/**
 * Defines bigint as a number type for counters.
 */
import { limits } from '../../base/limits.js'
import type { Whole } from './numbers.js'

/** A bigint number type with at most `digitsMax` digits. Values are decimal strings on the wire. */
export function bigintOf(digitsMax = limits.digitsMax): Whole<bigint> {
  const pattern = /^(0|[1-9][0-9]*)$/
  return {
    name: 'bigint',
    zero: 0n,
    one: 1n,
    hint: 'bigints, as 1n',
    range: `${digitsMax} digits`,
    remedy: '',
    add: (a, b) => a + b,
    subtract: (a, b) => a - b,
    compare: (a, b) => (a < b ? -1 : a > b ? 1 : 0),
    accepts: (n): n is bigint => typeof n === 'bigint',
    fits: (n) => (n < 0n ? -n : n).toString().length <= digitsMax,
    encode: (n) => n.toString(),
    decode: (json) => (typeof json === 'string' && json.length <= digitsMax && pattern.test(json) ? BigInt(json) : undefined),
    sum: (differences) => {
      let sum = 0n
      for (const difference of differences) sum += difference
      return sum
    }
  }
}

/** The number type for counters beyond the safe integers: `store.counter(name, bigint)`. */
export const bigint: Whole<bigint> = /* @__PURE__ */ bigintOf()
