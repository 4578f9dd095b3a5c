/**
 * Decides when the listeners of a host's lists and views run: after a handle's write, or else after the turn.
 *
 * They never run inside each other. If a listener writes, the round ends first, and another follows.
 */
import { runUnnested } from '../base/unnested.js'
import type { Port } from './port.js'

export class Publisher {
  readonly #indexes: { takeNoted(): void }[] = []
  readonly #due = new Set<{ publish(): void }>()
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
    runUnnested(this, () => this.#runRound(), (error) => this.port.reportError(error))
  }

  publishSoon(): void {
    if (this.#isTurnDue) return
    this.#isTurnDue = true
    this.port.time.soon(() => {
      this.#isTurnDue = false
      this.publish()
    })
  }

  #runRound(): void {
    for (const index of this.#indexes) index.takeNoted()
    for (const list of [...this.#due]) {
      this.#due.delete(list)
      list.publish()
    }
  }
}
