/**
 * Runs the *range check*, which decides whether a peer may lack changes that no acknowledgement lists.
 *
 * Beyond `rangesMax`, a vector entry forgets its lowest ranges. Claims usually close the gaps soon.
 * But after a start that has lost cells, no host may be able to. Both ends then list only the highest
 * ranges for good. Those stand for the lower ones only after the peer has answered the catch-up, and
 * while it refuses nothing.
 */
import type { Session } from '../session.js'

/** Call it when the peer's first vector is complete. That one lists all ranges. */
export function beginRangeCheck({ peer, sends, sender }: Session): void {
  if (peer === null) return
  if (sends && peer.lacksForgotten) sender.requestAck()
  else peer.setRangeCheck('passed')
}

/** Call it when this host's vector has forgotten some of its own writes, after a false claim. */
export function renewRangeCheck(session: Session): void {
  if (!session.serving) return
  session.peer?.setRangeCheck('due')
  session.sender.ackSender.ackRequest.forgetFirst()
  beginRangeCheck(session)
}

/** Call it when the peer has reported all refusals of the changes before the ping `echoedTo`. */
export function continueRangeCheck({ peer, serving, sender, refusedByPeer }: Session, echoedTo: number): void {
  if (peer === null || !serving) return
  if (peer.rangeCheck === 'due' && !sender.ackSender.ackRequest.isFirstAnsweredBy(echoedTo)) return
  peer.setRangeCheck(refusedByPeer.size > 0 ? 'refusing' : 'passed')
}
