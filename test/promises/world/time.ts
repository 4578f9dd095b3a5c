/**
 * Runs a virtual clock beside promises and real IO. Real IO takes no virtual time, so a busy
 * machine causes no timeout.
 */
import { VirtualClock } from '../../../addons/sim/clock.js'

export const [second, minute, hour] = [1_000, 60_000, 3_600_000]

/** What must arrive gets this long. The first sync of 200 rooms is paced, and takes half of it. */
export const arrivalMs = 10 * second

export class WorldTime {
  readonly #holds = new Set<Promise<unknown>>()

  /** By default it starts at the real date, because a real database has that too. */
  constructor(readonly clock = new VirtualClock(), private readonly startedAt = Date.now()) {}

  /** Milliseconds since 1970. */
  readonly date = (): number => this.startedAt + Math.floor(this.clock.now())

  /** Stops the clock until `io` is settled, and returns `io`. */
  holdFor<T>(io: Promise<T>): Promise<T> {
    const release = (): void => void this.#holds.delete(hold)
    const hold = io.then(release, release)
    this.#holds.add(hold)
    return io
  }

  /** Advances time by `ms`. */
  async run(ms: number): Promise<void> {
    await this.#advance(() => false, ms)
  }

  /** Advances time to the first instant at which a condition holds. Rejects after `msMax`. */
  async until(holds: () => boolean, msMax = arrivalMs): Promise<void> {
    if (!await this.#advance(holds, msMax)) throw new Error(`${msMax} ms passed before ${String(holds)}`)
  }

  /** Advances time until a promise is settled, and returns that promise. Rejects after `msMax`. */
  async wait<T>(promise: Promise<T>, msMax = arrivalMs): Promise<T> {
    if (!await this.isSettledIn(msMax, promise)) throw new Error(`a promise still hangs after ${msMax} ms`)
    return promise
  }

  /** Advances time until a promise is settled, but by `ms` at most. */
  isSettledIn(ms: number, promise: Promise<unknown>): Promise<boolean> {
    let isSettled = false
    const settle = (): void => void (isSettled = true)
    promise.then(settle, settle)
    return this.#advance(() => isSettled, ms)
  }

  async #advance(holds: () => boolean, msMax: number): Promise<boolean> {
    const { clock } = this
    for (const endAt = clock.now() + msMax;;) {
      await this.#finishInstant()
      if (holds()) return true
      if (clock.now() >= endAt) return false
      clock.runUntil(Math.min(endAt, clock.nextAt))
    }
  }

  /** Runs promises, callbacks of `soon` and real IO, until none is left. */
  async #finishInstant(): Promise<void> {
    for (;;) {
      // Node runs this callback only when no promise has anything left to do.
      await new Promise((resolve) => process.nextTick(resolve))
      if (this.clock['turn'].length > 0) this.clock.settle()
      else if (this.#holds.size > 0) await Promise.race(this.#holds)
      else return
    }
  }
}
