/**
 * The timers of one simulated process. None of them fires after the process is killed.
 */
import type { Time } from '../../../../lib/base/time.js'
import type { VirtualClock } from '../../../../addons/sim/clock.js'

export class Process implements Time {
  #isRunning = true
  #timers = 0

  constructor(private readonly clock: VirtualClock) {}

  get isRunning(): boolean {
    return this.#isRunning
  }

  /** The number of pending timers. */
  get timers(): number {
    return this.#timers
  }

  now(): number {
    return this.clock.now()
  }

  soon(run: () => void): void {
    this.clock.soon(() => {
      if (this.#isRunning) run()
    })
  }

  after(ms: number, run: () => void): () => void {
    let isPending = true
    const end = (): void => {
      if (isPending) this.#timers -= 1
      isPending = false
    }
    this.#timers += 1
    const cancel = this.clock.after(ms, () => {
      end()
      if (this.#isRunning) run()
    })
    return () => {
      end()
      cancel()
    }
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve))
  }

  kill(): void {
    this.#isRunning = false
  }
}
