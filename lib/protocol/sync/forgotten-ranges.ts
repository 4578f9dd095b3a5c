/**
 * Decides whether a peer may lack changes that no acknowledgement lists.
 *
 * Beyond `rangesMax`, a vector entry forgets its lowest ranges. Claims usually close the gaps soon.
 * But after a start that has lost cells, no host may be able to. Both ends then list only the highest
 * ranges for good. Those stand for the lower ones only after the peer has answered the catch-up, and
 * while it refuses nothing.
 */
import type { Session } from './session.js'

/** Call it when the peer's first vector is complete. That one lists all ranges. */
export function beginProof({ peer, sends, sender }: Session): void {
  if (peer === null) return
  if (sends && peer.lacksForgotten) sender.requestAck()
  else peer.setProof('given')
}

/** Call it when this host's vector has forgotten some of its own writes, after a false claim. */
export function renewProof(session: Session): void {
  if (!session.serving) return
  session.peer?.setProof('due')
  session.sender.ackSender.question.forgetFirst()
  beginProof(session)
}

/** Call it when the peer has reported all refusals of the changes before the ping `echoedTo`. */
export function reviewProof({ peer, serving, sender, refusedByPeer }: Session, echoedTo: number): void {
  if (peer === null || !serving) return
  if (peer.proof === 'due' && !sender.ackSender.question.isFirstAnsweredBy(echoedTo)) return
  peer.setProof(refusedByPeer.size > 0 ? 'refusing' : 'given')
}
