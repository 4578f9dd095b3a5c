/**
 * Bounds the work that the changes of one identity cause.
 *
 * A change is compared with the cells of its identity that it may supersede. That is a cell of each
 * life, and for a clear every cell of the set. Each change may make a few comparisons for free. The
 * others are a debt of its identity, which time pays off. Above `comparisonsMax` the identity's
 * changes are refused, and requested again later. So an attacker delays only its own changes.
 *
 * Only a signed store has this bound, so in other stores a peer can cause much work by inventing
 * thousands of writers that clear one set, add to one distinct count or delete one register.
 */
import type { Replica } from '../replica/replica.js'

/** About the cost of verifying and storing a change. Cheap changes pay off a debt by the rest. */
const freeComparisons = 128

/** What an identity owed at a time. */
export type Debt = { owed: number; owedAt: number }

export class ComparisonLimit {
  /** Counts all comparisons, also those of this host's reads and writes. */
  made = 0

  constructor(private readonly replica: Replica) {}

  add(count: number): void {
    this.made += count
  }

  /** Returns whether an identity's changes must wait. If so, sessions ask for them again later. */
  isExceeded(debt: Debt): boolean {
    const { clock, lifetimes, limits: { comparisonsMax, askMs } } = this.replica
    if (debt.owed <= comparisonsMax || this.payOff(debt) <= comparisonsMax) return false
    lifetimes.askAgainAt(clock() + askMs)
    return true
  }

  /** Charges the comparisons of one change. `before` was `made` before it. */
  charge(debt: Debt, before: number): void {
    const more = this.made - before - freeComparisons
    if (more > 0) this.payOff(debt)
    debt.owed = Math.max(0, debt.owed + more)
  }

  /** Time pays off `comparisonsMax` between two requests. Returns the rest. */
  private payOff(debt: Debt): number {
    const { clock, limits: { comparisonsMax, askMs } } = this.replica
    const now = clock()
    debt.owed = Math.max(0, debt.owed - Math.max(0, now - debt.owedAt) * comparisonsMax / askMs)
    debt.owedAt = now
    return debt.owed
  }
}
