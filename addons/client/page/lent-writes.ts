/**
 * Keeps the order of a page's writes when another tab sends some of them.
 *
 * A page that enters the back/forward cache *lends* its unanswered writes to the other tabs. It marks
 * them with its name as `lender`, and also each new write that must wait for one of them.
 *
 * 1. A removal waits while another tab has an older addition of the same lender to the same value, and
 *    an addition waits for such a removal. The order of all other writes changes no value.
 * 2. A tab that gets the answer to a lent addition stores a `Confirmation`. The lender's later
 *    removals then wait for it, as they do for the page's own confirmations (removal-gate.ts).
 *
 * The events `refused` and `unsure` of a lent write go to the tab that sent it, and not to the
 * lender.
 */
import type { WriteOutbox } from './outbox.js'
import type { Pending, Write } from './pending-writes.js'
import { isRemoval } from './removal-gate.js'
import { withReplaced } from './replaced-writes.js'
import { isOver } from './wait-timer.js'

/** The seq of an author includes an addition of this lender. `at` is the page's time of that news. */
export type Confirmation = [lender: string, author: string, seq: number, at: number]

/** What the other pages have stored. */
export type Others = { writes: Pending[]; confirmations: Confirmation[] }

/** How long a confirmation is kept for a lender that does not return. Browsers cache a page for much less. */
const confirmationMs = 86_400_000

export class LentWrites {
  /** The `madeAt` of each write that this page has lent, and that another tab may still be sending. */
  #own: Pending['madeAt'][] = []
  /** The `madeAt` of the oldest lent write that other tabs may have, by `keyOf`. */
  readonly #oldest = new Map<string, number>()
  /** The confirmations that the removal gate has got. It forgets each when a second server has that seq. */
  #noted = new Set<string>()

  constructor(private readonly name: string, private readonly outbox: WriteOutbox) {}

  /** The number of writes that this page has lent, and that are neither answered nor back in the outbox. */
  get size(): number {
    return this.#own.length
  }

  /** Returns the `lender` of a new write. */
  lenderOf(write: Write): string | undefined {
    return this.#oldest.size > 0 && this.#oldest.has(keyOf(this.name, write, !isRemoval(write))) ? this.name : undefined
  }

  /** Marks the writes that this page leaves when it enters the cache. */
  lend(): void {
    const writes = this.outbox.kept
    for (const one of writes) {
      if (one.lender === undefined) this.outbox.change(one, { lender: this.name })
      if (one.write && !one.isAside) this.#own.push(one.madeAt)
    }
    this.#index(writes)
  }

  /** Notes that the lent writes could not be stored, so that no other tab has them. */
  takeBack(): void {
    this.#oldest.clear()
  }

  /** Whether a write must wait for another tab, as of the last `review`. */
  holds(one: Pending): boolean {
    const { write, lender, madeAt = 0 } = one
    return write !== null && lender !== undefined && !isOver(one) &&
      (this.#oldest.get(keyOf(lender, write, !isRemoval(write))) ?? Infinity) < madeAt
  }

  /** Takes in what the other pages have stored. Returns the confirmations that no page needs any more. */
  review({ writes, confirmations }: Others, now: number): Confirmation[] {
    const { kept, removalGate } = this.outbox
    const lenders = new Set([this.name, ...kept.map(({ write, lender }) => isRemoval(write) && lender)])
    const noted = confirmations.filter(([lender]) => lenders.has(lender))
    for (const one of noted) if (!this.#noted.has(String(one))) removalGate.note(one[1], one[2])
    this.#noted = new Set(noted.map(String))
    const elsewhere = new Set(writes.filter(({ isAside }) => !isAside).flatMap(withReplaced).map(({ madeAt }) => madeAt))
    for (const { madeAt } of kept.flatMap(withReplaced)) elsewhere.delete(madeAt)
    this.#own = this.#own.filter((madeAt) => elsewhere.has(madeAt))
    this.#oldest.clear()
    this.#index(writes)
    return confirmations.filter(([lender, , , at]) =>
      (lender === this.name && this.size === 0) || Math.abs(now - at) > confirmationMs
    )
  }

  /** Stops counting this page's lent writes, because the storage cannot tell what has become of them. */
  forget(): void {
    this.#own = []
  }

  #index(writes: readonly Pending[]): void {
    for (const { write, lender, madeAt = 0, isAside } of writes) {
      if (write === null || lender === undefined || isAside) continue
      const key = keyOf(lender, write, isRemoval(write))
      this.#oldest.set(key, Math.min(madeAt, this.#oldest.get(key) ?? Infinity))
    }
  }
}

/** Names a lender's removals from one value, or else its other writes to that value. */
function keyOf(lender: string, { kind, name }: Write, areRemovals: boolean): string {
  return `${lender} ${areRemovals} ${kind} ${name}`
}
