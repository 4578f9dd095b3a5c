/**
 * Decides how often a server that may be down is dialled in between the dials of the backoff.
 *
 * 1. A server that has said `few` (`lib/base/few-connections.ts`) gets an extra dial every two seconds. In a
 *    long outage, that gap grows to a tenth of the outage, so that the backoff soon takes over.
 * 2. Any server gets one every two seconds from a page that is in use.
 * 3. A hidden page makes no extra dials. Neither does a user who has raised a limit of the backoff.
 *
 * The callers count no failure for an extra dial. So it neither lengthens the backoff, nor brings a
 * warning earlier, nor makes a node forget a host sooner.
 */
import type { Limits } from '../../lib/base/limits.js'

export type BackoffLimits = Pick<Limits, 'backoffMsMin' | 'backoffMsMax' | 'stableMs'>

/** The defaults of these limits. They stand here too, because a client loads no other limits. */
export const usualBackoff: BackoffLimits = { backoffMsMin: 200, backoffMsMax: 30_000, stableMs: 10_000 }

/** A server works if it answers a dial within this time, and then stays for as long. */
export const workedMs = 1_000

const gapMsMin = 2_000

export class ExtraDials {
  /** When the outage began; -Infinity unless the server has few connections. */
  #workedAt = -Infinity

  constructor(private readonly limits: BackoffLimits) {}

  /** Call when a greeted link has ended. `fewAt` is when its hello came, if that said `few`. */
  noteLink(dialledAt: number, fewAt: number | null, now: number): void {
    const { stableMs } = this.limits
    if (fewAt === null || stableMs > usualBackoff.stableMs) this.#workedAt = -Infinity
    // A server that has answered late, and has not stayed, may be overloaded even by a few.
    else if (fewAt > dialledAt + workedMs && now < fewAt + stableMs) this.#workedAt = -Infinity
    else if (now >= fewAt + workedMs) this.#workedAt = now
  }

  /** Returns the time between two extra dials; Infinity if there are none. */
  gapMs(now: number, isHidden: boolean, isInUse = false): number {
    const { backoffMsMin, backoffMsMax } = this.limits
    if (isHidden || backoffMsMin > usualBackoff.backoffMsMin || backoffMsMax > usualBackoff.backoffMsMax) return Infinity
    return isInUse ? gapMsMin : Math.max(gapMsMin, (now - this.#workedAt) / 10)
  }
}
