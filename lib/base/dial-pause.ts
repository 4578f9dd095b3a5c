/**
 * Decides how long a page waits before it dials its server again.
 *
 * 1. The backoff is random, below a bound that doubles with each failure.
 * 2. For a minute after a write or a wait, no pause is longer than `activePauseMs`. So a user who is
 *    at work is soon back, and idle pages do not flood a server that starts.
 * 3. Rule 2 is only for a page that is shown, because other programs write by timers. It is also only
 *    for a server that was not reached, and not if the user has raised the limits of the backoff.
 * 4. The extra dials of rule 2 count as no failures. So they neither lengthen the backoff, nor bring
 *    the warning of `warnOfDial` earlier.
 */
import type { SessionError } from './errors.js'
import { isLost, isServerMissing } from './failure-warnings.js'
import type { Limits } from './limits.js'
import type { Time } from './time.js'

type Scope = { readonly document?: { readonly hidden?: boolean } | undefined }

const activeMs = 60_000
const activePauseMs = 3_000

export class DialPause {
  /** The number of failures since the last stable link. */
  failures = 0
  /** When the backoff ends, and when the pause does. */
  #backoffEnd = -Infinity
  #end = -Infinity
  #activeUntil = -Infinity
  #canShorten = false

  constructor(
    private readonly time: Time,
    private readonly limits: Pick<Limits, 'backoffMsMin' | 'backoffMsMax'>,
    private readonly random: () => number,
    private readonly scope: Scope = globalThis as Scope
  ) {}

  /** Call after a failure. Returns the pause in ms. */
  next(error: SessionError | null): number {
    const { limits: { backoffMsMin, backoffMsMax } } = this
    const now = this.time.now()
    let ms = Math.ceil(this.#backoffEnd - now)
    if (this.#end === this.#backoffEnd || ms <= 0) {
      ms = Math.ceil(this.random() * Math.min(backoffMsMax, backoffMsMin * 2 ** this.failures))
      this.failures += 1
    }
    this.#end = this.#backoffEnd = now + ms
    const isRaised = backoffMsMin > activePauseMs || backoffMsMax > 10 * activePauseMs
    this.#canShorten = !isRaised && (error === null || isLost(error) || isServerMissing(error))
    return (now < this.#activeUntil ? this.#shorten(now) : null) ?? ms
  }

  /** Call at each write or wait. Returns the rest of the pause if that has become shorter, or else null. */
  noteUse(): number | null {
    const now = this.time.now()
    this.#activeUntil = now + activeMs
    return this.#shorten(now)
  }

  reset(): void {
    this.failures = 0
    this.#end = this.#backoffEnd = -Infinity
  }

  #shorten(now: number): number | null {
    if (!this.#canShorten || this.#end <= now + activePauseMs || this.scope.document?.hidden !== false) return null
    const ms = Math.ceil((1 + this.random()) * activePauseMs / 2)
    this.#end = now + ms
    return ms
  }
}
