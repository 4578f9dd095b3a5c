/**
 * Checks that the message of a timeout, or the warning about a stuck wait, tells the truth.
 */
import { silentMs } from './calls.js'
import type { Host } from './host.js'

/** What a message may claim, and when that is true. `peer` is the name in the claim. */
const claims: readonly [RegExp, (host: Host, peer: string) => boolean][] = [
  [
    /"([^"]+)" is not connected/g,
    (host, peer) => host.expected.possibly.map(shortName).includes(peer) && endsTo(host, peer).length === 0
  ],
  [/"([^"]+)" has stopped answering/g, (host, peer) => endsTo(host, peer).some(({ quietMs }) => quietMs >= silentMs)],
  [/"([^"]+)" (?:is still syncing|has not confirmed)/g, (host, peer) => endsTo(host, peer).length > 0],
  [/No peer is connected/g, (host) => host.openEnds.every(({ peer }) => peer === null)],
  [/Nothing has answered/g, (host) => host.openEnds.some(({ peer }) => peer === null)],
  [/clocks?\b/g, (host) => host.openEnds.some(({ far }) => far !== null && far.now() !== host.now())]
]

/** Returns what is wrong with a message about a wait of `host`. */
export function faultsOfMessage(host: Host, message: string): string[] {
  const faults = claims.flatMap(([pattern, isTrue]) => {
    return [...message.matchAll(pattern)].filter(([, peer = '']) => !isTrue(host, peer)).map(([claim]) =>
      `wrongly says '${claim}'`
    )
  })
  return [...faults, ...omissionsOf(host, message)].map((fault) => `${fault}: ${message}`)
}

/** A message must not hide that the only stream has failed. */
function omissionsOf({ ends, openEnds }: Host, message: string): string[] {
  const last = [...ends].sort((a, b) => a.endedAt - b.endedAt).at(-1)
  if (openEnds.length === 0 && last?.isAwaited === true && last.error !== null && message.includes('ready'))
    return message.includes(last.error.message) ? [] : ['hides the last failure']
  return []
}

/** A host's name as messages print it: without a query, which may be secret. */
export function shortName(host: string): string {
  return host.replace(/\?.*/, '')
}

function endsTo({ openEnds }: Host, host: string): Host['ends'] {
  return openEnds.filter(({ peer }) => peer !== null && shortName(peer) === host)
}
