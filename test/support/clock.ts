/**
 * The virtual time of the tests is that of the simulator.
 */
import { realTime, type Time } from '../../lib/base/time.js'
import { VirtualClock } from '../../addons/sim/clock.js'

export { VirtualClock as Clock }

/** Runs what waits for promises that are kept, while the clock stands still. */
export async function runPromises(): Promise<void> {
  for (let i = 0; i < 10; i += 1) await Promise.resolve()
}

/** Whether a promise is kept after so much of virtual time. */
export async function doneIn(clock: VirtualClock, ms: number, promise: Promise<unknown>): Promise<boolean> {
  let done = false
  void promise.then(() => {
    done = true
  })
  clock.run(ms)
  await runPromises()
  return done
}

/** Real time that a test can move ahead. It suits nodes with real sockets, which virtual time would stall. */
export class SkippingTime implements Time {
  #skippedMs = 0
  readonly #timers = new Set<{ at: number; ring: () => void }>()

  now = (): number => realTime.now() + this.#skippedMs
  soon = (run: () => void): void => realTime.soon(run)

  after(ms: number, run: () => void, idle?: boolean): () => void {
    const cancel = (): void => {
      this.#timers.delete(timer)
      cancelReal()
    }
    const ring = (): void => {
      cancel()
      run()
    }
    const timer = { at: this.now() + ms, ring }
    const cancelReal = realTime.after(ms, ring, idle)
    this.#timers.add(timer)
    return cancel
  }

  /** Acts like a computation of `ms`: the timers that fell due ring before any socket is read. */
  pause(ms: number): void {
    this.#skippedMs += ms
    for (const { at, ring } of [...this.#timers]) if (at <= this.now()) ring()
  }

  /** Lets `ms` pass, one millisecond in each turn of the event loop. So peers in this process answer in time. */
  async skip(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= 1) {
      this.#skippedMs += 1
      for (const { at, ring } of this.#timers) if (at <= this.now()) ring()
      await new Promise<void>(this.soon)
    }
  }
}
