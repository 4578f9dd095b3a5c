/**
 * Builds a duplex pull-stream from a driver, which knows one kind of carrier.
 *
 * The rules are those of a socket. Each direction ends separately, and data that arrived before a
 * failure is still delivered. After the source is aborted, the sink can still send. A peer that
 * never closes cannot hold the carrier: it is destroyed `closeMs` after both directions have ended
 * here, or after the source is aborted with an error.
 */
import { secondRead, secondSource, type GossipError } from '../../../lib/base/errors.js'
import { stageFailure } from '../../../lib/base/failure-warnings.js'
import { limits } from '../../../lib/base/limits.js'
import { ignore, type Abort, type Source, type SourceCallback } from '../../../lib/base/pull.js'
import { pump, type End } from '../../../lib/base/pump.js'
import { broken, type Connection } from '../../../lib/transport/connection.js'

/** What the bridge asks of a carrier. If a method throws or rejects, the connection is broken. */
export interface Driver {
  /** Asks for the next chunk. Not called again before `put`. */
  request?(): unknown
  /** Asks for no more chunks until `request`. */
  pause?(): void
  /** Sends bytes, which the carrier may keep. A returned promise delays the next write. */
  write(bytes: Uint8Array): unknown
  /** Ends the output, after all that was written. */
  end(): unknown
  /** Closes both directions at once. */
  destroy(error: Error): unknown
}

/** What a driver reports. */
export interface Events {
  put(chunk: unknown): void
  /** The peer has ended its output. */
  endInput(): void
  /** The carrier has closed cleanly, in both directions. */
  close(): void
  /** Ends the connection with `ERR_RESET`. */
  fail(cause: unknown): void
  failWith(error: GossipError): void
}

export function bridge(drive: (events: Events) => Driver): Connection {
  const { source, sink, fail } = new PullStreamBridge(drive)
  return { source: source as Source<Uint8Array>, sink, destroy: fail }
}

class PullStreamBridge implements Events {
  readonly #driver: Driver
  readonly #queue: unknown[] = []
  #pendingRead: SourceCallback<unknown> | null = null
  #isRequested = false
  /** The end of the carrier's input. The source ends with it when the queue is empty. */
  #inputEnd: Abort = null
  #aborted: Abort = null
  #upstream: Source<unknown> | null = null
  /** Set when upstream has ended, or was aborted. */
  #outputEnd: Abort = null
  #isFlushed = false
  /** Set when the carrier is closed or destroyed. */
  #closed: Abort = null
  #linger: ReturnType<typeof setTimeout> | undefined

  constructor(drive: (events: Events) => Driver) {
    this.#driver = drive(this)
  }

  readonly source: Source<unknown> = (abort, cb) => {
    if (!abort && this.#pendingRead !== null) return cb(secondRead())
    if (!abort) {
      this.#pendingRead = cb
      return this.#deliver()
    }
    this.#aborted ??= abort
    this.#queue.length = 0
    this.#deliver()
    this.#settle()
    cb(abort)
  }

  readonly sink = (read: Source<unknown>): void => {
    const refused = this.#upstream === null ? this.#closed : secondSource()
    if (refused) return read(refused, ignore)
    this.#upstream = read
    pump(read, () => this.#closed !== null, (bytes, next) => {
      // A frame's bytes are shared by all sessions, and a carrier may detach or overwrite its own.
      this.#attempt(() => this.#driver.write(new Uint8Array(bytes as Uint8Array)), next)
    }, (end) => this.#endOutput(end))
  }

  put(chunk: unknown): void {
    if (this.#inputEnd !== null) return
    this.#isRequested = false
    if (this.#aborted === null) {
      this.#queue.push(chunk)
      if (this.#pendingRead === null) this.#attempt(() => this.#driver.pause?.())
    }
    this.#deliver()
  }

  endInput(): void {
    this.#inputEnd ??= true
    this.#deliver()
    this.#settle()
  }

  close(): void {
    this.#closed ??= true
    this.endInput()
  }

  readonly fail = (cause: unknown): void => {
    if (this.#closed === null) this.failWith(broken(cause))
  }

  failWith(error: GossipError): void {
    if (this.#closed !== null) return
    this.#closed = error
    this.#inputEnd ??= error
    this.#attempt(() => this.#driver.destroy(error))
    this.#deliver()
    this.#settle()
  }

  /** Answers the pending read, or requests data for it. After an abort, requests data to discard. */
  #deliver(): void {
    const cb = this.#pendingRead
    const end = this.#aborted ?? this.#inputEnd
    if (cb !== null && (this.#queue.length > 0 || end !== null)) {
      this.#pendingRead = null
      if (this.#queue.length > 0) return cb(null, this.#queue.shift())
      cb(end)
      this.#settle()
    }
    if (this.#isRequested || this.#inputEnd !== null || (this.#pendingRead === null && this.#aborted === null)) return
    this.#isRequested = true
    this.#attempt(() => this.#driver.request?.())
  }

  #endOutput(end: End): void {
    this.#outputEnd = end
    if (end !== true) return this.failWith(stageFailure(end) ?? broken(end))
    this.#attempt(() => this.#driver.end(), () => {
      this.#isFlushed = true
      this.#settle()
    })
    this.#settle()
  }

  /** Starts or cancels the timer, and aborts upstream once the carrier is closed. */
  #settle(): void {
    if (this.#isFlushed && this.#inputEnd !== null) this.#closed ??= true
    if (this.#closed === null) {
      const isOver = this.#outputEnd !== null && (this.#aborted ?? this.#inputEnd) !== null
      if (isOver || (this.#aborted ?? true) !== true) this.#linger ??= setTimeout(this.fail, limits.closeMs, undefined)
      return
    }
    clearTimeout(this.#linger)
    // Aborting a store's stream would make it drop the frames that are still queued here.
    if (this.#outputEnd !== null || this.#upstream === null || this.#queue.length > 0) return
    this.#outputEnd = this.#closed
    this.#upstream(this.#closed, ignore)
  }

  /** Calls the driver, and then `next`: at once, or when the returned promise resolves. */
  #attempt(action: () => unknown, next: () => void = ignore): void {
    let result: unknown
    try {
      result = action()
    } catch (error) {
      return this.fail(error)
    }
    if (result === undefined) next()
    else Promise.resolve(result).then(next, this.fail)
  }
}
