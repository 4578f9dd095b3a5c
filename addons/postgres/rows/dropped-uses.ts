/**
 * Remembers the ended uses of counters and sets that memory has dropped (protocol/replica/ended-uses.ts).
 *
 * Their lines stay in the log until a compaction, and a read of the whole log must not bring them back. But if a
 * peer brings such a use back first, the next load would show all its lines. So memory needs them too, while it
 * sends the value to its peers.
 */
import type { Expire } from '../../../lib/protocol/log/expire-time.js'
import { unmarked } from '../../../lib/protocol/log/marker-names.js'
import type { Expiry } from '../../../lib/protocol/log/name-expiry.js'
import { oldestStartOf, outlasts } from '../../../lib/protocol/log/uses.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'

export class DroppedUses {
  /** Whether one has come back since the last read of the whole log began. */
  hasRevived = false
  /** The end of each name's last dropped use. */
  readonly #ends = new WeakMap<Expiry, number>()

  constructor(private readonly replica: Replica) {
    replica.lifetimes.onDropped = (expiry, to) => void this.#ends.set(expiry, to)
  }

  /** Call after a line of a name was written or read. */
  check(kind: string, text: string): void {
    this.#endOf(kind, text)
  }

  /** Whether a cell or a quote belongs to a dropped use. It must be over by now, because a wrong clock may have dropped it. */
  has(kind: string, text: string, expire: Expire): boolean {
    const end = this.#endOf(kind, text)
    return end !== undefined && !outlasts({ expire }, end) && this.replica.lifetimes.isPast(kind, undefined, end)
  }

  #endOf(kind: string, text: string): number | undefined {
    const { lifetimes, log } = this.replica
    const name = lifetimes.hasStarts ? log.names.find(unmarked(kind), text) : undefined
    if (name?.expiry == null) return undefined
    const end = this.#ends.get(name.expiry)
    if (end === undefined || oldestStartOf(name) >= end) return end
    this.#ends.delete(name.expiry)
    this.hasRevived = true
    return undefined
  }
}
