/**
 * Computes the wait before the next dial: exponential backoff with full jitter.
 *
 * Each wait is random, below a bound that doubles with each failure. So hosts that lost their links
 * together do not all dial together (M. Brooker, "Exponential Backoff and Jitter", 2015).
 */
import type { Limits } from '../../lib/base/limits.js'

export class Backoff {
  /** The number of failures since the last stable link. */
  failures = 0

  constructor(
    private readonly limits: Pick<Limits, 'backoffMsMin' | 'backoffMsMax'>,
    private readonly random: () => number
  ) {}

  /**
   * Counts a failure and returns the wait in ms. The bound doubles after every `dialsPerRound`
   * failures, so that all addresses of a host are tried before the waits grow.
   */
  next(dialsPerRound: number): number {
    const { backoffMsMin, backoffMsMax } = this.limits
    const rounds = Math.floor(this.failures / dialsPerRound)
    this.failures += 1
    return Math.ceil(this.random() * Math.min(backoffMsMax, backoffMsMin * 2 ** rounds))
  }

  /** Forgets the failures above this number. */
  cap(failuresMax: number): void {
    this.failures = Math.min(this.failures, failuresMax)
  }

  reset(): void {
    this.failures = 0
  }
}
