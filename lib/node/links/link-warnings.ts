/**
 * Passes a node's failed links to the rule of warnings, if the user has no listener for them.
 */
import { warnOfDial, warnOfFailure, type Warning } from '../../base/failure-warnings.js'
import { ownStream, rowOf, tooManyStreams } from '../../base/connection-failures.js'
import { shown } from '../../base/errors.js'
import { warnOnce } from '../../base/warn.js'
import type { NodeEvents } from '../events.js'

/** `core` is the host whose warnings are counted together. */
type Node = { readonly host: string; readonly core: object; hasListeners(event: keyof NodeEvents): boolean }

/** Call it with each event of a node. */
export function warnOfLinks<Event extends keyof NodeEvents>(node: Node, event: Event, args: NodeEvents[Event]): void {
  if (node.hasListeners(event)) return
  const warning = (what: string): Warning => (
    { host: node.core, subject: `${node.host} ${what}`, hint: `listen to the event ${event}` }
  )
  if (event === 'backoff') {
    const [whom, { error, failures }] = args as NodeEvents['backoff']
    // A node dials itself if a DNS name lists all hosts, which is normal.
    if (rowOf(error) === ownStream) return
    // A host that was met before may be away for long. Only an address at which none has answered is probably wrong.
    warnOfDial(error, whom.includes('://') ? failures : 0, warning(`has no link to ${whom}`))
  } else if (event === 'refused') {
    const [why, address, error = tooManyStreams({ limit: why })] = args as NodeEvents['refused']
    warnOfFailure(error, warning(`refused ${address ?? 'a connection'}`))
  } else if (event === 'disconnect' && !node.hasListeners('backoff')) {
    const [host, error] = args as NodeEvents['disconnect']
    if (error !== null) warnOfDial(error, 0, warning(`has no link to ${host}`))
  }
}

/** A packet that was sent may have arrived, as one does that makes its receiver close. */
export function warnOfLostPacket(sender: object, host: string, _: unknown, wasSent: boolean): void {
  if (!wasSent) warnOnce(sender, 'lost', `a packet for ${shown(host)} was never sent, and is lost.`, 'listen to the event lost')
}
