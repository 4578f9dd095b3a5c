/**
 * Decides how long to wait before a lost server is dialled again.
 *
 * 1. The backoff is random, below a bound that doubles with each failure.
 * 2. A visible page is *in use* for a minute after a write or a wait. Its dials then begin at most
 *    2.5 seconds apart. So a user who is at work is soon back, while idle pages and programs that
 *    write by timers do not flood a server that starts.
 * 3. Rule 2 is only for a server that may be down, and not if the user has raised a limit of
 *    the backoff.
 * 4. The extra dials of rule 2 count as no failures. So they neither lengthen the backoff, nor bring
 *    the warning of `warnOfDial` earlier.
 */
import { isGossipError, type SessionError } from './errors.js'
import { isLost } from './failure-warnings.js'
import type { Limits } from './limits.js'
import { burstNow, type Time } from './time.js'

type BackoffLimits = Pick<Limits, 'backoffMsMin' | 'backoffMsMax'>
type Scope = { readonly document?: { readonly hidden?: boolean } | undefined }

/** The defaults of these limits. They stand here too, because a client loads no other limits. */
export const usualBackoff: BackoffLimits = { backoffMsMin: 200, backoffMsMax: 30_000 }

const inUseMs = 60_000

/** The time between two dials of rule 2. It counts from the earlier dial's start, because browsers delay repeated dials. */
const gapMs = 2_000
const jitterMs = 500

export class DialPause {
  /** The number of failures since the last stable link. */
  failures = 0
  /** When the next dial is due by rule 1, and by rule 2. */
  #backoffAt = 0
  #earlyAt = Infinity
  /** When the next dial begins, or the last one began. Infinity before the first failure. */
  #dialAt = Infinity
  #inUseUntil = -Infinity

  constructor(
    private readonly time: Time,
    private readonly limits: BackoffLimits,
    private readonly random: () => number,
    private readonly scope: Scope = globalThis as Scope
  ) {}

  /** Call after a failure. Returns the pause in ms. */
  next(error: SessionError | null): number {
    const { backoffMsMin, backoffMsMax } = this.limits
    const [now, chance] = [this.time.now(), this.random()]
    const isRaised = backoffMsMin > usualBackoff.backoffMsMin || backoffMsMax > usualBackoff.backoffMsMax
    this.#earlyAt = mayBeDown(error) && !isRaised ? Math.min(this.#dialAt, now) + gapMs + chance * jitterMs : Infinity
    const wasExtra = Math.max(this.#dialAt, now) < this.#backoffAt
    if (!wasExtra) {
      this.#backoffAt = now + Math.ceil(chance * Math.min(backoffMsMax, backoffMsMin * 2 ** this.failures))
      this.failures += 1
    }
    this.#dialAt = this.#backoffAt
    return this.#shorten(now) ?? Math.round(this.#dialAt - now)
  }

  /** Call at each write or wait. Returns the rest of the pause if that has become shorter, or else null. */
  noteUse(): number | null {
    if (this.scope.document === undefined) return null
    const now = burstNow(this.time)
    this.#inUseUntil = now + inUseMs
    return this.#shorten(now)
  }

  reset(): void {
    this.failures = 0
    this.#dialAt = this.#earlyAt = Infinity
  }

  #shorten(now: number): number | null {
    const at = Math.max(now, this.#earlyAt)
    if (at >= this.#dialAt || now >= this.#inUseUntil || this.scope.document?.hidden !== false) return null
    this.#dialAt = at
    return Math.ceil(at - now)
  }
}

/** False if the server has answered with a refusal. A function of the user fails too if it asks that server for a token. */
function mayBeDown(error: SessionError | null): boolean {
  return !isGossipError(error) || isLost(error) || error.code === 'ERR_OPTION'
}
