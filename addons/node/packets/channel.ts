/**
 * Implements channels, which keep the packets of one part of a program apart from all others.
 */
import { Emitter, type Events } from '../../../lib/base/emitter.js'
import { EventNameCheck } from '../../../lib/base/event-name-check.js'
import type { Session } from '../../../lib/protocol/sync/session.js'
import type { Json } from '../../../lib/base/json.js'
import { isServerName } from '../../../lib/protocol/log/server-names.js'
import type { Packet } from '../../../lib/protocol/wire/message.js'
import { warnOfLostPacket } from '../links/link-warnings.js'

/**
 * What `send` of a channel did with a packet. Only a `queued` packet is sent.
 *
 * `full`: the host's queue is at `packetsMax` or `packetBytesMax`, and `drain` will follow. `away`:
 * the host is neither connected nor kept, or this node is closed. `refused`: the host has no
 * channels, or the channel is for servers and the host lacks the right `server`.
 */
export type SendResult = 'queued' | 'full' | 'away' | 'refused'

/** The events of a channel. In a listener, `this` is the channel. */
export type ChannelEvents = Events & {
  /** A listener threw. Without a listener here, the node emits the error. */
  error: [error: unknown]
  /** A host sent a packet on this channel. */
  message: [host: string, packet: Json]
  /** The queue for a host has space again. All channels and `node.send` share that queue. */
  drain: [host: string]
  /**
   * A queued packet did not arrive. If `sent` is true, it may have arrived: the link ended before
   * the confirmation.
   */
  lost: [host: string, packet: Json, sent: boolean]
}

const channelEvents = /* @__PURE__ */ new EventNameCheck<ChannelEvents>(
  'a channel',
  { message: 'news', drain: 'news', lost: warnOfLostPacket, error: 'ownRule' }
)

/** What a channel needs of its node. */
type Sender = {
  sendOn(channel: string, to: string | readonly string[], packet: Json): SendResult[]
  emitError(error: unknown): boolean
}

/** A channel for packets, returned by `node.channel(name)`. */
export class Channel extends Emitter<ChannelEvents> {
  /** @internal */
  protected override readonly eventNames = channelEvents
  /** @internal */
  constructor(readonly name: string, private readonly node: Sender) {
    super()
  }

  /**
   * Sends a packet (any JSON) to the channel of the same name at one host or at several. Delivery
   * is as for `node.send`. Returns the result, or one result for each host.
   *
   * @throws GossipError `ERR_OPTION` if the packet is not JSON, too deep or too large.
   */
  send(host: string, packet: Json): SendResult
  send(hosts: readonly string[], packet: Json): SendResult[]
  send(to: string | readonly string[], packet: Json): SendResult | SendResult[] {
    const results = this.node.sendOn(this.name, to, packet)
    return typeof to === 'string' ? results[0] as SendResult : results
  }

  override toJSON(): unknown {
    return { name: this.name }
  }

  /** @internal */
  override emitError(error: unknown): boolean {
    return super.emitError(error) || this.node.emitError(error)
  }
}

/**
 * Whether a packet may be sent in a session. A peer without the feature `channels` would take it
 * for a packet of `node.send`.
 */
export function canCarry({ peer, permit }: Session, { ch: channel }: Packet): boolean {
  if (channel === undefined) return true
  return peer?.greeting.features.has('channels') === true && (!isServerName(channel) || permit?.checkServer() !== false)
}
