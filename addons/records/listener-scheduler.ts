/**
 * Decides when the listeners of a host's lists and views run: after a handle's write, or else after the turn.
 *
 * They never run inside each other. If a listener writes, the round ends first, and another follows.
 */
import { runUnnested } from '../../lib/base/non-reentrant.js'
import type { Port } from './port.js'

export class ListenerScheduler {
  readonly #indexes: { takeNoted(): void }[] = []
  readonly #due = new Set<{ publish(): void }>()
  /** The listeners that have written during the current rounds. */
  readonly #writers = new Set<() => void>()
  #running: (() => void) | null = null
  #isStopping = false
  #isTurnDue = false

  constructor(private readonly port: Port) {}

  /** Lets an index take its changes before each round. */
  addIndex(index: { takeNoted(): void }): void {
    this.#indexes.push(index)
  }

  /** Publishes a list in the next round, which begins after this turn at the latest. */
  addDue(list: { publish(): void }): void {
    this.#due.add(list)
    this.publishSoon()
  }

  publish(): void {
    if (this.#running !== null) this.#writers.add(this.#running)
    runUnnested(this, () => this.#runRound(), (error) => this.#stopWriters(error))
    if (this.#running === null && this.#writers.size > 0) this.#writers.clear()
  }

  /** Calls a listener, and notes whether it writes. The listener must not throw. */
  runListener(listener: () => void): void {
    if (this.#isStopping && this.#writers.has(listener)) return
    this.#running = listener
    listener()
    this.#running = null
  }

  publishSoon(): void {
    if (this.#isTurnDue) return
    this.#isTurnDue = true
    this.port.time.soon(() => {
      this.#isTurnDue = false
      this.publish()
    })
  }

  /** Ends rounds that would never end. Only the listeners that have not written hear of the last write. */
  #stopWriters(error: unknown): void {
    this.#isStopping = true
    try {
      this.#runRound()
    } finally {
      this.#isStopping = false
    }
    // A listener that subscribes anew at each call has written again, and would go on in the next turn.
    for (const index of this.#indexes) index.takeNoted()
    this.#due.clear()
    this.port.reportError(error)
  }

  #runRound(): void {
    for (const index of this.#indexes) index.takeNoted()
    for (const list of [...this.#due]) {
      this.#due.delete(list)
      list.publish()
    }
  }
}
