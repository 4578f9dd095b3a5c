/**
 * Keeps events from filling a pub, which cannot tell them from other boxes, and holds each until it
 * expires.
 *
 * Once a room is a quarter full, an author's events take turns in a *ring* of cells, so that each
 * replaces an earlier one. Receivers do not notice, because they ignore a box's outer name and part.
 */
import { bytesOf } from '../base/utf8.js'
import { cellBytes } from '../protocol/replica/quota.js'
import { boxBytesFor, type Content, type Place } from './boxes.js'
import { hashDigits } from './cipher.js'
import type { PubGauge } from './pub-gauge.js'

/** Below this share of the room, each event has a cell of its own. */
const roomyShare = 1 / 4

/** A ring takes at most this share of the room's free space. */
const ringShare = 1 / 16

/** What the outer name and part of a box are hashed from. */
export type Address = readonly [kind: string, name: string, part: string]

export class EventRing {
  constructor(private readonly gauge: PubGauge) {}

  /** Returns null while the event may have a cell of its own. Events of like size share a ring. */
  addressOf(event: Content, { author, seq }: Place): Address | null {
    const { gauge, gauge: { used, max } } = this
    const bytes = cellBytes + 2 * (2 * hashDigits + boxBytesFor(bytesOf(JSON.stringify(event))))
    if (used < roomyShare * max) {
      gauge.add(bytes)
      return null
    }
    const size = 2 ** Math.ceil(Math.log2(bytes))
    const cells = 2 ** Math.floor(Math.log2(Math.max(1, ringShare * (max - used) / size)))
    return ['_ring', `${author} ${size}`, String(seq % cells)]
  }
}
