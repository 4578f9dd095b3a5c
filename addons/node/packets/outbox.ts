/**
 * Queues the packets for one host, and counts them until they are confirmed or lost.
 *
 * A packet is sent once, on one link. If the link ends before the confirmation, the packet counts
 * as lost.
 */
import type { Json } from '../../../lib/base/json.js'
import { answersFactor, type Limits } from '../../../lib/base/limits.js'
import type { Packet } from '../../../lib/protocol/wire/message.js'

/** A packet and its size. All receivers share `frame`, so that it is encoded once. */
export type PendingPacket = { packet: Json; frame: Packet; bytes: number }

export class PacketOutbox {
  private readonly waiting = new Set<PendingPacket>()
  #count = 0
  #bytes = 0
  /** Whether a packet was refused since the last `onDrain`. */
  #needsDrain = false

  constructor(
    private readonly limits: Pick<Limits, 'packetsMax' | 'packetBytesMax'>,
    /**
     * Called after `put` refused a packet, once the queue is half empty. Waiting that long lets the
     * sender queue many packets at once.
     */
    private readonly onDrain: () => void
  ) {}

  /** The number of packets that are unsent or unconfirmed. */
  get size(): number {
    return this.#count
  }

  get hasUnsent(): boolean {
    return this.waiting.size > 0
  }

  isUnsent(pending: PendingPacket): boolean {
    return this.waiting.has(pending)
  }

  /**
   * Queues a packet, or returns false if there is no space. Pass a new `pending` object each time,
   * because the queue is a Set.
   *
   * Answers to questions (`frame.r`) get more space, because the asking host would not learn that
   * its answer was dropped.
   */
  put(pending: PendingPacket): boolean {
    const factor = pending.frame.r === undefined ? 1 : answersFactor
    if (this.#count >= factor * this.limits.packetsMax || this.#bytes + pending.bytes > factor * this.limits.packetBytesMax) {
      this.#needsDrain = true
      return false
    }
    this.#count += 1
    this.#bytes += pending.bytes
    this.waiting.add(pending)
    return true
  }

  /**
   * Returns the next packet to send. It still counts against the limits until `settle` is called.
   */
  take(): PendingPacket | null {
    for (const pending of this.waiting) {
      this.waiting.delete(pending)
      return pending
    }
    return null
  }

  /** Removes a packet, unless it was already sent. */
  cancel(pending: PendingPacket): void {
    if (this.waiting.delete(pending)) this.settle(pending)
  }

  /** Frees the space of a packet that was confirmed or lost. */
  settle({ bytes }: PendingPacket): void {
    this.#count -= 1
    this.#bytes -= bytes
    if (!this.#needsDrain || this.#count > this.limits.packetsMax / 2 || this.#bytes > this.limits.packetBytesMax / 2) return
    this.#needsDrain = false
    this.onDrain()
  }

  /** Removes and returns all unsent packets. */
  clear(): PendingPacket[] {
    const unsent = [...this.waiting]
    this.#needsDrain = false
    for (const pending of unsent) this.cancel(pending)
    return unsent
  }
}
