/**
 * Explains why changes between two hosts are refused, and what to do, for the log and for `health`.
 */
import type { PeerView } from '../../lib/host/core/peer-view.js'

/** Cause and advice, by refusal code. `at` is the refusing host. docs/reference/errors.md has details. */
const advice: Record<string, (at: string) => string> = {
  skew: (at) =>
    `the clock that wrote registers was more than a minute ahead of that of ${at}. Set it right: ` +
    `a node then writes them again within a minute. ${at} accepts registers of pages when its clock reaches their time`,
  room: (at) => `${at} is full: raise cellsMax, bytesMax or the heap there, let names expire, or renew the network`,
  share: (at) => `one host wrote more than ${at} accepts from a single host: find out why, or raise authorBytesMax there`,
  elements: (at) => `a set is full: remove elements, or raise elementsMax at ${at}`,
  authors: (at) => `raise authorsMax at ${at}`,
  unknown: (at) => `update ${at}, or raise unknownBytesMax there`,
  disk: (at) => `the journal of ${at} cannot be written: make room there`,
  signature: () => 'they were altered or forged on the way. Connect to another follower of their author',
  right: (at) => `the option authorize of ${at} does not allow them`
}

type Refusing = Pick<PeerView, 'host' | 'refused' | 'refusedByPeer'>

/** Returns one sentence for each refusal code that occurred, this host's refusals first. */
export function refusalsOf(own: string, { host, refused, refusedByPeer }: Refusing): string[] {
  const sentences = (codes: Record<string, number>, from: string, at: string): string[] =>
    Object.entries(codes)
      .filter(([code, count]) => count > 0 && code !== 'impostor')
      .map(([code]) => `${at} refuses changes that came from ${from} (${code}): ${adviceOn(code, at)}`)
  // Changes that `authorize` refuses here do not make this host incoherent.
  const { right: _, ...doubtful } = refused
  return [...sentences(doubtful, host, own), ...sentences(refusedByPeer, own, host)]
}

/** A peer can send any code, also `__proto__`. */
function adviceOn(code: string, at: string): string {
  const known = Object.hasOwn(advice, code) ? advice[code] : undefined
  return known?.(at) ?? 'set the same limits at every host, and update the older one'
}
