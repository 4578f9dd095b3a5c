/**
 * Checks that a peer's hello names this host's network.
 */
import { sessionError, untold } from '../../base/errors.js'
import type { Replica } from '../replica/replica.js'
import { otherGeneration, splitGeneration } from '../wire/generation.js'
import type { Greeting } from './handshake.js'

/** @throws GossipError `ERR_NET` for another net or generation, or if only one end is signed. */
export function checkNetwork({ host, net: told, features }: Greeting, replica: Replica): void {
  // This comes first: an unsigned host mostly lacks the net too, but setting it would not help.
  if (features.has('signed') === (replica.signing === null)) {
    throw refusal(`only one of ${host} and this host signs its changes (the option signed)`)
  }
  // A host without the feature has no generation, even if its operator has copied one into its net.
  const [text, generation] = features.has('renewed') ? splitGeneration(told ?? '') : [told, null]
  const net = text === '' ? null : text
  if (net !== replica.net) throw refusal(`${host} belongs to ${named(net)}, we to ${named(replica.net)}`)
  if (generation !== replica.generation) {
    throw refusal(`${otherGeneration(host, generation, replica.generation)}: each host needs that of the latest renewal`)
  }
}

function refusal(problem: string): Error {
  return sessionError('ERR_NET', problem, untold)
}

function named(net: string | null): string {
  return net === null ? 'no net' : `net "${net}"`
}
