/**
 * Corrects what this host and its peers are said to hold, when a stored change disproves a claim.
 */
import type { Author } from '../../log/author.js'
import type { Change } from '../../log/change.js'
import type { Seq } from '../../log/seq-set.js'
import type { Replica } from '../../replica/replica.js'
import { renewRangeCheck } from './forgotten-ranges.js'

export class FalseClaimRepair {
  /** How often a new change arrived although a peer had claimed that this host holds it. */
  misled = 0

  constructor(private readonly replica: Replica) {}

  /**
   * Handles a stored change that peers may lack although their vectors cover it.
   *
   * `wasClaimed` means that this host's vector covered the change before it arrived. So a peer's
   * claim ("you hold all that I hold") was false. Other hosts may have received the same claim, and
   * lack the change too. All claims about that author are then forgotten.
   *
   * Three cases prove nothing about the author's other changes: a repair by an audit, an import,
   * and a change of this host that comes back. Then at most this change is resent. If the change
   * `replaces` another one with the same seq, all vectors are right, and only a signed store resends
   * it.
   */
  stored(change: Change, repairs: boolean, wasClaimed: boolean, replaces: boolean): void {
    const { replica } = this
    if (replaces && replica.signing === null) return void (replica.auditCounts.mended += 1)
    const { author, seq, name, from } = change
    const isImported = from === 0
    // This host may have dropped a cell before it learned that the name was extended (`Resends.addIfDropped`).
    const isOutlived = name.expiry !== null && name.expiry.expire !== change.expire
    const isRepair = repairs || isOutlived || replica.sessions.of(from)?.audit.findsHoles === true
    if (!isImported && !isRepair && author !== replica.own) {
      // A host whose clock is ahead may have dropped the name already. It then rightly claims that
      // every host holds the name's changes.
      if (!replica.lifetimes.isOver(name, replica.limits.skewMsMax)) this.withdraw(author, seq)
      return
    }
    if (isImported && !wasClaimed) return
    if (wasClaimed) replica.auditCounts.mended += 1
    if (this.couldCircle(change)) return
    for (const { number, sends, peer, sender } of replica.sessions) {
      if (number !== from && sends && peer?.covers(author, seq) === true) sender.backlog.resend(change)
    }
  }

  /**
   * Whether a cell or a quote belongs to an earlier use that is over, so that each peer would drop it again. If
   * that use lives on, the change that joins it to the next resends it.
   */
  private couldCircle(change: Change): boolean {
    const [{ lifetimes }, { name: { kind }, expire }] = [this.replica, change]
    return lifetimes.isOfEarlierUse(change) && lifetimes.isPast(kind, undefined, expire)
  }

  /**
   * Forgets what this host and its peers are said to hold of an author, after a false claim. This
   * host's vector keeps only `seq`, the change that showed the claim to be false. ack-retry.ts
   * brings the entries back.
   */
  private withdraw(author: Author, seq: Seq): void {
    const { replica } = this
    this.misled += 1
    author.held.forget()
    replica.note(author, seq)
    for (const session of replica.sessions) {
      // Held-back changes wait for a vector entry that is forgotten now, so send them.
      session.sender.backlog.release()
      session.peer?.forget(author)
      if (author.host === replica.own.host) renewRangeCheck(session)
    }
  }
}
