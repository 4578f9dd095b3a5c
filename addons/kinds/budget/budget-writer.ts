/**
 * Writes the changes of budgets that no caller waits for. A write that is not possible is skipped.
 */
import { givenTo, type BudgetKind, type EscrowCell } from './budget-kind.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'

export class BudgetWriter {
  constructor(private readonly replica: Replica, private readonly kind: BudgetKind) {}

  /**
   * Writes a transfer, capped so that the receiver's total stays a safe integer. Returns whether it
   * was written.
   */
  hand(name: Name, asker: string, amount: number): boolean {
    const part = givenTo(asker)
    const old = name.find(this.replica.own, part)?.body as number | undefined
    const most = Number.MAX_SAFE_INTEGER - this.kind.received(name, asker)
    return most > 0 && this.put(name, part, (old ?? 0) + Math.min(amount, most))
  }

  /** Writes one of this host's cells, if possible. Returns whether it was written. */
  put(name: Name, part: string, body: number | EscrowCell): boolean {
    const { replica } = this
    replica.checkClock()
    if (!replica.isWritable) return false
    const isLive = replica.lifetimes.phase(name) === 'live'
    if (!isLive) return false
    const exceeded = replica.quota.exceeded(this.kind, replica.own, name.text, part, body, name.find(replica.own, part))
    if (exceeded !== null) return false
    replica.write(this.kind, name.text, part, null, body)
    return true
  }
}
