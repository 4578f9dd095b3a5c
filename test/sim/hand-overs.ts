/**
 * Overloads a relay's readers, while values change hands between two writers. The relay holds each of
 * those values all the time, so a reader that is ready must have them too.
 */
import type { Store } from '../../index.js'
import { expiringRegister } from '../../addons/entries/kinds.js'
import type { Chance } from '../../addons/sim/chance.js'

/** A step takes this long. A write needs at least as long to reach the relay. */
export const stepMs = 10

/** A value changes hands only when both writers have seen its last change. */
const restSteps = 12

/** `take` makes a writer the holder. `leave` follows a step later, so the old holder has not seen `take` by then. */
type Way = {
  take(store: Store, name: string): void
  leave?(store: Store, name: string): void
  isHeld(store: Store, name: string): boolean
}

const lockOf = (store: Store, name: string) => store.use(expiringRegister, name, { ttlMs: 3_600_000 })

export const ways = {
  /** The new holder's change supersedes the old holder's cell. */
  replaced: {
    take(store, name) {
      store.set('replaced').delete(name)
      store.set('replaced').add(name)
    },
    isHeld: (store, name) => store.set('replaced').has(name)
  },
  /** The old holder overwrites its own cell with a removal. */
  left: {
    take: (store, name) => void store.set('left').add(name),
    leave: (store, name) => void store.set('left').delete(name),
    isHeld: (store, name) => store.set('left').has(name)
  },
  lock: {
    take(store, name) {
      lockOf(store, name).clear()
      lockOf(store, name).write(store.host)
    },
    isHeld: (store, name) => lockOf(store, name).value != null
  }
} satisfies Record<string, Way>

type Value = { way: Way; name: string; holder: number; takenAt: number }

export class HandOvers {
  readonly #values: Value[]
  #steps = 0

  /** @param writers returns the two writers, which may have restarted */
  constructor(private readonly chance: Chance, private readonly writers: () => Store[], used: (keyof typeof ways)[]) {
    this.#values = used.flatMap((way) =>
      Array.from({ length: 8 }, (_, i) => ({ way: ways[way], name: `${way} ${i}`, holder: 0, takenAt: 0 }))
    )
    for (const { way, name } of this.#values) way.take(this.#writer(0), name)
  }

  /** Ends the hand-over of the last step. Call it before a pause, or the old holder would see `take`, and remove that too. */
  finish(): void {
    this.#steps += 1
    for (const { way, name, holder, takenAt } of this.#values)
      if (takenAt > 0 && takenAt === this.#steps - 1) way.leave?.(this.#writer(1 - holder), name)
  }

  /** Writes about 500 bytes. */
  step(): void {
    const { chance } = this
    this.finish()
    const value = chance.pick(this.#values)
    if (this.#steps > value.takenAt + restSteps && chance.odds(0.3)) {
      value.holder = 1 - value.holder
      value.takenAt = this.#steps
      value.way.take(this.#writer(value.holder), value.name)
    }
    this.#writer(0).register(`load ${chance.whole(1, 30)}`).write('x'.repeat(400))
  }

  /** The names of the values that a store lacks. */
  missingIn(store: Store): string[] {
    return this.#values.filter(({ way, name }) => !way.isHeld(store, name)).map(({ name }) => name)
  }

  #writer(number: number): Store {
    return this.writers()[number] as Store
  }
}
