/**
 * Measures the queue on a line with probes, and decides how long the sender pauses (send-pacer.ts).
 *
 * 1. Pauses begin when a probe shows a growing queue. A probe is also late if the peer is suspended,
 *    or if the echo waits behind the peer's own changes. So the peer must have been reading for
 *    a while without reaching the probe, and must have sent less than this host.
 * 2. After each burst, the sender pauses for as long as the probes are late. An echo ends the pause.
 * 3. The pauses fade unless the queue grows again, because the route may just have become longer.
 */

/** An answer that takes this much longer than before shows a growing queue. */
export const queueMs = 150

/** The pauses fade to nothing in this time, and in no fewer probes. */
const fadeMs = 5_000
const fadeProbes = 8

/** 16 kbit/s. A burst that such a line carries quickly has caused no queue, so its pause is short. */
const slowBytesPerMs = 2

const pauseMsMax = 5_000

export class QueuePause {
  /** The next burst waits until this time. */
  until = -Infinity
  /** The timestamp of the unanswered probe; `Infinity` if there is none. */
  probedAt = Infinity
  /** When an echo last arrived while the line had a queue. */
  queuedAt = -Infinity
  private echoedAt = 0
  private roundTripMs = 0
  /** How late the last echo was, and how late the earliest one was since the queue last grew. */
  private lateMs = 0
  private lateMinMs = 0
  /** A pause is the lateness times this factor, which fades from 1 to 0. */
  private factor = 0
  /** The bytes of changes that were sent since the probe, less those received. */
  private surplusBytes = 0
  /** The peer's first acknowledgement since the probe, and since the surplus was last used up. */
  private readingAt = Infinity

  /** Whether the line has a queue. A probe must then follow each burst, unless one is unanswered. */
  get isActive(): boolean {
    return this.factor > 0
  }

  get isProbing(): boolean {
    return this.probedAt < Infinity
  }

  /** Call when a probe is sent. `roundTripMs` is that of the empty line. */
  probed(at: number, roundTripMs: number): void {
    this.probedAt = at
    this.roundTripMs = roundTripMs
    this.surplusBytes = 0
    this.readingAt = Infinity
  }

  sent(bytes: number): void {
    this.surplusBytes += bytes
  }

  received(bytes: number): void {
    this.surplusBytes -= bytes
    if (this.surplusBytes <= 0) this.readingAt = Infinity
  }

  acknowledged(now: number): void {
    if (this.surplusBytes > 0) this.readingAt = Math.min(this.readingAt, now)
  }

  /** Call after a burst, with the bytes that a pause could spare. Begins a pause if the line has a queue. */
  endBurst(bytes: number, now: number): void {
    if (!this.isActive && now < this.readingAt + queueMs) return
    const lateMs = this.lateMsAt(now)
    if (this.isGrowing(lateMs)) this.factor = 1
    this.until = now + Math.min(Math.max(lateMs, this.lateMs) * this.factor, bytes / slowBytesPerMs, pauseMsMax)
  }

  /** Lets the current pause end at `at`, or earlier. */
  endBy(at: number): void {
    this.until = Math.min(this.until, at)
  }

  /** Call when the probe is answered. */
  echoed(now: number): void {
    const lateMs = this.lateMsAt(now)
    if (this.isActive) this.queuedAt = now
    this.fade(now - this.echoedAt)
    if (this.isActive && this.isGrowing(lateMs)) this.factor = 1
    this.lateMs = lateMs
    this.lateMinMs = this.factor === 1 ? lateMs : Math.min(this.lateMinMs, lateMs)
    this.echoedAt = now
    this.probedAt = Infinity
    this.until = -Infinity
  }

  private fade(ms: number): void {
    this.factor = Math.max(0, this.factor - Math.min(ms / fadeMs, 1 / fadeProbes))
  }

  private isGrowing(lateMs: number): boolean {
    return lateMs > this.lateMinMs + queueMs
  }

  /** Returns how late the unanswered probe is; 0 if there is none. */
  private lateMsAt(now: number): number {
    return Math.max(0, now - this.probedAt - this.roundTripMs)
  }
}
