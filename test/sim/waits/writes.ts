/**
 * The writes of a history, and which of them a process holds.
 */
import type { Store } from '../../../index.js'
import { minute, second } from '../../addons/rooms/world.js'
import type { Action } from './script.js'

/** The default of the limit `graceMs`: for so long a host still takes a write that has expired. */
const graceMs = 15 * minute

export type Write = {
  readonly by: string
  readonly name: string
  /** The least count of a host that has the write. */
  readonly count: number
  /** When the write expires. */
  readonly endAt: number
  /** The timestamp of a register; null for a counter or a message. */
  readonly stampAt: number | null
}

/** What the processes of a history share: all their writes, and all their clocks. */
export type Shared = { readonly writes: Write[]; readonly clocks: (() => number)[] }

type What = Extract<Action, { type: 'write' }>['what']

/** One way to write and read a store or a flood. */
export type Data = { write(write: Write): void; has(write: Write): boolean }

export abstract class Writer {
  protected abstract readonly data: Data
  /** No two processes count in the same counter. */
  readonly #counter: string
  #count = 0
  /** The writes of all processes. */
  readonly writes: Write[]
  readonly #clocks: Shared['clocks']

  /** `now` is the process's own clock. */
  constructor(readonly name: string, readonly now: () => number, { writes, clocks }: Shared) {
    this.writes = writes
    this.#clocks = clocks
    clocks.push(now)
    this.#counter = `calls/${name}@${writes.length}`
  }

  /** The writes that it holds now, and that have not expired here. */
  get held(): Write[] {
    return this.writes.filter((write) => this.has(write))
  }

  /** Those of `held` that were made under its name, also by earlier processes. */
  get ownWrites(): Write[] {
    return this.held.filter(({ by }) => by === this.name)
  }

  has(write: Write): boolean {
    return this.data.has(write)
  }

  /**
   * Returns the first of some writes that it lacks. Expiry needs correct clocks, so a write does not
   * count if it has expired here, or if any host may have dropped it (docs/guide/clocks.md).
   */
  lacking(writes: readonly Write[]): Write | undefined {
    const endAtMin = Math.max(this.now(), ...this.#clocks.map((now) => now() - 2 * graceMs))
    return writes.find((write) => write.endAt > endAtMin && !this.has(write))
  }

  /** Leaves out the writes that have expired by its clock. */
  unexpired(writes: readonly Write[]): Write[] {
    return writes.filter(({ endAt }) => endAt > this.now())
  }

  /** Whether a peer's clock is so far ahead that it drops a write of this host which still counts here. */
  isLateAt(peer: Writer): boolean {
    return this.unexpired(this.writes).some(({ by, endAt }) => by === this.name && endAt + graceMs <= peer.now())
  }

  write(what: What): void {
    const { writes } = this
    const lifeMs = what === 'brief' ? 3 * second : what === 'offer' ? 55 * minute : Infinity
    for (let left = what === 'bulk' ? 30 : 1; left > 0; left -= 1) {
      const name = what === 'count' ? this.#counter : `${what}/${writes.length}`
      const count = what === 'count' ? this.#count += 1 : 1
      const write = { by: this.name, name, count, endAt: this.now() + lifeMs, stampAt: what === 'note' ? this.now() : null }
      this.data.write(write)
      writes.push(write)
    }
  }
}

export function dataOf(store: Store): Data {
  return {
    write: ({ name, endAt, stampAt }) => {
      if (stampAt === null) store.counter(name).increment(1, endAt === Infinity ? {} : { expire: endAt })
      else store.register(name).write(1)
    },
    has: ({ name, count, stampAt }) => (stampAt === null ? store.counter(name).value >= count : store.register(name).value === 1)
  }
}
