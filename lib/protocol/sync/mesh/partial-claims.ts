/**
 * Decides what a session can claim while it holds changes back.
 *
 * 1. It claims the entries that those changes do not affect. The peer needs that to acknowledge
 *    superseded changes, for which its other peers wait.
 * 2. While a full claim is due, it works in *rounds*. A round begins when all was sent that is not
 *    held back, and ends when the peer has acknowledged the rest. The peer then holds all that this
 *    host held at the round's start, as after a full pass. A claim without entries says so.
 * 3. A `have` is a *checkpoint* if the peer was sent, or has acknowledged, all that this host held at
 *    the checkpoint before. The member list waits for checkpoints.
 */
import type { Author } from '../../log/author.js'
import type { Seq } from '../../log/seq-set.js'
import type { Have } from '../../wire/message.js'
import type { Session } from '../session.js'

export class PartialClaims {
  /** The seqs that the peer must acknowledge in this round; null if none is under way. */
  private round: Map<Author, Seq> | null = null
  /** The end of the log at the last checkpoint. */
  private checkpoint = 0
  /** For each `have` that was built while changes were held back: whether it is a checkpoint. */
  private checkpoints: WeakMap<Have, boolean> | null = null

  constructor(private readonly session: Session) {}

  get isRoundOver(): boolean {
    if (this.round === null) return false
    for (const [author, seq] of this.round) if ((this.session.peer?.held(author)?.have ?? 0) < seq) return false
    return true
  }

  /** Whether held-back changes keep the peer from acknowledging this host's writes. */
  get blocksOwnWrites(): boolean {
    const { peer, sender: { backlog: { heldBack } }, replica: { own } } = this.session
    if (!heldBack.supersedesOthers) return false
    // The peer needs no claim if it is sent each seq.
    let last = peer?.held(own)?.have ?? 0
    own.series.after(last, ({ seq }) => {
      if (seq === last + 1) last = seq
      return seq === last
    })
    return last < own.told
  }

  /** Whether a claim about an author is true, and of use. */
  canClaim(author: Author): boolean {
    const { peer, withholds, sender: { backlog: { heldBack } } } = this.session
    return !withholds && !heldBack.has(author) && !heldBack.supersedesOthers && (peer?.held(author)?.have ?? 0) < author.told
  }

  isCheckpoint(have: Have): boolean {
    return this.checkpoints?.get(have) ?? (have.wait !== true && (have.y ?? have.p) !== undefined)
  }

  /** Call with each `have` that follows all changes but the held-back ones. */
  served(have: Have): void {
    const { sender: { backlog: { heldBack } }, replica: { log } } = this.session
    if (heldBack.state === 'deferring') this.round ??= heldBack.seqs()
    const isCheckpoint = heldBack.from >= this.checkpoint
    if (isCheckpoint) this.checkpoint = log.end
    this.checkpoints ??= new WeakMap()
    this.checkpoints.set(have, isCheckpoint)
  }

  /** Call with the claim of a round. That is no checkpoint, because the last one may be younger than the round. */
  endRound(have: Have): void {
    this.round = null
    this.checkpoints?.set(have, false)
  }

  abandonRound(): void {
    this.round = null
  }

  /** Call when an author leaves the log. The peer will never acknowledge its changes. */
  forget(author: Author): void {
    this.round?.delete(author)
  }

  /** Call at each claim that no held-back change restricts. */
  claimed(): void {
    this.round = null
    this.checkpoint = this.session.replica.log.end
  }
}
