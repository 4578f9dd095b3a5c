/**
 * Decides how long to wait before a lost server is dialled again.
 *
 * 1. The backoff is random, below a bound that doubles with each failure.
 * 2. While the server may be down, extra dials come in between (`extra-dials.ts`). A page is *in use*
 *    for a minute after a write or a wait. So a user who is at work is soon back, while idle pages
 *    and programs that write by timers do not flood a large server that starts.
 */
import { isGossipError, type SessionError } from '../../lib/base/errors.js'
import { ExtraDials, type BackoffLimits } from './extra-dials.js'
import { isLost } from '../../lib/base/failure-warnings.js'
import { burstNow, type Time } from '../../lib/base/time.js'

type Scope = { readonly document?: { readonly hidden?: boolean } | undefined }

const inUseMs = 60_000

export class DialPause {
  /** The number of failures since the last stable link. */
  failures = 0
  /** When the next dial is due by rule 1. */
  #backoffAt = 0
  /** Rule 2 counts from the last dial's start, because browsers delay repeated dials. Infinity if it does not apply. */
  #gapFrom = Infinity
  #jitter = 1
  /** Extra dials that time out would outlast the backoff, and so count as failures too soon. */
  #hasTimedOut = false
  /** When the next dial begins, or the last one began. Infinity before the first failure. */
  #dialAt = Infinity
  #inUseUntil = -Infinity
  readonly #extraDials: ExtraDials

  constructor(
    private readonly time: Time,
    private readonly limits: BackoffLimits,
    private readonly random: () => number,
    private readonly scope: Scope = globalThis as Scope
  ) {
    this.#extraDials = new ExtraDials(limits)
  }

  /** Call when a greeted link has ended. `fewAt` is when its hello came, if that said `few`. */
  noteLink(fewAt: number | null): void {
    this.#extraDials.noteLink(this.#dialAt, fewAt, this.time.now())
  }

  /** Call after a failure. Returns the pause in ms. */
  next(error: SessionError | null): number {
    const { backoffMsMin, backoffMsMax } = this.limits
    const [now, chance] = [this.time.now(), this.random()]
    this.#gapFrom = mayBeDown(error) ? Math.min(this.#dialAt, now) : Infinity
    this.#jitter = 1 + chance / 4
    this.#hasTimedOut = error?.code === 'ERR_TIMEOUT'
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
    if (this.scope.document?.hidden === undefined) return null
    const now = burstNow(this.time)
    this.#inUseUntil = now + inUseMs
    return this.#shorten(now)
  }

  reset(): void {
    this.failures = 0
    this.#dialAt = this.#gapFrom = Infinity
  }

  #shorten(now: number): number | null {
    const isInUse = now < this.#inUseUntil
    if (this.#hasTimedOut && !isInUse) return null
    const gapMs = this.#extraDials.gapMs(now, this.scope.document?.hidden === true, isInUse)
    const at = Math.max(now, this.#gapFrom + this.#jitter * gapMs)
    if (at >= this.#dialAt) return null
    this.#dialAt = at
    return Math.ceil(at - now)
  }
}

/** False if the server has answered with a refusal. A function of the user fails too if it asks that server for a token. */
function mayBeDown(error: SessionError | null): boolean {
  return !isGossipError(error) || isLost(error) || error.code === 'ERR_OPTION' || error.cause === 'close' ||
    error.cause === 'sync'
}
