/**
 * Generates seeded random numbers. It is separate from the package, so that a seed gives the same
 * history with every version.
 */
export class Chance {
  constructor(private state: number) {}

  /** At or above 0, below 1. */
  next(): number {
    this.state = (this.state + 0x9e3779b9) | 0
    let x = this.state ^ (this.state >>> 16)
    x = Math.imul(x, 0x21f0aaad)
    x = Math.imul(x ^ (x >>> 15), 0x735a2d97)
    return ((x ^ (x >>> 15)) >>> 0) / 2 ** 32
  }

  /** A whole number from `low` to `high`, both possible. */
  whole(low: number, high: number): number {
    return low + Math.floor(this.next() * (high - low + 1))
  }

  odds(p: number): boolean {
    return this.next() < p
  }

  pick<T>(items: readonly T[]): T {
    return items[this.whole(0, items.length - 1)] as T
  }
}
