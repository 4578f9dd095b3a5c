/**
 * Public API of `pull-gossip/node`: a host that listens, dials and reconnects, and its transports.
 */
// esbuild prints 70 characters of the first line that it cannot bundle, so this line is for users.
import 'node:net' // In a page, use 'pull-gossip/browser'.

export { createBus } from '../node/bus.js'
export type { BusPeer, NodeBus, NodeBusOptions } from '../node/bus.js'
export type { Channel, ChannelEvents, SendResult } from '../node/packets/channel.js'
export { createNode } from '../node/create.js'
export type { GossipNode } from '../node/node.js'
export type { Answerer, AskOptions } from '../node/packets/pending-questions.js'
export type { NodePeer } from '../node/links/peers.js'
export type { NodeEvents } from '../node/events.js'
export type { Member, MemberUpdate, MeshProblem } from '../node/mesh/members.js'
export type { NodeOptions } from '../node/options.js'
export { memory } from '../transports/memory.js'
export { tls } from '../transports/tls.js'
export type { Pem, TlsOptions } from '../transports/tls.js'
export { unix } from '../transports/unix.js'
export { ws } from '../transports/ws.js'
export type { AdmitResult, WebSocketOptions } from '../transports/ws.js'
export { tcp } from '../../lib/transport/tcp.js'
export type { Lookup } from '../../lib/transport/ip.js'
export type { Carrier, Connection } from '../../lib/transport/connection.js'
export type { Listener, OwnTransport, Refuse, SecuredTransport, Transport } from '../../lib/transport/transport.js'
export type { OnlySchema } from '../../lib/base/schema.js'
export type { Mismatch, RefusalReason } from '../node/links/link-refusals.js'
export type { InboundLimit } from '../dial/inbound-limits.js'
