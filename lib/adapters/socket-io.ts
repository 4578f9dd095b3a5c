/**
 * Public API of `pull-gossip/socket.io`: an adapter that joins the Socket.IO servers of all nodes
 * in a network. Only this entry loads the package `socket.io-adapter`, which Socket.IO installs.
 */
import { ClusterAdapterWithHeartbeat, MessageType } from 'socket.io-adapter'
import type { Adapter, ClusterMessage, ClusterResponse } from 'socket.io-adapter'
import type { EventMap } from '../host/bus/bus.js'
import { check, checkOptions, coreRules, hasCalls, whole } from '../host/core/options.js'
import { misuse } from '../base/errors.js'
import { serverPrefix } from '../protocol/log/server-names.js'
import type { GossipNode } from '../node/node.js'
import { Roster } from './socket-io-roster.js'
import { MessageTopic } from './socket-io-topic.js'

/** The options of `createAdapter`. */
export type AdapterOptions = {
  /** A server hears only those with the same key, of 1–64 bytes. Default `socket.io`. */
  key?: string | undefined
  /** Milliseconds between the heartbeats of a namespace. Default 5,000. */
  heartbeatInterval?: number | undefined
  /** Milliseconds of silence after which a server is no longer waited for. Default 10,000. */
  heartbeatTimeout?: number | undefined
}

/** `to` is the adapter whose request a response answers. */
type Message = (ClusterMessage | ClusterResponse) & { to?: string }
type Heartbeat = MessageType.INITIAL_HEARTBEAT | MessageType.HEARTBEAT
type Namespace = { name: string; server: { opts: { connectionStateRecovery?: unknown } } }

const { INITIAL_HEARTBEAT, HEARTBEAT, ADAPTER_CLOSE } = MessageType

/**
 * Returns the adapter for one server: `new Server({ adapter: createAdapter(node) })`. If a message
 * cannot be sent or was missed, the node emits `error`; without a listener, the process warns.
 *
 * @throws GossipError `ERR_OPTION`, also from `new Server` with `connectionStateRecovery`.
 */
export function createAdapter<E extends EventMap<E>>(node: GossipNode<E>, options: AdapterOptions = {}): typeof Adapter {
  check('the first argument of createAdapter', ['a node of createNode', (value) => hasCalls(value, ['channel'])], node)
  checkOptions(options, { key: coreRules.net, heartbeatInterval: whole, heartbeatTimeout: whole }, 'createAdapter')
  const { key = 'socket.io', heartbeatInterval = 5_000, heartbeatTimeout = 10_000 } = options
  if (heartbeatTimeout <= heartbeatInterval) throw misuse('heartbeatTimeout must be longer than heartbeatInterval')

  const adapters = new Map<string, GossipAdapter>()
  const publishAll = (type: Heartbeat): void => adapters.forEach((adapter) => adapter.announce(type))
  const roster = new Roster(node.core, heartbeatTimeout, {
    onLinkEnd: () => publishAll(HEARTBEAT),
    onGone: (server) => adapters.get(server.nsp)?.receive({ ...server, type: ADAPTER_CLOSE })
  })
  const topic = new MessageTopic<Message>(node, `${serverPrefix}socket.io/${key}`, (message, host) => {
    if (message.type === ADAPTER_CLOSE) roster.remove(message.uid)
    else roster.add(message, host)
    adapters.get(message.nsp)?.receive(message)
  })
  // A node skips the events that its first peer already holds, and so that peer's first heartbeat.
  node.core.once('sync', () => publishAll(INITIAL_HEARTBEAT))
  node.core.attach({
    close: () => {
      for (const adapter of adapters.values()) adapter.close()
      topic.close()
    }
  })

  class GossipAdapter extends ClusterAdapterWithHeartbeat {
    constructor(override readonly nsp: Namespace) {
      if (nsp.server.opts.connectionStateRecovery) throw misuse('this adapter keeps no sessions: remove connectionStateRecovery')
      super(nsp, { heartbeatInterval, heartbeatTimeout })
      adapters.set(nsp.name, this)
      for (const server of roster.of(nsp.name)) this.receive({ ...server, type: HEARTBEAT })
      this.announce(INITIAL_HEARTBEAT)
    }

    /** Does nothing. The constructor starts the adapter, because older servers omit this call. */
    override init(): void {}

    override close(): void {
      if (adapters.get(this.nsp.name) === this) adapters.delete(this.nsp.name)
      super.close()
    }

    announce(type: Heartbeat): void {
      this.publish({ type })
    }

    receive(message: Message): void {
      if ((message.to ?? this.uid) === this.uid) this.onMessage(message as ClusterMessage)
    }

    protected async doPublish(message: ClusterMessage): Promise<string> {
      // Only the user's own messages are worth an error after the node has closed.
      if (node.closing === null || 'data' in message) topic.publish(message)
      return ''
    }

    protected async doPublishResponse(to: string, response: ClusterResponse): Promise<void> {
      if (node.closing === null) topic.publish({ ...response, to })
    }
  }
  return GossipAdapter
}
