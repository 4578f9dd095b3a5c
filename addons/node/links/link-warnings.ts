/**
 * Warns of a node's failed links and lost packets, for programs without a listener.
 */
import { warnOfDial, warnOfFailure, type Warning } from '../../../lib/base/failure-warnings.js'
import { ownStream, rowOf, tooManyStreams } from '../../../lib/base/connection-failures.js'
import { shown } from '../../../lib/base/errors.js'
import { warnOnce } from '../../../lib/base/warn.js'
import type { NodeEvents } from '../events.js'

/** `core` is the host whose warnings are counted together. A closing node warns of no link. */
export type WarningNode = {
  readonly host: string
  readonly core: object
  readonly closing: Promise<void> | null
  hasListeners(event: 'backoff'): boolean
}

export function warnOfBackoff(node: WarningNode, ...[whom, { error, failures }]: NodeEvents['backoff']): void {
  // A node dials itself if a DNS name lists all hosts, which is normal.
  if (node.closing !== null || rowOf(error) === ownStream) return
  // A host that was met before may be away for long. Only an address at which none has answered is probably wrong.
  warnOfDial(error, whom.includes('://') ? failures : 0, warningOf(node, 'backoff', `has no link to ${whom}`))
}

export function warnOfRefusedLink(node: WarningNode, ...[why, address, error]: NodeEvents['refused']): void {
  if (node.closing !== null) return
  warnOfFailure(error ?? tooManyStreams({ limit: why }), warningOf(node, 'refused', `refused ${address ?? 'a connection'}`))
}

/** A program that listens to `backoff` handles its failed links itself. */
export function warnOfDisconnect(node: WarningNode, ...[host, error]: NodeEvents['disconnect']): void {
  if (node.closing !== null || error === null || node.hasListeners('backoff')) return
  warnOfDial(error, 0, warningOf(node, 'disconnect', `has no link to ${host}`))
}

/** A packet that was sent may have arrived, as one does that makes its receiver close. */
export function warnOfLostPacket(sender: object, ...[host, , wasSent]: NodeEvents['lost']): void {
  if (wasSent) return
  const text = `a packet for ${shown(host)} was never sent, and is lost, because no link to that host could carry it. ` +
    'Stay connected to the host with keep(), and close this node only while that host is connected.'
  warnOnce(sender, 'lost', text, 'listen to the event lost')
}

function warningOf({ host, core }: WarningNode, event: keyof NodeEvents, what: string): Warning {
  return { host: core, subject: `${host} ${what}`, hint: `listen to the event ${event}` }
}
