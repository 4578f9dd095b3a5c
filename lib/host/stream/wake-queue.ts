/**
 * Runs the woken streams of a host in one task, in the order in which they were woken.
 *
 * Each change wakes every stream. A task for each would cost more than most streams have to do.
 */
import type { Time } from '../../base/time.js'

export class WakeQueue {
  #waiting: (() => void)[] = []

  constructor(private readonly time: Time) {}

  /** Runs a function after the current turn. If one throws, the later ones run in the next task. */
  add(run: () => void): void {
    if (this.#waiting.length === 0) {
      this.#waiting = [run]
      this.time.soon(this.#runAll)
    } else this.#waiting.push(run)
  }

  readonly #runAll = (): void => {
    const due = this.#waiting
    this.#waiting = []
    let next = 0
    try {
      while (next < due.length) due[next++]?.()
    } finally {
      while (next < due.length) this.add(due[next++] as () => void)
    }
  }
}
