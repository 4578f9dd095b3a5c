/**
 * Replaces the keys of a host that may have open sessions.
 */
import { formerKey } from '../../../base/connection-failures.js'
import type { Replica } from '../../replica/replica.js'
import type { Session } from '../session.js'
import type { Handshake } from './handshake.js'

/** Ends each session whose peer has proved none of the new keys. `handshakes` is null for no key. */
export function rekey({ accessControl, sessions }: Replica, handshakes: (() => Handshake) | null): void {
  accessControl.setHandshake(handshakes)
  for (const session of [...sessions]) rekeySession(session)
}

function rekeySession(session: Session): void {
  const next = session.replica.accessControl.handshake?.() ?? null
  if (session.handshake?.rekey(next) ?? next === null) return session.wake()
  // Nodes redial, and prove their keys anew. Other streams would end unnoticed without an error.
  if (session.extension === null) session.fail(formerKey({ peer: session.peerName }))
  else session.close('unkept')
}
