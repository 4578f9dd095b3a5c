/**
 * Defines what a node shows of its members, and how it calls its mesh. The mesh itself (`mesh.ts`)
 * needs Node.js, so web pages do not load it.
 */
import type { Core } from '../../../lib/host/core/core.js'
import type { Membership } from '../../../lib/host/members/membership.js'
import type { DialInput } from '../../dial/actions.js'
import type { Connection } from '../../../lib/transport/connection.js'
import type { Links } from '../links/links.js'
import type { Transports } from '../links/transports.js'

/** A host on the member list. */
export type Member = {
  host: string
  /**
   * `there`: the host is heard, directly or through others. `closed`: it has closed, and its last
   * writes have arrived here. `missing`: it has crashed, or no links lead to it.
   *
   * When a connection breaks, a running member can be `missing` for a moment.
   */
  state: 'there' | 'missing' | 'closed'
  /** When the state began, in milliseconds since 1970. For `missing`, its last sign of life. */
  since: number
  /** The addresses at which other members dial the host. */
  uris: string[]
}

/** A member after a change. The state `left` means that it is no longer on the list. */
export type MemberUpdate = Omit<Member, 'state'> & { state: Member['state'] | 'left' }

/**
 * `address`: the node has no address to tell, and needs `advertise`. `untrusted`: a peer is no
 * member, because the network has no key. `membersMax`: the list is full. `unreachable`: a member
 * runs, but this node cannot dial it.
 */
export type MeshProblem = 'address' | 'untrusted' | 'membersMax' | 'unreachable'

/** What the mesh needs of its node. */
export type MeshContext = {
  core: Core
  membership: Membership
  links: Links
  transports: Transports
  /** Whether the node tells its addresses and dials members. Otherwise it only keeps the list. */
  isActive: boolean
}

/** The mesh of a node. */
export interface NodeMesh {
  /** See `GossipNode.members`. */
  members(): Member[]
  /** See `GossipNode.remove`. */
  remove(host: string): boolean
  /**
   * Keeps a member that a DNS name of many hosts may lead to. Returns whether it is kept, or will be
   * after the actions in progress.
   */
  keepMember(host: string): boolean
  /** Follows the inputs of the node's `Dial`, after `Dial` has handled each. */
  observe(input: DialInput<Connection>): void
}
