/**
 * Limits how many loads streams cause in a second.
 */

/** A burst may have the loads of this time. */
const burstMs = 5_000

export class LoadPace {
  /** The time from which the next load is within the limit. */
  #nextAt = -Infinity

  /** @param shared the pace of all streams, which also counts each load of this one */
  constructor(private readonly perSecond: number, private readonly shared: LoadPace | null = null) {}

  waitMs(now: number): number {
    return Math.max(0, this.#nextAt - now, this.shared?.waitMs(now) ?? 0)
  }

  count(now: number): void {
    const stepMs = 1_000 / this.perSecond
    this.#nextAt = Math.max(this.#nextAt, now - burstMs + stepMs) + stepMs
    this.shared?.count(now)
  }
}
