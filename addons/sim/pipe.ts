/**
 * One direction of a simulated connection. Bytes arrive in order, after a delay.
 *
 * When the connection breaks, all bytes in transit are lost.
 */
import { secondRead } from '../../lib/base/errors.js'
import type { Abort, Source, SourceCallback } from '../../lib/base/pull.js'
import type { VirtualClock } from './clock.js'

/** The latency, bandwidth and window of a pipe. */
export type PipeOptions = {
  /** Returns the latency of the next chunk. A chunk never overtakes an earlier one. */
  latencyMs: () => number
  /** The bandwidth. */
  bytesPerMs: number
  /** The pipe stops reading from the sender when this many bytes are in transit or unread. */
  windowBytes: number
}

type End = Exclude<Abort, null | false>

export class Pipe {
  /** The number of delivered bytes. */
  bytes = 0
  /** The number of delivered chunks. The codec writes one frame per chunk. */
  chunks = 0
  /** While true, chunks are held back and neither end is notified. */
  silent = false
  private isOpen = true
  private isReadingSender = false
  private readonly inTransit: Uint8Array[] = []
  private readonly unread: Uint8Array[] = []
  private held: Uint8Array[] = []
  private heldEnd: End | null = null
  private loadBytes = 0
  private freeAt = 0
  private lastAt = 0
  private ended: End | null = null
  private pendingRead: SourceCallback<Uint8Array> | null = null

  constructor(
    private readonly clock: VirtualClock,
    private readonly options: PipeOptions,
    private readonly from: Source<Uint8Array>,
    /** Called for each delivered chunk. */
    private readonly onChunk: (chunk: Uint8Array) => void
  ) {}

  /** The source that the receiver reads. */
  readonly source: Source<Uint8Array> = (abort, cb) => {
    if (abort) {
      this.end(abort)
      if (this.isOpen) this.abort(abort)
      this.break(false)
      this.unread.length = 0
      return cb(abort)
    }
    if (this.pendingRead !== null) return cb(secondRead())
    this.pendingRead = cb
    this.answerRead()
    this.readSender()
  }

  /** Drops all bytes in transit and notifies neither end. With `partial`, half a chunk arrives. */
  break(partial: boolean): void {
    if (!this.isOpen) return
    const torn = this.inTransit[0]
    if (partial && torn !== undefined && !this.silent) this.unread.push(torn.subarray(0, torn.length >> 1))
    this.isOpen = false
    this.inTransit.length = 0
    this.held = []
  }

  /** Ends the receiver's source after the delivered chunks are read. */
  end(reason: End): void {
    this.ended ??= reason
    this.answerRead()
  }

  /** Aborts the sender's source. */
  abort(reason: End): void {
    this.from(reason, () => {})
  }

  /** Holds back all chunks until `speak` is called. */
  silence(): void {
    this.silent = true
  }

  /** Ends the silence, and delivers the chunks that were held back. */
  speak(): void {
    this.silent = false
    for (const chunk of this.held.splice(0)) this.arrive(chunk)
    if (this.heldEnd !== null) this.end(this.heldEnd)
  }

  /** Bytes that are in transit or unread. */
  get load(): number {
    return this.loadBytes
  }

  private readSender(): void {
    if (this.isReadingSender || !this.isOpen || this.loadBytes >= this.options.windowBytes) return
    this.isReadingSender = true
    this.from(null, (end, chunk) => {
      this.isReadingSender = false
      if (!this.isOpen) return
      if (end) return this.finish(end)
      this.send(chunk as Uint8Array)
      this.readSender()
    })
  }

  private send(chunk: Uint8Array): void {
    const { clock, options } = this
    this.loadBytes += chunk.length
    this.inTransit.push(chunk)
    this.freeAt = Math.max(this.freeAt, clock.now()) + chunk.length / options.bytesPerMs
    this.lastAt = Math.max(this.lastAt, this.freeAt + options.latencyMs())
    clock.after(this.lastAt - clock.now(), () => this.deliverNext())
  }

  /**
   * Delivers the oldest chunk in transit, whichever timer fired.
   *
   * Rounding can reorder two timers for the same instant.
   */
  private deliverNext(): void {
    const chunk = this.inTransit.shift()
    if (!this.isOpen || chunk === undefined) return
    if (this.silent) this.held.push(chunk)
    else this.arrive(chunk)
  }

  /** Delivers the sender's end after all its chunks. */
  private finish(reason: End): void {
    const at = Math.max(this.lastAt, this.clock.now())
    this.clock.after(at - this.clock.now(), () => {
      while (this.inTransit.length > 0) this.deliverNext()
      this.isOpen = false
      if (this.silent) this.heldEnd = reason
      else this.end(reason)
    })
  }

  private arrive(chunk: Uint8Array): void {
    this.bytes += chunk.length
    this.chunks += 1
    this.onChunk(chunk)
    this.unread.push(chunk)
    this.answerRead()
  }

  private answerRead(): void {
    const cb = this.pendingRead
    if (cb === null) return
    const chunk = this.unread.shift()
    if (chunk === undefined && this.ended === null) return
    this.pendingRead = null
    if (chunk === undefined) return cb(this.ended)
    this.loadBytes -= chunk.length
    cb(null, chunk)
    this.readSender()
  }
}
