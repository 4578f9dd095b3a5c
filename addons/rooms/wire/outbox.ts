/**
 * Queues the outgoing frames of a stream of rooms, in one line.
 *
 * A channel has at most one frame here. So channels take turns, and on a slow connection newer
 * changes still supersede older ones.
 */
import type { Frame } from '../../../lib/protocol/wire/message.js'
import { frameOf, type Message, type RoomsFrame } from './messages.js'

export interface FrameSource {
  readonly number: number
  /** Asks for the next frame, now that the last one was sent. */
  pull(): void
}

export class Outbox {
  #items: (Message | { channel: FrameSource; frame: Frame })[] = []
  /** The channel to which the peer passes the next frame of a session. */
  #current = 0
  #served: FrameSource | null = null

  constructor(private readonly wake: () => void) {}

  get size(): number {
    return this.#items.length
  }

  say(...message: Message): void {
    this.#items.push(message)
    this.wake()
  }

  send(channel: FrameSource, frame: Frame): void {
    this.#items.push({ channel, frame })
    this.wake()
  }

  /** Returns the next frame, or null. Call `sent` once it has gone downstream. */
  next(): RoomsFrame | null {
    const item = this.#items[0]
    if (item === undefined) return null
    if (Array.isArray(item)) {
      this.#items.shift()
      return frameOf(item)
    }
    if (item.channel.number !== this.#current) {
      this.#current = item.channel.number
      return { $: this.#current }
    }
    this.#items.shift()
    this.#served = item.channel
    return item.frame
  }

  /** A session counts the bytes of a frame when it is pulled again, so the codec must have had the frame. */
  sent(): void {
    const served = this.#served
    this.#served = null
    served?.pull()
  }

  /** Discards a channel's waiting frame, which the peer would ignore. */
  withdraw(channel: FrameSource): void {
    const i = this.#items.findIndex((item) => !Array.isArray(item) && item.channel === channel)
    if (i >= 0) this.#items.splice(i, 1)
  }

  /** Discards all but an unsent `hi`, which the peer needs to understand a `bye`. */
  clear(): void {
    this.#items = this.#items.filter((item) => Array.isArray(item) && item[0] === 'hi')
  }
}
