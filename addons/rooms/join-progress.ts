/**
 * Sums up how much of a long catch-up has arrived, over all rooms of a connection.
 */
import type { PendingRoom } from './events.js'
import type { Arrival } from './room-session.js'
import type { WantingEnd } from './wire/wanting-end.js'

/** A catch-up is long if so many writes are missing, or it has taken this time. */
const manyWrites = 100
const longMs = 1_000

export class JoinProgress {
  /** The rooms that have had writes to fetch, and have not finished. */
  readonly #fetching = new Map<string, Arrival>()
  /** The writes of the rooms that have finished. */
  #finished = 0
  #showAt = Infinity

  /** Returns undefined unless a long catch-up is under way. */
  review(end: WantingEnd, pending: readonly PendingRoom[], now: number): Arrival | undefined {
    const coming = new Set<string>()
    for (const { name } of pending) {
      const session = end.sessionOf(name)
      if (session?.isLive === true || end.isUnavailable(name) || end.isStalled(name)) continue
      coming.add(name)
      if (session?.isCatchingUp === true) this.#note(name, session.arrival(), now)
    }
    for (const [name, { total }] of this.#fetching) {
      if (coming.has(name)) continue
      this.#fetching.delete(name)
      this.#finished += total
    }
    if (coming.size === 0) {
      this.#finished = 0
      this.#showAt = Infinity
    }
    const sumOf = (part: keyof Arrival): number =>
      [...this.#fetching.values()].reduce((sum, one) => sum + one[part], this.#finished)
    return now < this.#showAt ? undefined : Object.freeze({ arrived: sumOf('arrived'), total: sumOf('total') })
  }

  #note(name: string, arrival: Arrival, now: number): void {
    const missing = arrival.total - arrival.arrived
    if (missing === 0 && !this.#fetching.has(name)) return
    this.#fetching.set(name, arrival)
    this.#showAt = Math.min(this.#showAt, missing >= manyWrites ? now : now + longMs)
  }
}
