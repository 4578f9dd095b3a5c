/**
 * Estimates how long changes may be queued on their way to a peer, although their route works.
 *
 * Held-back changes wait that much longer for their acknowledgement (held-back-changes.ts). A fixed
 * timeout would take a queue for a failure, and the copies of all peers would lengthen that queue.
 * That matters where the peer does not ask for what it misses, as at a host that filters its reads.
 *
 * Like TCP's retransmission timeout, the allowance follows the recent acknowledgements, and backs
 * off when the line is overloaded.
 *
 * A host that has fallen behind catches up if its connection can carry each write once, but with
 * large socket buffers that can take minutes.
 */
import type { Heartbeat } from '../heartbeat.js'

/** A queue may grow to this many times the longest recent one. */
const queueFactor = 4

/** The longest allowance for a queue. A relay that falls further behind loses its route. */
const queueMsMax = 1_000

/** The backoff grows by this many times as long as the last copies have occupied the line. */
const backoffFactor = 16
const backoffMsMax = 30_000

/** A round trip can take this much longer than the shortest one without any queue. */
const jitterMs = 50

/** How long a queue or an overload is remembered. */
const memoryMs = 5_000

/** The speed of a slow line, 128 kbit/s. What such a line carries quickly cannot overload any. */
export const slowBytesPerMs = 16

/** Copies of up to this size fit into one packet. */
export const harmlessBytes = 1_000

export class QueueAllowance {
  private queueMs = 0
  private queuedAt = 0
  private backoffMs = 0
  /** When the peer was last seen to be behind. */
  private behindAt = 0
  /** When the copies were sent whose ping is not answered yet; `Infinity` if there are none. */
  private copiedAt = Infinity
  /** When the peer's first vector since those copies arrived. Until then, it may just have been paused. */
  private awakeAt = Infinity

  constructor(private readonly heartbeat: Heartbeat) {}

  /** Returns how much longer changes of this total size may wait. */
  msFor(bytes: number): number {
    const backoffMs = this.copiedAt < Infinity ? backoffMsMax : this.backoffMs
    return Math.min(this.queueMs + backoffMs, bytes / slowBytesPerMs)
  }

  /** Call when a first change begins to wait. Forgets what is no longer recent. */
  age(now: number): void {
    if (now > this.queuedAt + memoryMs) this.queueMs = 0
    if (now > this.behindAt + memoryMs) this.backoffMs = 0
  }

  /** Call when a change is held back. A few large ones form a queue before any acknowledgement shows it. */
  held(bytes: number, now: number): void {
    this.allow(bytes / slowBytesPerMs, now)
  }

  /** Call when changes were acknowledged `lateMs` later than on an empty line. */
  acknowledged(lateMs: number, now: number): void {
    if (queueFactor * lateMs >= queueMsMax) this.behindAt = now
    this.age(now)
    this.allow(queueFactor * lateMs, now)
  }

  /** Call when copies are sent unasked. A ping behind them measures how long they occupy the line. */
  copied(bytes: number, now: number): void {
    if (bytes <= harmlessBytes) return
    this.copiedAt = now
    this.awakeAt = Infinity
    this.heartbeat.ask(now + 1)
  }

  /** Call at each vector of the peer. */
  heard(now: number): void {
    this.awakeAt = Math.min(this.awakeAt, now)
  }

  /** Call at each ping of the peer. */
  echoed(now: number): void {
    const { echoedTo, rttMinMs } = this.heartbeat
    if (echoedTo <= Math.round(this.copiedAt)) return
    const occupiedMs = Math.max(0, now - Math.max(this.copiedAt + rttMinMs, this.awakeAt) - jitterMs)
    this.backoffMs = Math.min(this.backoffMs + backoffFactor * occupiedMs, backoffMsMax)
    this.behindAt = now
    this.copiedAt = Infinity
  }

  private allow(ms: number, now: number): void {
    if (ms < this.queueMs) return
    this.queueMs = Math.min(ms, queueMsMax)
    this.queuedAt = now
  }
}
