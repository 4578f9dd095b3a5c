/**
 * Times a peer without blaming it for a pause of this process, such as a long computation or a
 * breakpoint. During a pause, this process neither sends its own part nor reads the peer's.
 */
import { silentPings, type Limits } from './limits.js'
import type { Time } from './time.js'

/** A wait consists of this many steps. A pause uses up one of them, however long it is. */
const steps = 4

/** A wait for a peer's answer, for code that is given the time. */
export class Patience {
  /** When `advance` is due next. */
  checkAt: number
  #stepsLeft = steps
  readonly #stepMs: number

  constructor(ms: number, now: number) {
    this.#stepMs = ms / steps
    this.checkAt = now + this.#stepMs
  }

  /** Begins the next step if one has ended. */
  advance(now: number): void {
    if (now < this.checkAt || this.isOver) return
    this.#stepsLeft -= 1
    if (this.#stepsLeft > 0) this.checkAt = now + this.#stepMs
  }

  get isOver(): boolean {
    return this.#stepsLeft === 0
  }
}

/** The same wait as a timer. It takes the arguments of `time.after`, and returns a function that cancels it. */
export function afterPatience(time: Time, ms: number, run: () => void, idle?: boolean): () => void {
  let cancel: () => void
  const wait = (stepsLeft: number): void => {
    cancel = time.after(ms / steps, stepsLeft > 1 ? () => wait(stepsLeft - 1) : run, idle)
  }
  wait(steps)
  return () => cancel()
}

/**
 * When a silent peer times out. If a pause made this process notice the silence late, the peer
 * still gets one ping interval to answer.
 */
export function silenceEndsAt({ pingMs, timeoutMs }: Limits, heardAt: number, noticedAt: number): number {
  return Math.max(heardAt + timeoutMs, noticedAt + Math.min(pingMs, timeoutMs - silentPings * pingMs))
}
