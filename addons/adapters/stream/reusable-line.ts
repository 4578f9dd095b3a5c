/**
 * Runs one connection after another over a carrier that cannot be dialled again.
 *
 * Each side ends its output of a connection with a mark. The line is *free* when it has sent its
 * own mark and received the peer's. All later bytes belong to the next connection, so connections
 * need no numbers. A peer that is busy for an hour finds the line as it left it.
 */
import type { GossipError } from '../../../lib/base/errors.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { bridge, type Events } from './pull-stream-bridge.js'

/** What a line asks of its carrier. */
export interface Wire {
  /** Whether other programs use the carrier too. Closing the line then leaves the carrier open. */
  readonly isShared: boolean
  /** Whether the other end can go away without an event. */
  readonly canVanish: boolean
  /** Called before each connection. */
  begin?(): void
  /** Says that all bytes received so far were read or discarded. */
  request?(): void
  /** Sends bytes at once. A returned promise delays the next write. */
  send(bytes: Uint8Array): unknown
  sendEnd(): void
  close(): void
}

/** The owner of a kept line. */
export interface Keeper {
  /** The line has become free, or has closed. */
  review(): void
  /** The peer has begun a connection. The keeper must call `open` before it returns. */
  answer(): void
}

export class ReusableLine {
  readonly wire: Wire
  isClosed = false
  /** Whether the peer has left. Only the peer then begins the next connection. */
  #isAway = false
  /** Null if the line closes with its current connection. */
  #keeper: Keeper | null = null
  /** The current connection; null once it was destroyed. */
  #events: Events | null = null
  #isSending = false
  #isReceiving = false

  constructor(wireOf: (line: ReusableLine) => Wire) {
    this.wire = wireOf(this)
  }

  get isKept(): boolean {
    return this.#keeper !== null
  }

  /** Whether this side may begin a connection. */
  get canOpen(): boolean {
    return !this.isClosed && !this.#isAway && !this.#isSending && !this.#isReceiving
  }

  /** Keeps the line open between connections. */
  keep(keeper: Keeper): void {
    this.#keeper = keeper
  }

  /** Makes the current connection the last one. */
  release(): void {
    this.#keeper = null
    this.#review()
  }

  open(): Connection {
    return bridge((events) => {
      this.#events = events
      this.#isSending = this.#isReceiving = true
      this.#isAway = false
      this.wire.begin?.()
      const ifCurrent = (action: () => unknown): unknown => (this.#events === events ? action() : undefined)
      return {
        request: () => ifCurrent(() => this.wire.request?.()),
        write: (bytes) => ifCurrent(() => this.wire.send(bytes)),
        end: () => ifCurrent(() => this.#endOutput()),
        destroy: () =>
          ifCurrent(() => {
            this.#events = null
            this.#endOutput()
          })
      }
    })
  }

  /** Call when the peer wants a connection. */
  call(): void {
    if (!this.#isSending && !this.#isReceiving) this.#keeper?.answer()
  }

  put(chunk: unknown): void {
    this.call()
    if (this.#events === null) this.wire.request?.()
    else this.#events.put(chunk)
  }

  /** Takes the peer's mark. A port has no other way to say that it is closed than a second mark. */
  endInput(): void {
    if (this.wire.isShared) this.call()
    if (!this.#isReceiving) return this.close(new Error('the peer closed it'))
    const events = this.#events
    this.#isReceiving = false
    this.#review()
    events?.endInput()
  }

  /**
   * Call when the peer has left, but may come back. Fails the connection unless its input is whole.
   */
  interrupt(error: GossipError): void {
    const events = this.#isReceiving ? this.#events : null
    this.#events = null
    this.#isSending = this.#isReceiving = false
    this.#isAway = true
    events?.failWith(error)
    this.#review()
  }

  /**
   * Closes the line for good. A connection that is still open fails with `cause`, or else ends
   * cleanly.
   */
  close(cause?: Error): void {
    if (this.isClosed) return
    const [events, keeper] = [this.#isSending || this.#isReceiving ? this.#events : null, this.#keeper]
    this.isClosed = true
    this.#events = this.#keeper = null
    this.wire.close()
    if (cause === undefined) events?.close()
    else events?.fail(cause)
    keeper?.review()
  }

  #endOutput(): void {
    if (this.#isSending) this.wire.sendEnd()
    this.#isSending = false
    this.#review()
  }

  #review(): void {
    if (this.#keeper !== null) return this.#keeper.review()
    // On a shared carrier, the close follows the mark at once. The peer then begins nothing in between.
    if (!this.#isSending && (!this.#isReceiving || this.#events === null || this.wire.isShared)) this.close()
  }
}
