/**
 * Records users' writes and their confirmations, and says what a room must hold. It knows no protocol.
 */
import type { Store } from '../../../../index.js'

/** `isKept`: the writer keeps its copy, and returns. The instants are those of `tick`. */
type Write = { room: string; element: string; isKept: boolean; madeAt: number; confirmedAt: number }

export class Oracle {
  confirmations = 0
  readonly #writes: Write[] = []
  /** The spans from a backup to the end of its restore. */
  readonly #losses: { from: number; to: number }[] = []
  #instant = 0

  get hasLosses(): boolean {
    return this.#losses.length > 0
  }

  tick(): number {
    return this.#instant += 1
  }

  /** Makes a write, and returns a function that notes its confirmation. */
  write(store: Store, room: string, isKept: boolean): () => void {
    const write = { room, element: `${this.#writes.length}\0é`, isKept, madeAt: this.tick(), confirmedAt: Infinity }
    this.#writes.push(write)
    store.set('s').add(write.element)
    store.counter(isKept ? 'kept' : 'left').increment()
    return () => {
      write.confirmedAt = this.tick()
      this.confirmations += 1
    }
  }

  /** Allows the loss of the writes from `from` until `restore` has ended. */
  async lose(from: number, restore: () => Promise<unknown>): Promise<void> {
    const loss = { from, to: Infinity }
    this.#losses.push(loss)
    await restore()
    loss.to = this.tick()
  }

  /** Returns what is wrong with a synced store that has dialled at that instant. */
  faultsOf(store: Store, room: string, dialledAt: number): string[] {
    return this.#faultsOf(store, room, (write) => this.#isSafe(write, dialledAt))
  }

  /** Like `faultsOf`, once all holders have returned. */
  finalFaultsOf(store: Store, room: string): string[] {
    return this.#faultsOf(store, room, (write) => write.isKept || this.#isSafe(write, Infinity))
  }

  #isSafe({ madeAt, confirmedAt }: Write, at: number): boolean {
    return confirmedAt < at && !this.#losses.some(({ from, to }) => confirmedAt > from && madeAt < to)
  }

  #faultsOf(store: Store, room: string, isDue: (write: Write) => boolean): string[] {
    const made = this.#writes.filter((write) => write.room === room)
    const faults = made.filter((write) => isDue(write) && !store.set('s').has(write.element)).map((write) =>
      `lacks ${JSON.stringify(write)}`
    )
    for (const name of ['kept', 'left']) {
      const counted = made.filter(({ isKept }) => isKept === (name === 'kept'))
      const [{ value }, least] = [store.counter(name), counted.filter(isDue).length]
      if (value < least || value > counted.length)
        faults.push(`${room} counts ${value} as ${name}, not ${least} to ${counted.length}`)
    }
    return faults
  }
}
