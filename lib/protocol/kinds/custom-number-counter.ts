/**
 * Implements counters with a user-defined number type, whose functions may be missing or may throw.
 */
import { textOf } from '../../base/json.js'
import type { Json } from '../../base/json.js'
import { CounterKind } from './counter.js'
import type { Numbers } from './numbers.js'

export class CustomNumberCounterKind<N> extends CounterKind<N> {
  constructor(
    numbers: Numbers<N>,
    /** Limits for the encoded numbers. */
    private readonly bounds: { bodyBytesMax: number; depthMax: number }
  ) {
    super(numbers)
  }

  override decode(body: unknown, part: string): unknown {
    return Array.isArray(body) ? super.decode(body, part) : undefined
  }

  /**
   * Always sends a pair, because hosts without this number type store and show the body unchanged.
   */
  override encodeCompact(kept: unknown): Json {
    return this.encode(kept)
  }

  override accepts(n: unknown): n is N {
    const { numbers } = this
    if (numbers.accepts !== undefined) return numbers.accepts(n)
    try {
      const size = numbers.compare(n as N, numbers.zero) < 0 ? numbers.subtract(numbers.zero, n as N) : (n as N)
      const back = this.decodeNumber(numbers.encode(size))
      return back !== undefined && typeof back === typeof n && numbers.compare(back, size) === 0
    } catch {
      return false
    }
  }

  override fits(n: N): boolean {
    try {
      return this.numbers.fits?.(n) !== false && this.decodeNumber(this.numbers.encode(n)) !== undefined
    } catch {
      return false
    }
  }

  /** If the user's functions throw, the number counts as not valid. */
  protected override decodeNumber(json: unknown): N | undefined {
    const { numbers, bounds } = this
    if (textOf(json, bounds.bodyBytesMax / 2, bounds.depthMax) === undefined) return undefined
    try {
      const n = numbers.decode(json)
      return n === undefined || !(numbers.compare(n, numbers.zero) >= 0) ? undefined : n
    } catch {
      return undefined
    }
  }
}
