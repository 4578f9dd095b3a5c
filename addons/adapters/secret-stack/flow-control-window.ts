/**
 * Gives backpressure to a duplex call of muxrpc, which itself reads and queues without a bound.
 *
 * Data travels as Buffers. A number acknowledges that many bytes, which the receiver has consumed.
 * A sender pauses while `windowBytes` are unacknowledged.
 */
import { invalidFrame } from '../../../lib/base/connection-failures.js'
import { isWhole } from '../../../lib/base/limits.js'
import { ignore, type SourceCallback } from '../../../lib/base/pull.js'
import { pump } from '../../../lib/base/pump.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { bridge, type Driver, type Events } from '../stream/pull-stream-bridge.js'
import type { Frames } from './peer-types.js'

/** Both ends must agree on it. With a round trip of 100 ms, it allows 5 MB a second. */
export const windowBytes = 512 << 10

const acknowledgedBytesMin = windowBytes / 8

/**
 * Returns a connection of bytes, and the duplex that carries it in muxrpc. If the peer ends the call
 * before any data, `onUnanswered` gets its error, or `true`.
 */
export function windowed(onUnanswered: (end: unknown) => void = ignore): { connection: Connection; call: Frames } {
  let call!: FlowControlWindow
  const connection = bridge((events) => (call = new FlowControlWindow(events, onUnanswered)))
  return { connection, call: { source: call.source, sink: call.sink } }
}

class FlowControlWindow implements Driver {
  readonly #queue: unknown[] = []
  #openRead: SourceCallback<unknown> | null = null
  /** The bytes that each end has not acknowledged yet. */
  #sent = 0
  #received = 0
  /** Lets the paused sender go on. */
  #resume: () => void = ignore
  #isAnswered = false
  #isEnded = false

  constructor(private readonly events: Events, private readonly onUnanswered: (end: unknown) => void) {}

  readonly source: Frames['source'] = (abort, cb) => {
    if (abort) {
      this.end()
      return cb(abort)
    }
    this.#openRead = cb
    this.#send()
  }

  /** It never stops reading, because acknowledgements come between the data. */
  readonly sink: Frames['sink'] = (read) => {
    pump(read, () => this.#isEnded, (item, next) => {
      this.#take(item)
      next()
    }, (end) => {
      if (!this.#isAnswered) this.onUnanswered(end)
      // muxrpc frees the call only if this end answers within the callback.
      this.end()
    })
  }

  /** The bridge asks for data when all that has arrived is consumed. */
  request(): void {
    if (this.#received < acknowledgedBytesMin) return
    this.#queue.push(this.#received)
    this.#received = 0
    this.#send()
  }

  write(bytes: Uint8Array): Promise<void> | undefined {
    this.#sent += bytes.length
    // muxrpc would send any other array as JSON.
    this.#queue.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))
    this.#send()
    return this.#sent < windowBytes ? undefined : new Promise((resolve) => void (this.#resume = resolve))
  }

  /** Ends both directions, because muxrpc has no half close. It sends no error, whose stack the peer would get. */
  end(): void {
    if (this.#isEnded) return
    this.#isEnded = true
    this.#send()
    this.events.close()
  }

  destroy(): void {
    this.#queue.length = 0
    this.end()
  }

  #take(item: unknown): void {
    this.#isAnswered = true
    if (item instanceof Uint8Array && item.length > 0 && this.#received < windowBytes) {
      this.#received += item.length
      this.events.put(item)
    } else if (isWhole(item) && item <= this.#sent) {
      this.#sent -= item
      if (this.#sent < windowBytes) this.#resume()
    } else this.events.failWith(invalidFrame({ what: 'more than the window of its call allows' }))
  }

  #send(): void {
    const cb = this.#openRead
    if (cb === null || (this.#queue.length === 0 && !this.#isEnded)) return
    this.#openRead = null
    if (this.#queue.length > 0) cb(null, this.#queue.shift())
    else cb(true)
  }
}
