/**
 * Defines the number types of counters. The default is safe integers; `bigint.ts` has another type.
 *
 * Numbers arrive as JSON from untrusted peers. So `decode` accepts only JSON that `encode` can
 * produce from a non-negative number.
 */
import type { Json } from '../../base/json.js'
import { isCount } from '../../base/limits.js'

/**
 * Describes a number type of your own for counters, such as decimals. List it in
 * `createStore({ numbers })`, and pass it to `store.counter(name, numbers)`. Its functions must
 * have no side effects, and give the same results at every host.
 */
export interface Numbers<N> {
  /**
   * The name of this number type, which must be the same at every host. Its counters have the
   * `kind` `counter:NAME`, and are separate from those of other number types.
   */
  readonly name: string
  readonly zero: N
  add(a: N, b: N): N
  subtract(a: N, b: N): N
  /** Negative if `a < b`, zero if they are equal, positive if `a > b`. */
  compare(a: N, b: N): number
  /** Encodes a non-negative number as JSON. */
  encode(n: N): Json
  /**
   * Turns JSON from a peer back into a number. Return undefined for anything that `encode` cannot
   * have produced, which refuses the change.
   */
  decode(json: unknown): N | undefined
  /** The amount that `increment()` adds by default. Without `one`, callers must pass an amount. */
  readonly one?: N
  /**
   * Whether a value is a valid argument of `increment`. Default: whether the value survives a round
   * trip through `encode` and `decode`.
   */
  accepts?(n: unknown): n is N
  /**
   * Whether a non-negative total can be represented. Default: whether `decode` accepts the result
   * of `encode`.
   */
  fits?(n: N): boolean
  /** Adds up the subtotals of all hosts. Default: repeated calls of `add`. */
  sum?(differences: Iterable<N>): N
  /** Describes the valid amounts in error messages, after the word "use". */
  readonly hint?: string
  /** Describes the range in the error message for a total that does not fit. */
  readonly range?: string
  /** Advice that is appended to the error message for a total that does not fit. */
  readonly remedy?: string
}

/**
 * A number type for counters (`Numbers`) with all optional members, such as `integer` or `bigint`.
 */
export type Whole<N> = Required<Numbers<N>>

/** The default number type of counters: whole numbers within ±(2⁵³ − 1). */
export const integer: Whole<number> = {
  name: '',
  zero: 0,
  one: 1,
  hint: 'whole numbers within ±(2^53 - 1)',
  range: 'the safe integers',
  remedy: ' Use store.counter(name, bigint).',
  add: (a, b) => a + b,
  subtract: (a, b) => a - b,
  compare: (a, b) => a - b,
  accepts: (n): n is number => Number.isSafeInteger(n),
  fits: (n) => Number.isSafeInteger(n),
  encode: (n) => n,
  decode: (json) => (isCount(json) ? json + 0 : undefined),
  sum: sumSafely
}

/**
 * A running sum of safe integers. A partial sum that leaves the safe range is carried in a bigint,
 * and the result is rounded only once.
 */
export class ExactSum {
  private sum = 0
  private carried = 0n

  add(n: number): void {
    const next = this.sum + n
    if (Number.isSafeInteger(next)) this.sum = next
    else {
      this.carried += BigInt(this.sum)
      this.sum = n
    }
  }

  get value(): number {
    return this.carried === 0n ? this.sum : Number(this.carried + BigInt(this.sum))
  }
}

function sumSafely(differences: Iterable<number>): number {
  const sum = new ExactSum()
  for (const difference of differences) sum.add(difference)
  return sum.value
}

/** Fewer terms with the same sum, usually one. Terms stay apart if adding them would round. */
export function condensed<N>(numbers: Numbers<N>, terms: readonly N[]): N[] {
  const sums: N[] = []
  for (const term of terms) {
    const last = sums.at(-1) ?? numbers.zero
    const sum = numbers.add(last, term)
    const isExact = numbers.compare(numbers.subtract(sum, last), term) === 0 &&
      numbers.compare(numbers.subtract(sum, term), last) === 0
    if (isExact && sums.length > 0) sums[sums.length - 1] = sum
    else sums.push(term)
  }
  return sums
}
