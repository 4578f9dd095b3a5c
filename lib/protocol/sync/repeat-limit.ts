/**
 * Ends a session whose peer keeps sending the same changes.
 *
 * A *repeat* is a change that this same peer has sent before. An honest peer repeats changes when
 * it falls behind (a full pass), after a change of rights, on request, and for an audit. Each of
 * these resends a change once or twice. A change that another peer delivered first is no repeat,
 * because a slow link may carry only such changes.
 */
import { repeatedChanges } from '../../base/connection-failures.js'
import type { Replica } from '../replica/replica.js'

/**
 * How often within `askMs` a peer may resend everything. An honest peer can have several reasons: a
 * request of this host, an audit's repairs, and an audit's request for everything.
 */
const resendsMax = 4

export class RepeatLimit {
  /** How many changes were sent again. */
  count = 0
  /** How many repeats are allowed because this host may have requested them. */
  private allowed = 0
  /** How often a resend was allowed since `from`, which is at most `askMs` ago. */
  private resends = 0
  private from = -Infinity
  /** How many changes were refused, each counted once. */
  refused = 0

  constructor(private readonly replica: Replica) {}

  add(): void {
    this.count += 1
  }

  /** Counts a refused change. `again` means that it was refused before. */
  refuse(again: boolean): void {
    if (again) this.count += 1
    else this.refused += 1
  }

  /** Allows repeats that have a known cause. */
  allow(count: number): void {
    this.allowed += count
  }

  /**
   * Allows the peer to resend every held or refused change once, for a request or an audit. A peer
   * can trigger some of these calls, so their rate is limited.
   */
  allowResend(): void {
    const { clock, limits: { askMs }, log } = this.replica
    const now = clock()
    if (now >= this.from + askMs) [this.from, this.resends] = [now, 0]
    this.resends += 1
    if (this.resends <= resendsMax) this.allowed += log.size + this.refused
  }

  /**
   * Checks whether a peer that sent `changesIn` changes repeated too many of them.
   *
   * @throws GossipError `ERR_REPEAT`, which ends the session.
   */
  check(peer: string, changesIn: number): void {
    if (this.count <= this.replica.limits.repeatsMax + 2 * (changesIn - this.count) + this.allowed) return
    throw repeatedChanges({ peer, repeats: this.count, changes: changesIn })
  }
}
