/**
 * Creates the adapter for Socket.IO from a node.
 */
import type { Adapter } from 'socket.io-adapter'
import type { EventMap } from '../../lib/host/bus/bus.js'
import { check, checkOptions, hasCalls, whole } from '../../lib/base/option-rules.js'
import { coreRules } from '../../lib/host/core/options.js'
import { misuse } from '../../lib/base/errors.js'
import type { GossipNode } from '../node/node.js'
import { Cluster } from './socket-io-cluster.js'
import { isSupported, NamespaceAdapter, type Namespace } from './socket-io-namespace.js'

/** The options of `createAdapter`. */
export type AdapterOptions = {
  /** A server hears only those with the same key, of 1–64 bytes. Default `socket.io`. */
  key?: string | undefined
  /** Milliseconds between the heartbeats of a server. Default 5,000. */
  heartbeatInterval?: number | undefined
  /** Milliseconds of silence after which a server is no longer waited for. Default 10,000. */
  heartbeatTimeout?: number | undefined
}

/**
 * Returns an adapter for any number of servers: `new Server({ adapter: createAdapter(node) })`. If a
 * message cannot be sent or was missed, the node emits `error`; without a listener, the process warns.
 *
 * - `ERR_SIZE`: a message has over 8 MiB as JSON, with binary data in base64. `ERR_FULL`: unsent
 *   messages have reached `bufferBytesMax`, or the store is full. Only local clients get it.
 * - `ERR_OPTION`: a message, an answer or a fetched `socket.data` has a BigInt or a circular
 *   reference. No other server gets it, and a request times out.
 * - `ERR_LOST`: this server has missed messages, for example after a long network split.
 *
 * If a server is killed, the others stop waiting for its answers after a second if they were
 * directly connected to it, and otherwise after `heartbeatTimeout`. If it had already passed a
 * broadcast to its clients, their acknowledgements time out. A late broadcast is delivered even if
 * its acknowledgements have timed out, but a volatile message is dropped after a second.
 *
 * Unlike with the Redis adapter, `socketsJoin` and `socketsLeave` act on local sockets immediately,
 * `io.local` with acknowledgements resolves, and an invalid Date in `serverSideEmit` or
 * `socket.data` becomes null.
 *
 * @throws GossipError `ERR_OPTION`, also if Socket.IO is older than 4.5, and from `new Server` with
 * `connectionStateRecovery`.
 * @example
 * ```js
 * import { Server } from 'socket.io'
 * import { createNode } from 'pull-gossip/node'
 * import { createAdapter } from 'pull-gossip/socket.io'
 *
 * const node = createNode({ host: 'web1' }) // Add `listen` and `connect` for other servers.
 * const io = new Server({ adapter: createAdapter(node) })
 * io.emit('news', 'for the clients of all servers')
 * console.log(await io.of('/').adapter.serverCount()) // prints: 1
 * await node.close()
 * ```
 */
export function createAdapter<E extends EventMap<E>>(node: GossipNode<E>, options: AdapterOptions = {}): typeof Adapter {
  check('the first argument of createAdapter', ['a node of createNode', (value) => hasCalls(value, ['channel'])], node)
  checkOptions(options, { key: coreRules.net, heartbeatInterval: whole, heartbeatTimeout: whole }, 'createAdapter')
  const { key = 'socket.io', heartbeatInterval = 5_000, heartbeatTimeout = 10_000 } = options
  if (heartbeatTimeout <= heartbeatInterval) throw misuse('heartbeatTimeout must be longer than heartbeatInterval')
  if (!isSupported) throw misuse('createAdapter needs Socket.IO 4.5 or later, with socket.io-adapter 2.4: upgrade socket.io')

  const clusters = new WeakMap<object, Cluster>()
  const clusterOf = ({ server }: Namespace): Cluster => {
    if (server.opts?.connectionStateRecovery) throw misuse('this adapter keeps no sessions: remove connectionStateRecovery')
    const cluster = clusters.get(server) ?? new Cluster(node, { key, heartbeatInterval, heartbeatTimeout })
    clusters.set(server, cluster)
    return cluster
  }
  return class GossipAdapter extends NamespaceAdapter {
    constructor(nsp: Namespace) {
      super(nsp, clusterOf(nsp), node.core.time)
    }
  }
}
