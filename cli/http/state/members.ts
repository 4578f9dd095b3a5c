/**
 * Lists the members of a host's network.
 */
import type { Member } from '../../../addons/node/mesh/members.js'
import type { GossipNode } from '../../../addons/node/node.js'

/** A signed host may be in no mesh. It has no members then, and `node.members()` would throw. */
export function membersOf(node: GossipNode): Member[] {
  return node.links.mesh?.members() ?? []
}
