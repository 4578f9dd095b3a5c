/**
 * Words the warnings about lost writes. `LostWrites` decides when one is due.
 */
import { withoutUserAndQuery } from '../../base/redact-address.js'
import { failureText } from './last-failure.js'
import { shownPeersMax } from './why-waiting.js'

/** Stands for a peer that never said its name, on a stream without an `id`. */
export const unknownPeer = 'the peer'

/** The writes of `host` have not reached `peers`. */
export type Loss = { host: string; peers: readonly string[]; failure: Error | undefined; canBeVisitors: boolean }

const visitorAdvice = ' For a peer that is only a visitor, pass `expected: false` to createStream.'

export function lossAtClose({ host, peers, failure, canBeVisitors }: Loss, cause: string): string {
  return `"${host}" has closed before ${listOf(peers)} confirmed its latest writes, so they may be lost. ${cause}` +
    `${failureText(failure)} To keep such writes, use a journal, or close only after a peer has confirmed them in settled(). ` +
    `To handle the loss yourself, listen for the event undelivered.${canBeVisitors ? visitorAdvice : ''}`
}

/** Completes the sentence of `warnBeforeExit`. */
export function lossAtExit({ host, peers, failure, canBeVisitors }: Loss): string {
  return `the latest writes of "${host}" may be lost: it is not connected to ${listOf(peers)}.${failureText(failure)} ` +
    `Connect, and await settled() before the process ends.${canBeVisitors ? visitorAdvice : ''}`
}

function listOf(peers: readonly string[]): string {
  const names = peers.slice(0, shownPeersMax).map((
    one
  ) => (one === unknownPeer ? 'its peer' : `peer "${withoutUserAndQuery(one)}"`))
  return [...names, ...peers.length > names.length ? [`${peers.length - names.length} more`] : []].join(' and ')
}
