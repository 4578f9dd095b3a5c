/**
 * Reads the frames of one client's connection, and writes messages to it at the client's pace.
 */
import type { Core } from '../../../lib/host/core/core.js'
import { encoder, isObject } from '../../../lib/base/json.js'
import { limits } from '../../../lib/base/limits.js'
import type { Abort, Source, SourceCallback } from '../../../lib/base/pull.js'
import { pump } from '../../../lib/base/pump.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { doubleline } from '../../../lib/protocol/wire/codec.js'
import { sizeOf } from '../../../lib/protocol/wire/size.js'

export interface SocketCallbacks {
  /** Handles a frame. Returns the number of its writes. */
  frame(frame: unknown): number
  /** The connection can take the next message. */
  drain(): void
  /** Reading pauses until `resume`. */
  pause(): void
  /** The connection has ended. `error` is null after a normal end. */
  end(error: unknown): void
}

/** The frames, writes and kilobytes that are read from a client between two answers. */
const costMax = 1_000

/**
 * Keeps the default `frameBytesMax`, whatever the host's is. A client's frames always fit into it.
 * A higher limit would only serve strangers, and with a lower one a client would resend for ever.
 */
const parse = /* @__PURE__ */ doubleline.parse()

/** The last chunk, so that clients that get the same text share its bytes. */
let shared = { text: '', bytes: new Uint8Array(0) }

export class ClientSocket {
  /** Whether the server is closing this connection. The client's messages are ignored, and `send` need not wait. */
  isClosing = false
  /** The length of the text that the connection has not taken yet. */
  unsentLength = 0
  /** That text, in pieces that other clients share. The first piece is last. */
  #pieces: string[] = []
  #openRead: SourceCallback<Uint8Array> | null = null
  #read: Source<unknown>
  #next: (() => void) | null = null
  #cost = 0
  /** When the client's messages so far would have been read at `changesPerSecondMax`. */
  #dueAt = -Infinity
  #cancelWait = (): void => {}
  /** Set while `#throttle` delays the next read. */
  #throttled: (() => void) | null = null
  #isReading = true
  #ended: Abort = null
  /** Set once the bye of `sayGoodbye` is queued. Ends the wait for the client. */
  #endGoodbye: (() => void) | null = null

  constructor(private readonly connection: Connection, private readonly core: Core, private readonly callbacks: SocketCallbacks) {
    this.#read = parse(connection.source.bind(connection))
  }

  /** Whether the connection has taken all earlier messages, and asks for the next. */
  get isReady(): boolean {
    return this.#openRead !== null
  }

  start(): void {
    this.connection.sink(this.#source)
    pump(this.#read, () => !this.#isReading, (frame, next) => {
      const count = 1 + (this.isClosing ? 0 : this.callbacks.frame(frame))
      if (this.isClosing) return next()
      this.#cost += count + ((isObject(frame) ? sizeOf(frame) ?? 0 : 0) >> 10)
      const waitMs = this.#throttle(count)
      if (waitMs <= 0 || !this.#isReading) return this.#readOn(next)
      this.#throttled = next
      this.#cancelWait = this.core.time.after(waitMs, () => this.#readOn(next))
    }, (end) => {
      this.#endGoodbye?.()
      this.callbacks.end(end === true ? null : end)
    })
  }

  /** Lets the client send more, because it has been answered. */
  resume(): void {
    const next = this.#next
    this.#next = null
    this.#cost = 0
    next?.()
  }

  /**
   * Ignores the client's messages from now on, but goes on reading them. An aborted WebSocket would
   * close after `closeMs`, even if the last answers still wait for the journal.
   */
  beginGoodbye(): void {
    if (this.isClosing) return
    this.isClosing = true
    this.callbacks.drain()
    this.#cancelWait()
    this.#next ??= this.#throttled
    // Not in this call, because the end of the connection may be next.
    if (this.#next !== null) this.core.time.soon(() => this.resume())
  }

  /**
   * Sends the bye `close` behind all other messages. Resolves when the client has closed its end too, or
   * after `closeMs`. A process that exits sooner resets the connection, and a reset can overtake the bye.
   */
  sayGoodbye(last: number | undefined): Promise<void> {
    this.beginGoodbye()
    return new Promise((resolve) => {
      const cancel = this.core.time.after(this.core.limits.closeMs, () => {
        this.connection.destroy()
        resolve()
      })
      this.#endGoodbye = () => {
        cancel()
        if (this.#pieces.length > 0) this.connection.destroy()
        resolve()
      }
      this.send([`${JSON.stringify({ b: 'close', last })}\n\n`])
    })
  }

  /** Sends the concatenation of these pieces. The socket must be ready, or closing. */
  send(pieces: string[]): void {
    for (const piece of pieces) this.unsentLength += piece.length
    this.#pieces = this.#pieces.length === 0 ? pieces.reverse() : pieces.reverse().concat(this.#pieces)
    this.#serve()
    // The rounds measure this call, and rest in proportion.
    this.connection.sendGathered?.()
  }

  /** Sends a bye, if there is a reason and the client reads, and closes the connection. */
  close(reason: string | null): void {
    this.#isReading = false
    this.#cancelWait()
    this.#read(true, () => {})
    if (reason !== null && this.isReady) this.send([`${JSON.stringify({ b: reason })}\n\n`])
    const isStalled = !this.isReady
    this.#ended ??= true
    this.#pieces = []
    this.unsentLength = 0
    this.#serve()
    if (isStalled) this.connection.destroy()
  }

  /** Counts messages and writes, and returns how long the next read must wait. */
  #throttle(count: number): number {
    const { time, limits: { changesPerSecondMax, changesBurstMax, pingMs } } = this.core
    const [now, eachMs] = [time.now(), 1_000 / changesPerSecondMax]
    this.#dueAt = Math.max(this.#dueAt, now) + count * eachMs
    return Math.min(pingMs, this.#dueAt - now - changesBurstMax * eachMs)
  }

  #readOn(next: () => void): void {
    this.#throttled = null
    if (this.#cost < costMax) return next()
    this.#next = next
    this.callbacks.pause()
  }

  readonly #source: Source<Uint8Array> = (abort, cb) => {
    if (abort) {
      this.#ended ??= abort
      this.#serve()
      cb(abort)
      return this.callbacks.end(abort === true ? null : abort)
    }
    this.#openRead = cb
    this.#serve()
    if (this.isReady) this.callbacks.drain()
  }

  #serve(): void {
    const cb = this.#openRead
    if (this.#endGoodbye !== null && this.#pieces.length === 0) this.#ended ??= true
    if (cb === null || (this.#ended === null && this.#pieces.length === 0)) return
    this.#openRead = null
    if (this.#ended !== null) return cb(this.#ended)
    let text = ''
    while (text.length < limits.batchBytes && this.#pieces.length > 0) text += this.#pieces.pop() as string
    this.unsentLength -= text.length
    if (text !== shared.text) shared = { text, bytes: encoder.encode(text) }
    cb(null, shared.bytes)
  }
}
