/**
 * Keeps events from filling a pub, which holds each box until it expires.
 *
 * Once a room is a quarter full, an author's events take turns in a *ring* of cells, so that each
 * replaces an earlier one. Receivers do not notice, because they ignore a box's outer name and part.
 * The pub does: it cannot drop a box early without learning that it may.
 *
 * A pub can therefore learn for certain which writes are events, by claiming that a quarter of the
 * room is used.
 */
import { bytesOf } from '../../lib/base/utf8.js'
import { momentOf } from '../../lib/protocol/log/expire-time.js'
import { cellBytes } from '../../lib/protocol/replica/quota.js'
import { boxBytesFor, type Content, type ClearFields } from './boxes.js'
import { hashDigits } from './cipher.js'
import type { PubGauge } from './pub-gauge.js'

/** Below this share of the room, each event has a cell of its own. */
const roomyShare = 1 / 4

/** Below this share, a burst gets *spare* cells, so that no event replaces a recent one. */
const burstShare = 3 / 4

/** The least time that a pub gets to pass an event on to the connected members. */
const recentMs = 5_000

/** A ring takes at most this share of the room's free space. */
const ringShare = 1 / 16

/** What the outer name and part of a box are hashed from. */
export type Address = readonly [kind: string, name: string, part: string]

/** The spare cells of a ring: their number, the one to try next, and when the pub drops them. */
type Spares = { count: number; next: number; endsAt: number }

export class EventRing {
  /** The cells that this session has written since `#periodAt`, and in the period before. */
  #recent = new Set<string>()
  #earlier = new Set<string>()
  #periodAt = -Infinity
  readonly #spares = new Map<string, Spares>()

  constructor(private readonly gauge: PubGauge, private readonly clock: () => number) {}

  /** Returns null while the event may have a cell of its own. Events of like size share a ring. */
  addressOf(event: Content, { author, seq, said }: ClearFields): Address | null {
    const { gauge, gauge: { used, max } } = this
    // This is more than a pub counts. It chooses the event's stored cell, so it must not change.
    const bytes = cellBytes + 2 * (2 * hashDigits + boxBytesFor(bytesOf(JSON.stringify(event))))
    if (used < roomyShare * max) {
      gauge.add(bytes)
      return null
    }
    const size = 2 ** Math.ceil(Math.log2(bytes))
    const cells = 2 ** Math.floor(Math.log2(Math.max(1, ringShare * (max - used) / size)))
    const address: Address = ['_ring', `${author} ${size}`, String(seq % cells)]
    return this.take(address) ? address : this.#spareOf(address[1], bytes, momentOf(said)) ?? address
  }

  /** Returns null if the room is too full. Spare cells have their own name, and so expire with their burst. */
  #spareOf(ring: string, bytes: number, endsAt: number): Address | null {
    const { gauge } = this
    const known = this.#spares.get(ring)
    const spares = known !== undefined && this.clock() < known.endsAt ? known : { count: 0, next: 0, endsAt }
    spares.endsAt = Math.max(spares.endsAt, endsAt)
    this.#spares.set(ring, spares)
    const oldest: Address = ['_ring', `${ring} spare`, String(spares.next)]
    if (spares.count > 0 && this.take(oldest)) {
      spares.next = (spares.next + 1) % spares.count
      return oldest
    }
    if (gauge.used >= burstShare * gauge.max) return null
    const added: Address = ['_ring', oldest[1], String(spares.count++)]
    gauge.add(bytes)
    this.take(added)
    return added
  }

  /** Notes a write to a cell. Returns false instead if the cell holds a recent event. */
  private take(address: Address): boolean {
    const [cell, now] = [address.join(), this.clock()]
    if (Math.abs(now - this.#periodAt) >= recentMs) {
      this.#earlier = now < this.#periodAt + 2 * recentMs ? this.#recent : new Set()
      this.#recent = new Set()
      this.#periodAt = now
    }
    if (this.#recent.has(cell) || this.#earlier.has(cell)) return false
    this.#recent.add(cell)
    return true
  }
}
