/**
 * Keeps what a stream knows about one wanted room that is not simply in sync: why not, and how long
 * to pause before the next session.
 */
import type { Due } from '../../../lib/base/deadline-heap.js'
import type { SessionError } from '../../../lib/base/errors.js'
import type { PendingReason, PendingRoom } from '../events.js'
import type { Progress } from '../room-session.js'

const firstPauseMs = 100
/** Jitter makes a pause up to half as long again: 30 seconds here, and 15 minutes below. */
const pauseMsMax = 20_000
/** A session that runs and does not finish, as with refused changes, will mostly do so again. */
const longPauseMsMax = 600_000

/** A room counts as stalled once it has made no progress for this time. */
export const stallMs = 10_000

export type StallReason = Exclude<PendingReason, 'comparing' | 'due' | 'syncing' | 'disconnected'>

export class SyncTask implements Due {
  /** When the next session is due, while the task is in a queue. */
  at = 0
  heapIndex = -1
  /** What ended the last attempt; null if it has succeeded, or there was none. */
  obstacle: StallReason | null = null
  error: SessionError | null = null
  pauseMs = 0
  /** When the first of the failed attempts in a row began. */
  #failingSince = Infinity
  #isReported = false
  #hasAdvanced = false
  /** The fewest unacknowledged changes after any of those attempts. */
  #lagMin = Infinity
  /** When the first session began that ended while the peer waited for data. */
  #awaitingSince = Infinity

  constructor(readonly name: string) {}

  get isRefused(): boolean {
    return this.obstacle === 'forbidden' || this.obstacle === 'limit'
  }

  /** Whether the peer refuses the room, or its last session has failed. */
  get isUnavailable(): boolean {
    return this.isRefused || this.obstacle === 'failed'
  }

  /** Whether the user has heard of an obstacle, and the room has made no progress since. */
  get isStalled(): boolean {
    return this.#isReported && !this.#hasAdvanced
  }

  row(stream: string | null, reason: PendingReason): PendingRoom {
    return { name: this.name, stream, reason, error: this.error }
  }

  succeed(): void {
    this.obstacle = null
    this.error = null
    this.pauseMs = 0
    this.#failingSince = Infinity
    this.#lagMin = Infinity
    this.#isReported = false
    this.#hasAdvanced = false
  }

  /** Returns whether an unfinished session has come further than the earlier ones. The next then follows soon. */
  advance({ hasStored, lag }: Progress): boolean {
    // The first lag that is measured earns another try, but shows no progress.
    this.#hasAdvanced = hasStored || (lag < this.#lagMin && this.#lagMin < Infinity)
    if (!hasStored && lag >= this.#lagMin) return false
    this.#lagMin = Math.min(this.#lagMin, lag)
    this.pauseMs = 0
    this.#failingSince = Infinity
    return true
  }

  /** Notes an obstacle of an attempt that began at `since`. */
  fail(obstacle: StallReason, error: SessionError | null, since: number): void {
    const { isRefused } = this
    this.obstacle = obstacle
    this.error = error
    this.#hasAdvanced &&= obstacle === 'unfinished'
    this.#failingSince = Math.min(this.#failingSince, since)
    if (this.isRefused !== isRefused) this.#isReported = false
  }

  /** Doubles the pause. `ranMs` is how long the session ran; null if it did not. */
  lengthenPause(ranMs: number | null): void {
    const pauseMs = Math.max(firstPauseMs, 2 * this.pauseMs) + (ranMs ?? 0)
    this.pauseMs = Math.min(pauseMs, ranMs === null ? pauseMsMax : longPauseMsMax)
  }

  /** Returns when to ask a peer again that waited for data during the session from `since`. The pause grows with that wait. */
  nextAskAt(since: number, now: number): number {
    this.#awaitingSince = Math.min(this.#awaitingSince, since)
    return now + Math.min(firstPauseMs + now - this.#awaitingSince, longPauseMsMax)
  }

  /** Returns true once, when the user should hear of the obstacle. */
  takeReport(now: number): boolean {
    const mayPass = this.obstacle === 'busy' || this.obstacle === 'unfinished'
    if (this.#isReported || (mayPass && now - this.#failingSince < stallMs)) return false
    this.#isReported = true
    return true
  }
}
