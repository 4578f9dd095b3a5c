/**
 * Defines the events of a node.
 *
 * A host is "kept" if the node stays connected to it, after `connect` or `keep`.
 */
import type { Events } from '../../lib/base/emitter.js'
import type { GossipError, SessionError } from '../../lib/base/errors.js'
import { EventNameCheck } from '../../lib/base/event-name-check.js'
import type { Json } from '../../lib/base/json.js'
import { warn } from '../../lib/base/warn.js'
import type { RefusalReason } from './links/link-refusals.js'
import { warnOfBackoff, warnOfDisconnect, warnOfLostPacket, warnOfRefusedLink, type WarningNode } from './links/link-warnings.js'
import type { MemberUpdate, MeshProblem } from './mesh/members.js'

/** The events of a node. In a listener, `this` is the node. */
export type NodeEvents = Events & {
  /** A listener threw, or the node cannot listen at an address. */
  error: [error: unknown]
  /** The node now listens at this address. */
  listening: [uri: string]
  /**
   * A new host is connected. `uri` is the dialled address, or else the one that the host
   * advertises.
   */
  connect: [host: string, uri: string | null]
  /** A host that is not kept has lost its link. `error` is null after a normal end. */
  disconnect: [host: string, error: SessionError | null]
  /** A kept host that had lost its link is connected again. */
  reconnect: [host: string, uri: string | null]
  /**
   * A dial failed, or the link to a kept host broke. The next dial is in `waitMs`. `whom` is the
   * host, or its address while the host is unknown. `error` is null if the peer closed normally, or
   * if another host answered.
   */
  backoff: [whom: string, wait: { waitMs: number; failures: number; error: SessionError | null }]
  /** A host sent a packet. */
  message: [host: string, packet: Json]
  /** The queue for a host has space again, after `send` refused a packet. */
  drain: [host: string]
  /**
   * A queued packet did not arrive. If `sent` is true, it may have arrived: the link ended before
   * the confirmation.
   */
  lost: [host: string, packet: Json, sent: boolean]
  /**
   * An inbound connection was refused: a limit is reached, or the two hosts do not match, as with a
   * wrong key.
   *
   * A mismatch has an `error`, and is emitted once in ten minutes for each address and reason. The
   * refused node emits `backoff` with the same error code.
   */
  refused: [why: RefusalReason, address: string | null, error?: GossipError]
  /** Another member has appeared or left, or its state or addresses have changed. */
  member: [member: MemberUpdate]
  /**
   * The mesh is incomplete, and `message` says what to do. Emitted once for each problem. Without a
   * listener, it becomes a process warning.
   */
  meshProblem: [problem: MeshProblem, message: string]
  /** @internal Like `refused`, but emitted every time, and a listener silences no warning. */
  refusal: [why: RefusalReason]
}

/** @internal */
export const nodeEvents = /* @__PURE__ */ new EventNameCheck<NodeEvents, WarningNode>(
  'a node',
  {
    listening: 'news',
    connect: 'news',
    disconnect: warnOfDisconnect,
    reconnect: 'news',
    backoff: warnOfBackoff,
    message: 'news',
    drain: 'news',
    lost: warnOfLostPacket,
    refused: warnOfRefusedLink,
    member: 'news',
    meshProblem: (_, __, message) => warn(message),
    error: 'ownRule',
    refusal: 'internal'
  },
  'The events about data, such as "change", are on node.store, and those that hosts emit are on node.bus.'
)
