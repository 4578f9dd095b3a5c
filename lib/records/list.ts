/**
 * Keeps the rows under one prefix in order, for all handles of a host.
 *
 * A *timeline* has the rows of all identities of a signed store. It ignores positions, and puts rows
 * from the future first. Otherwise one identity could keep its row the newest for good.
 */
import type { Core } from '../host/core/core.js'
import { stampsPerMs } from '../protocol/kinds/hybrid-clock.js'
import { stampOf } from './format.js'
import { Order } from './order.js'
import type { StoredRow } from './stored-row.js'
import { Sweeper } from './sweeper.js'

/** A timeline believes a row's time up to this far ahead. That covers a wrong time zone. */
const aheadMsMax = 86_400_000

/** Sorts before all digits. */
const futureMark = '-'

export class List {
  /** The present rows. Only this class changes it. */
  readonly order = new Order<{ readonly key: string; readonly row: StoredRow }>()
  readonly sweeper = new Sweeper()
  /** Rises whenever a row changes. */
  version = 0
  readonly #keys = new Map<StoredRow, string>()
  readonly #listeners = new Set<() => void>()

  constructor(private readonly core: Core, readonly prefix: string, readonly isTimeline: boolean) {}

  get isUnused(): boolean {
    return this.#keys.size === 0 && this.sweeper.isUnused
  }

  /** A row's sort key; undefined unless the row is present in this list. */
  keyOf(row: StoredRow): string | undefined {
    return this.#keys.get(row)
  }

  /** Takes a row that has changed. */
  take(row: StoredRow): void {
    this.#place(row)
    this.sweeper.take(row)
  }

  /** Sorts those rows of a timeline again that the clock has moved out of the future, or into it. */
  reviewTimes(): void {
    for (const end of ['first', 'last'] as const) {
      for (let item = this.order[end]; item && item.key !== this.#keyFor(item.row); item = this.order[end]) this.#place(item.row)
    }
  }

  /** The listener must not throw. Returns a function that removes it. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  callListeners(): void {
    for (const listener of [...this.#listeners]) if (this.#listeners.has(listener)) listener()
  }

  #place(row: StoredRow): void {
    const old = this.#keys.get(row)
    const key = this.#keyFor(row)
    this.version += 1
    if (key === old) return
    if (old !== undefined) this.order.delete(old)
    if (key === undefined) this.#keys.delete(row)
    else {
      this.#keys.set(row, key)
      this.order.add({ key, row })
    }
  }

  #keyFor(row: StoredRow): string | undefined {
    if (row.state !== 'present') return undefined
    if (!this.isTimeline) return row.position + row.digits
    const isInFuture = stampOf(row.digits) / stampsPerMs > this.core.clock() + aheadMsMax
    return isInFuture ? futureMark + row.id : row.id
  }
}
