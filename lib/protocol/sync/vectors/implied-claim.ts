/**
 * Decides whether the changes that a session has sent imply its next claim, which can then wait.
 *
 * If a peer was sent every change since the last claim, it holds them without a gap, and knows that
 * this host holds them too. A `have` would tell it nothing.
 *
 * A wrong guess costs only time, because it confirms nothing. The claim is sent after all if the
 * peer's vector shows a gap or a refusal, or if an acknowledgement is overdue (ack-retry.ts).
 */
import { eventKind } from '../../kinds/event.js'
import type { Replica } from '../../replica/replica.js'
import type { VectorEntry } from '../../wire/parse.js'
import { gaugeFeature } from './gauge.js'
import type { Session } from '../session.js'

export class ImpliedClaim {
  /** `unsentMoves` at the last claim of everything; null if the next claim is needed in any case. */
  private unsentAtClaim: number | null = null
  private receivedAtClaim = 0

  constructor(private readonly session: Session) {}

  /** Whether the claim is implied. That means something only once all changes were sent. */
  get isImplied(): boolean {
    const { counts, sender: { ackSender }, replica } = this.session
    // A change that was replaced before it was sent leaves a gap. One that was received needs its acknowledgement.
    if (this.unsentAtClaim !== this.unsentMoves(replica.log.moves) || this.receivedAtClaim !== counts.changesIn) return false
    return !hasEvents(replica) && !ackSender.ackRequest.needsPing
  }

  /** Call at each claim of everything, with `log.moves` of its vector. */
  claimed(moves: number): void {
    const { session } = this
    this.unsentAtClaim = needsEveryClaim(session) || this.isHindered ? null : this.unsentMoves(moves)
    this.receivedAtClaim = session.counts.changesIn
  }

  /** Call after each `have` of the peer. Only a claim can close a gap in its entries. */
  acknowledged(entries: readonly VectorEntry[]): void {
    if (this.isHindered || entries.some(({ dots }) => dots.length > 0)) this.unsentAtClaim = null
  }

  /** Whether a refusal or another obstacle would keep `AckRetry` from correcting a wrong guess. */
  private get isHindered(): boolean {
    return this.session.sender.ackSender.ackRetry.isHindered
  }

  /**
   * Stays the same as long as one change is sent for each move of the vector. A jump counts as a
   * move too, because a vector entry ends at a live change, and may never have stated the seqs between.
   */
  private unsentMoves(moves: number): number {
    const { counts, replica: { log } } = this.session
    return moves + log.jumps - counts.changesOut
  }
}

/** Readers of events wait for claims, and writers for acknowledgements, even behind a host that only relays the events. */
export function hasEvents({ events, log }: Replica): boolean {
  return events !== null || log.names.groups.has(eventKind)
}

/** Member lists, signed digests and a group's anchors follow the claims. A group's member asks for the gauge. */
function needsEveryClaim({ members, signed, audit, peer }: Session): boolean {
  return members !== null || signed !== null || audit.features.includes(gaugeFeature) ||
    peer?.greeting.features.has(gaugeFeature) === true
}
