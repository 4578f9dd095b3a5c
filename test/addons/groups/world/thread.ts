/**
 * Simulates the event loop of a tab, which can freeze and crash.
 */
import { ignore } from '../../../../lib/base/pull.js'
import type { Time } from '../../../../lib/base/time.js'
import type { VirtualClock } from '../../../../addons/sim/clock.js'

export class Thread implements Time {
  state: 'running' | 'frozen' | 'dead' = 'running'
  /** Called after each write to the storage and each frame, before the tab learns the outcome. */
  onStep: () => void = ignore
  readonly #postponed: (() => void)[] = []

  constructor(readonly clock: VirtualClock) {}

  now(): number {
    return this.clock.now()
  }

  soon(run: () => void): void {
    this.after(0, run)
  }

  after(ms: number, run: () => void): () => void {
    let isCancelled = false
    const task = (): void => {
      if (this.state === 'frozen') this.#postponed.push(task)
      else if (this.state === 'running' && !isCancelled) run()
    }
    const cancel = this.clock.after(ms, task)
    return () => {
      isCancelled = true
      cancel()
    }
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve))
  }

  /** Changes the storage, which takes time before and after. */
  async store<Result>(change: () => Result): Promise<Result> {
    await this.sleep(1)
    const result = change()
    this.onStep()
    await this.sleep(1)
    return result
  }

  wake(): void {
    if (this.state === 'frozen') this.state = 'running'
    for (const task of this.#postponed.splice(0)) task()
  }
}
