/**
 * Lets several journal entries survive a crash together: the table of visits, and the counters that
 * clients have written (see `client/server/visits.ts`).
 *
 * A crash may keep only the first entries of a batch, and a rewrite reads its entries at different
 * times. So each batch and each rewrite has one more entry, the *redo record*. It repeats all such
 * entries that no complete batch has yet. The end of the next complete batch removes it.
 */
import type { Entry } from './journal.js'

/** Returns an entry's value at the time of writing; null removes the key. */
export type ValueGetter = () => string | null

export class Transactions {
  /** The number of calls of `add`. */
  added = 0
  /** The entries that no complete batch has yet, with the value of `added` at their last update. */
  readonly #open = new Map<string, { getValue: ValueGetter; added: number }>()
  #records = 0

  add(key: string, getValue: ValueGetter): void {
    this.#open.set(key, { getValue, added: this.added += 1 })
  }

  /** Returns a new redo record, or null if none is needed. */
  record(): [key: string, value: string] | null {
    if (this.#open.size === 0) return null
    const entries = [...this.#open].map(([key, { getValue }]): Entry => [key, getValue()])
    return [`x${this.#records += 1}`, JSON.stringify(entries)]
  }

  /** Notes that a batch is complete. `added` is the value from the time when it was built. */
  settle(added: number): void {
    for (const [key, one] of this.#open) if (one.added <= added) this.#open.delete(key)
  }
}

/** Returns the entries in these redo records, oldest first. */
export function entriesToRedo(records: readonly (readonly [key: string, value: string])[]): Entry[] {
  const numberOf = ([key]: readonly [string, string]): number => Number(key.slice(1))
  return [...records].sort((a, b) => numberOf(a) - numberOf(b)).flatMap(([, value]) => JSON.parse(value) as Entry[])
}
