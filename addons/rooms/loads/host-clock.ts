/**
 * Watches the system clock for all rooms of a host.
 *
 * A store distrusts the clock for `skewMsMax` after its start, and drops no expired name meanwhile.
 * A room is seldom loaded that long. So its wait counts from the start of the host.
 */
import type { Slicer } from '../../../lib/base/slices.js'
import { steady, type Time } from '../../../lib/base/time.js'
import { slicerIn } from '../../../lib/base/turns.js'

/** The clock was set if it moved this much against the monotonic clock, between two reads. */
const jumpMs = 60_000

export class HostClock {
  /** Runs the loads and digests of all rooms, so that many block the event loop no longer than one. */
  readonly slicer: Slicer
  readonly #now: () => number
  /** The system clock minus the monotonic clock, at the last read. */
  #offset: number
  #since: number

  constructor(private readonly time: Time, now: () => number) {
    this.slicer = slicerIn(time)
    this.#now = steady(now)
    this.#since = this.#now()
    this.#offset = this.#since - time.now()
  }

  /** Returns the time since which the clock has run without a jump. A sleep of the machine may count as one. */
  steadySince(): number {
    const now = this.#now()
    const offset = now - this.time.now()
    if (Math.abs(offset - this.#offset) >= jumpMs) this.#since = now
    this.#offset = offset
    return this.#since
  }
}
