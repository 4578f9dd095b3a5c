/**
 * Checks that a peer's hello names this host's network.
 */
import { otherGeneration, otherNet } from '../../base/failures.js'
import type { Replica } from '../replica/replica.js'
import { splitGeneration } from '../wire/generation.js'
import type { Greeting } from './handshake.js'

/** @throws GossipError `ERR_NET` for another net or generation, or if only one end is signed. */
export function checkNetwork({ host, net: told, features }: Greeting, replica: Replica): void {
  // This comes first: an unsigned host mostly lacks the net too, but setting it would not help.
  if (features.has('signed') === (replica.signing === null)) {
    const [theirs, ours] = replica.signing === null ? ['the option signed', 'none'] : ['no option signed', 'one']
    throw otherNet({ peer: host, theirs, ours })
  }
  // A host without the feature has no generation, even if its operator has copied one into its net.
  const [text, generation] = features.has('renewed') ? splitGeneration(told ?? '') : [told, null]
  const net = text === '' ? null : text
  if (net !== replica.net) throw otherNet({ peer: host, theirs: named('net', net), ours: named('net', replica.net) })
  if (generation !== replica.generation) {
    throw otherGeneration({ peer: host, theirs: named('generation', generation), ours: named('generation', replica.generation) })
  }
}

function named(option: string, value: string | null): string {
  return value === null ? `no ${option}` : `the ${option} "${value}"`
}
