/**
 * Limits how long a write is held for earlier ones, whose server may be gone or whose tab may be frozen.
 *
 * Only time with a connection counts. The sum is part of what `keep` stores, so that a wait also ends
 * if no page or connection lasts for a minute.
 */

export type Wait = { waitedMs?: number }

const waitMsMax = 60_000

/** A new wait starts with this time instead of `ms`, because it may have begun long after the last call. */
const firstMs = 1_000

export function isOver({ waitedMs = 0 }: Wait): boolean {
  return waitedMs > waitMsMax
}

export class WaitTimer {
  #last = new Set<Wait>()

  /** Notes that these waits go on, `ms` after the last call. */
  advance(waits: readonly Wait[], ms: number): void {
    for (const one of waits) one.waitedMs = (one.waitedMs ?? 0) + (this.#last.has(one) ? ms : firstMs)
    this.#last = new Set(waits)
  }
}
