/**
 * Estimates the server's time, and stamps register writes with it. A page's own clock may be wrong
 * by hours, so it only measures spans.
 */
import { BoundedMap } from '../../../lib/base/bounded-map.js'
import type { Scope } from './globals.js'
import type { Pending } from './pending-writes.js'

/** As in kinds/hybrid-clock.ts. The client imports nothing of the store. */
const stampsPerMs = 1_024

/** How many registers' last stamps are remembered. */
const registersMax = 10_000

export class ServerClock {
  /** The server's clock minus the page's; null before the first hello. */
  #offsetMs: number | null = null
  /** How much too low the offset may be. */
  #errorMs = 0
  /** The last stamp of each register, so that a write after a correction of the clock still wins. */
  readonly #lastStamps = new BoundedMap<string, number>(registersMax)
  #lastMadeAt = 0
  /** Whether the server has told its time since the hello, which may have been delayed. */
  isChecked = false

  constructor(private readonly scope: Scope) {}

  get now(): number {
    return this.scope.Date.now() + (this.#offsetMs ?? 0)
  }

  /** Takes the time from a hello. The server has read its clock during the last `dialMs`. */
  set(now: number, dialMs: number): void {
    this.#offsetMs = now - this.scope.Date.now()
    this.#errorMs = Math.max(0, dialMs)
    this.isChecked = false
  }

  /**
   * Follows a jump of either clock. The server has read `now` since the page's time `askedAt`. The offset
   * changes only as far as that proves it wrong, so an answer that was delayed does no harm.
   */
  correct(askedAt: number, now: number): void {
    this.#offsetMs = Math.max(now - this.scope.Date.now(), Math.min(this.#offsetMs ?? 0, now - askedAt))
    this.isChecked = true
  }

  /** Returns the page's time for a new write. Each result is above the last. */
  madeAt(): number {
    return (this.#lastMadeAt = Math.max(this.scope.Date.now(), this.#lastMadeAt + 1 / stampsPerMs))
  }

  /**
   * Returns a stamp above `above` for a write of this moment to a register; 0 while no server's time is known.
   *
   * A write that was made earlier gets the latest time at which it can have been made, so that it wins
   * over all that was written before it. A lent write gets the earliest, so that it loses against all
   * that its page writes when that is back.
   */
  stamp(name: string, above: number, { madeAt, lender }: Pick<Pending, 'madeAt' | 'lender'> = {}): number {
    if (this.#offsetMs === null) return 0
    const at = Math.min(this.now, (madeAt ?? Infinity) + this.#offsetMs + (lender === undefined ? this.#errorMs : 0))
    const last = this.#lastStamps.get(name) ?? 0
    const stamp = Math.max(Math.floor(at) * stampsPerMs, above + 1, madeAt === undefined ? last + 1 : 0)
    this.#lastStamps.set(name, Math.max(last, stamp))
    return stamp
  }
}
