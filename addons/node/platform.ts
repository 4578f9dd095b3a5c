/**
 * Defines what a node needs of its platform: Node.js (`create.ts`) or a browser (`browser/`).
 */
import type { GivenLimits } from '../../lib/base/limits.js'
import type { Journal } from '../../lib/protocol/persistence/journal.js'
import type { Transport } from '../../lib/transport/transport.js'
import type { MeshContext, NodeMesh } from './mesh/members.js'
import type { NodeOptions } from './options.js'

export type AddressUse = 'dial' | 'listen'

/** What differs between Node and a browser. */
export interface Platform {
  /** Returns the default transports, by scheme. */
  transports(): Record<string, Transport>
  /** Returns the full form of an address, with its scheme. Throws `ERR_OPTION` if it is invalid. */
  address(given: unknown, use: AddressUse): string
  /** Throws `ERR_OPTION` if a node with these options must not listen at this address. Returns true if it has no guard. */
  checkListener?(uri: string, transport: Transport, options: NodeOptions): boolean | void
  /** Opens the journal for a string in the option `journal`. */
  journal(name: string, limits: GivenLimits | undefined): Journal
  /** Creates the mesh of a node. A browser has none. */
  mesh?(context: MeshContext): NodeMesh
  /** Shows an error to the developer, without ending the program. */
  warn(error: unknown): void
  /** Calls `wake` whenever the network may be back. Returns a function that cancels this. */
  onWake?(wake: () => void): () => void
}
