/**
 * Creates nodes in Node.js, with TCP, Unix sockets, WebSockets and journals in folders.
 */
import { stackOf } from '../../lib/base/errors.js'
import type { AnyEvents, EventMap } from '../../lib/host/bus/bus.js'
import type { WithSigned } from '../../lib/host/core/signed-part.js'
import type { OnlySchema, Schema } from '../../lib/base/schema.js'
import { journalIn } from '../journal/open.js'
import { Mesh } from './mesh/mesh.js'
import { nodeNetwork } from './default-transports.js'
import type { GossipNode } from './node.js'
import type { NodeOptions } from './options.js'
import type { Platform } from './platform.js'
import { ProcessNode } from './process-node.js'
import { refuseUnguarded } from './protected-mode.js'

export const nodePlatform: Platform = {
  ...nodeNetwork,
  checkListener: refuseUnguarded,
  mesh: (context) => new Mesh(context),
  journal: (folder, limits) => journalIn(folder, { limits }),
  // Node prints no stack if it is given the error itself.
  warn: (error) => {
    process.emitWarning(stackOf(error), 'PullGossipWarning')
  }
}

/**
 * Creates a node, which immediately starts to listen and to dial. `E` describes the events of its
 * bus: `{ call: [from: string, ms: number] }`. `S` describes its names and values. Pass either, or
 * both as `<E, S>`.
 *
 * @throws GossipError `ERR_OPTION` for an unknown or invalid option, or if the node would listen
 * beyond the loopback without a guard; `ERR_PEERS` if `connect` exceeds `outboundMax`; `ERR_LOCKED`,
 * `ERR_JOURNAL` or `ERR_DISK` for an unusable journal.
 * @example
 * ```ts
 * import { createNode } from 'pull-gossip/node'
 *
 * const alpha = createNode({ host: 'alpha', listen: 'tcp://127.0.0.1:4000' })
 * const beta = createNode({ host: 'beta', connect: 'tcp://127.0.0.1:4000' })
 * beta.store.counter('calls').increment()
 * await beta.store.settled()
 * console.log(alpha.store.counter('calls').value) // prints: 1
 * await Promise.all([alpha.close(), beta.close()])
 * ```
 */
export function createNode<S = never>(
  options: NodeOptions | WithSigned<NodeOptions>,
  ...none: OnlySchema<S>
): GossipNode<AnyEvents, Extract<S, Schema>>
/**
 * Creates a node whose bus has the events `E`, and whose store has the names `S`.
 *
 * @example
 * ```ts
 * import { createNode } from 'pull-gossip/node'
 *
 * const alpha = createNode({ host: 'alpha', listen: 'tcp://127.0.0.1:4000' })
 * const beta = createNode({ host: 'beta', connect: 'tcp://127.0.0.1:4000' })
 * beta.store.counter('calls').increment()
 * await beta.store.settled()
 * console.log(alpha.store.counter('calls').value) // prints: 1
 * await Promise.all([alpha.close(), beta.close()])
 * ```
 */
export function createNode<E extends EventMap<E> = AnyEvents, S extends Schema = Schema>(
  options: NodeOptions | WithSigned<NodeOptions>
): GossipNode<E, S>
export function createNode(options: NodeOptions | WithSigned<NodeOptions>, ..._: never[]): GossipNode {
  return new ProcessNode(options as NodeOptions, nodePlatform)
}
