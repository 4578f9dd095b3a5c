/**
 * Says when an open session must check its timeouts, and which has passed. heartbeat.ts lists them.
 */
import type { GossipError } from '../../base/errors.js'
import { noHello, noProof, silentPeer } from '../../base/failures.js'
import type { Session } from './session.js'

/** A shared heartbeat notices silence, and a stream that waits for a frame is not stalled. */
export function hasTimeouts({ heartbeat, isReadOpen }: Session): boolean {
  return !heartbeat.isShared || !isReadOpen
}

export function deadlineOf(session: Session): number {
  const { gapRequests, heartbeat, replica: { eventBuffer } } = session
  const waitsEndAt = Math.min(eventBuffer?.stragglers.endsAt ?? Infinity, gapRequests?.deadlineAt ?? Infinity)
  return Math.min(hasTimeouts(session) ? heartbeat.deadlineAt : Infinity, waitsEndAt)
}

/** Ends the waits for missing events that are due. */
export function endWaits(session: Session, now: number): void {
  session.replica.eventBuffer?.stragglers.tick(now)
  session.gapRequests?.tick(now)
}

/** Returns the error that ends a session now; null if it may go on. */
export function timeoutOf(session: Session, now: number): GossipError | null {
  const { peerName: peer, handshake, heartbeat: { helloWait, aliveAt, timeoutAt }, replica: { limits: { helloMs, timeoutMs } } } =
    session
  if (helloWait?.isOver === true) return (handshake?.theirs == null ? noHello : noProof)({ peer, ms: helloMs })
  if (now < timeoutAt) return null
  return silentPeer({ peer, ms: Math.round(now - aliveAt), timeoutMs })
}
