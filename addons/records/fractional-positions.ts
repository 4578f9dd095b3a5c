/**
 * Chooses the positions of rows (fractional indexing).
 *
 * A row's sort key is its position, which may be empty, and then its ID. Keys compare like
 * hexadecimal fractions. IDs differ and do not end in zero, so there is space between any two keys.
 */
import { hex, stampDigits } from './format.js'

/** The end of a list. Only a malformed row sorts later, and a position after that one may not fit a register. */
export const endKey = /* @__PURE__ */ 'f'.repeat(100)

export class FractionalPositions {
  #low: string | undefined
  #high: string | undefined
  /** How many calls in a row had the same lower bound, and the same upper bound. */
  #lowRepeats = 0
  #highRepeats = 0

  /**
   * Chooses a position that puts a new row after the key `last`; empty if its ID does that.
   *
   * After a row from a fast clock, new rows share one position. So they still sort by their times.
   */
  chooseLast(last: string | undefined, id: string): string {
    if (last === undefined || id > last) return ''
    const shared = last.slice(0, stampDigits)
    return shared + id > last ? shared : this.chooseBetween(last, undefined)
  }

  /** Chooses a position between two keys, for any ID. Undefined stands for an end of the list. */
  chooseBetween(low: string | undefined, high: string | undefined): string {
    this.#lowRepeats = low === this.#low ? this.#lowRepeats + 1 : 0
    this.#highRepeats = high === this.#high ? this.#highRepeats + 1 : 0
    this.#low = low
    this.#high = high
    for (let digits = stampDigits;; digits += digits >> 2) {
      const first = numberOf(low ?? '', digits) + 1n
      const last = (high === undefined ? 16n ** BigInt(digits) : numberOf(high, digits)) - 1n
      if (first > last) continue
      if (high === undefined) return hex(first, digits)
      return hex(low === undefined ? last : first + this.#partOf(last - first), digits)
    }
  }

  /** Leaves more space beside a bound that repeats. Halving would add a digit for every four rows. */
  #partOf(space: bigint): bigint {
    return space * BigInt(this.#lowRepeats + 1) / BigInt(this.#lowRepeats + this.#highRepeats + 2)
  }
}

function numberOf(key: string, digits: number): bigint {
  return BigInt(`0x${key.slice(0, digits).padEnd(digits, '0')}`)
}
