/**
 * Gives one run of a host its timers and clocks. While the machine sleeps, only its time of day goes on.
 */
import type { Time } from '../../../lib/base/time.js'
import type { VirtualClock } from '../../../addons/sim/clock.js'
import { Process } from '../../addons/rooms/world/process.js'

export class Machine implements Time {
  readonly process: Process
  #sleptMs = 0
  #sleep: { since: number; timers: (() => void)[] } | null = null

  constructor(private readonly clock: VirtualClock) {
    this.process = new Process(clock)
  }

  get isAsleep(): boolean {
    return this.#sleep !== null
  }

  now(): number {
    return (this.#sleep?.since ?? this.clock.now()) - this.#sleptMs
  }

  soon(run: () => void): void {
    this.process.soon(run)
  }

  after(ms: number, run: () => void): () => void {
    const dueAt = this.now() + ms
    let isCancelled = false
    const ring = (): void => {
      if (isCancelled) return
      if (this.#sleep !== null) this.#sleep.timers.push(ring)
      else if (dueAt - this.now() > 0.001) cancel = this.process.after(dueAt - this.now(), ring)
      else run()
    }
    let cancel = this.process.after(ms, ring)
    return () => {
      isCancelled = true
      cancel()
    }
  }

  sleep(): void {
    this.#sleep = { since: this.clock.now(), timers: [] }
  }

  wake(): void {
    if (this.#sleep === null) return
    const { since, timers } = this.#sleep
    this.#sleep = null
    this.#sleptMs += this.clock.now() - since
    for (const ring of timers) this.soon(ring)
  }
}
