/**
 * Checks that a peer's hello names this host's network.
 */
import { oneSigns, otherGeneration, otherNet } from '../../../base/connection-failures.js'
import type { Replica } from '../../replica/replica.js'
import { splitGeneration, type Generation } from '../../wire/generation.js'
import type { Greeting } from './handshake.js'

/** @throws GossipError `ERR_NET` for another net or generation, or if only one end is signed. */
export function checkNetwork({ host, net: told, features }: Greeting, replica: Replica): void {
  // This comes first: an unsigned host mostly lacks the net too, but setting it would not help.
  if (features.has('signed') === (replica.signing === null)) throw oneSigns({ peer: host })
  // A host without the feature has no generation, even if its operator has copied one into its net.
  const [text, generation] = features.has('renewed') ? splitGeneration(told ?? '') : [told, null]
  const net = text === '' ? null : text
  if (net !== replica.net) throw otherNet({ peer: host, theirs: netOf(net), ours: netOf(replica.net) })
  if (generation !== replica.generation) {
    throw otherGeneration({ peer: host, theirs: generationOf(generation), ours: generationOf(replica.generation) })
  }
}

function netOf(net: string | null): string {
  return net === null ? 'no net' : `the net "${net}"`
}

function generationOf(generation: Generation): string {
  return generation === null ? 'no generation' : `the generation ${generation}`
}
