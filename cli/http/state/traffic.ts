/**
 * Lists the peers of a host.
 */
import type { GossipNode, NodePeer } from '../../../addons/node/node.js'

/**
 * Returns the connected, kept and expected hosts. A host that was never met appears by its address.
 */
export function peersOf(node: GossipNode): NodePeer[] {
  const known = node.peers()
  const hosts = new Set(known.map(({ host }) => host))
  const expected = node.store.peers().filter(({ host, connected }) => !connected && !hosts.has(host))
  return [...known, ...expected.map((peer) => ({ ...peer, uri: null, kept: false, keptThere: null, packets: 0 }))]
}
