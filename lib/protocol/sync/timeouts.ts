/**
 * Says when an open session must check its timeouts, and words the errors. heartbeat.ts lists them.
 */
import { sessionError, type GossipError } from '../../base/errors.js'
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
  const { name, handshake, heartbeat: { helloWait, aliveAt, timeoutAt }, replica: { limits: { helloMs, timeoutMs } } } = session
  if (helloWait?.isOver === true) {
    const problem = handshake?.theirs == null
      ? `sent no hello for ${helloMs} ms, so it may use another codec`
      : `did not prove that it knows the key for ${helloMs} ms`
    return sessionError('ERR_HELLO', `the peer ${problem}`)
  }
  if (now < timeoutAt) return null
  return sessionError(
    'ERR_TIMEOUT',
    `nothing was heard from ${name} for ${Math.round(now - aliveAt)} ms (timeoutMs ${timeoutMs})`
  )
}
