/**
 * Queues a node's packets, in one bounded `PacketOutbox` for each host.
 */
import { PacketOutbox, type PendingPacket } from './outbox.js'
import { misuse } from '../../../lib/base/errors.js'
import { flawIn, textOf, type Json } from '../../../lib/base/json.js'
import type { Limits } from '../../../lib/base/limits.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { bytesOf } from '../../../lib/base/utf8.js'
import type { Packet } from '../../../lib/protocol/wire/message.js'

export class PacketQueues {
  readonly #outboxes = new Map<string, PacketOutbox>()

  constructor(
    private readonly limits: Limits,
    /** Called when a host's queue has space again, after it refused a packet. */
    private readonly onDrain: (host: string) => void
  ) {}

  /** Returns the hosts that have a queue. */
  hosts(): string[] {
    return [...this.#outboxes.keys()]
  }

  /** Returns a host's queue. It exists from the first packet until `drop`. */
  outbox(host: string): PacketOutbox | null {
    return this.#outboxes.get(host) ?? null
  }

  /**
   * Validates and copies a packet, so that later changes by the caller have no effect. `fields`
   * are added to its frame.
   *
   * @throws GossipError `ERR_OPTION` if it is not JSON, is nested too deeply, or exceeds
   * `packetBytesMax`.
   */
  prepare(packet: unknown, fields: Omit<Packet, 'm'> = {}): PendingPacket {
    const { packetBytesMax, depthMax } = this.limits
    const text = textOf(packet, packetBytesMax, depthMax)
    if (text === undefined) throw misuse(flawIn(packet, 'packet', packetBytesMax, depthMax, 'packetBytesMax'))
    const copy = parseJson(text) as Json
    return { packet: copy, frame: { m: copy, ...fields }, bytes: bytesOf(text) }
  }

  /** Queues a packet for a host. Returns false if there is no space. */
  put(host: string, pending: PendingPacket): boolean {
    const outbox = this.#outboxes.get(host) ?? new PacketOutbox(this.limits, () => this.onDrain(host))
    this.#outboxes.set(host, outbox)
    return outbox.put(pending)
  }

  /** Removes a host's queue, and returns its unsent packets. */
  drop(host: string): PendingPacket[] {
    const unsent = this.#outboxes.get(host)?.clear() ?? []
    this.#outboxes.delete(host)
    return unsent
  }
}
