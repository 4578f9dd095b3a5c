/**
 * Finds out how long the messages of one server were delayed, although the clocks may differ.
 *
 * A message has the time of its sender. If that agrees with this host's time, the message is on
 * time. Otherwise it was delayed, or a clock is wrong. It then waits, with all that follow it,
 * until the sender has answered a question. A prompt answer shows the clocks' offset.
 */
import type { Core } from '../../lib/host/core/core.js'

/** `sentAt` is by `core.time`. It is null for a message that is on time. */
export type Deliver = (sentAt: number | null) => void

/** A shorter delay counts as the usual time in transit. */
const usualMs = 250

/** How long messages wait for the answer. After that, the last known offset applies. */
const answerMs = 2_000

/** Clocks count whole milliseconds. Without this margin, a command could miss a socket of its time. */
const roundingMs = 2

export class DelayEstimator {
  /** This host's clock minus the sender's, plus the time in transit. */
  #offsetMs = 0
  #waiting: { at: number; deliver: Deliver }[] = []
  #cancelWait = (): void => {}
  /** The last delivered message: its sender's time, and as of when it acted here. */
  #last = { at: -Infinity, actedAt: -Infinity }

  constructor(private readonly core: Core, private readonly ask: () => void) {}

  isOnTime(at: number): boolean {
    return Math.abs(this.#senderNow() - at) <= usualMs
  }

  /** Delivers a message that was sent at `at`, now or after the answer. Keeps the order. */
  pass(at: number, deliver: Deliver): void {
    if (this.#waiting.length === 0 && this.isOnTime(at)) return this.#deliver(at, null, deliver)
    if (this.#waiting.push({ at, deliver }) > 1) return
    this.#cancelWait = this.core.time.after(answerMs, () => this.release(), true)
    this.ask()
  }

  /** Takes the time of an answer, unless that answer may have been delayed itself. */
  measure(at: number, askedAt: number): void {
    if (this.core.clock() - askedAt > answerMs) return
    this.#offsetMs = this.core.clock() - at
    this.release()
  }

  /** Delivers the waiting messages. */
  release(): void {
    this.#cancelWait()
    const senderNow = this.#senderNow()
    const now = this.core.time.now() + roundingMs
    for (const { at, deliver } of this.#waiting.splice(0)) {
      const ageMs = senderNow - at
      this.core.call(() => this.#deliver(at, ageMs > usualMs ? now - ageMs : null, deliver))
    }
  }

  /** A message never acts as of a time before the one sent ahead of it. It would miss that one's joins. */
  #deliver(at: number, estimate: number | null, deliver: Deliver): void {
    const sentAt = estimate === null || at < this.#last.at ? estimate : Math.max(estimate, this.#last.actedAt)
    deliver(sentAt)
    this.#last = { at, actedAt: sentAt ?? this.core.time.now() }
  }

  #senderNow(): number {
    return this.core.clock() - this.#offsetMs
  }
}
