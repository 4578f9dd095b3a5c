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
import type { SortKeys, StoredRow } from './stored-row.js'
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
  readonly #listeners = new Set<() => void>()

  constructor(private readonly core: Core, readonly prefix: string, readonly isTimeline: boolean) {}

  get isUnused(): boolean {
    return this.order.first === undefined && this.sweeper.isUnused
  }

  /** Takes a row that has changed. `old` has the row's keys from before that. */
  take(row: StoredRow, old: SortKeys): void {
    const which = this.isTimeline ? 'timelineKey' : 'key'
    this.version += 1
    if (row[which] !== old[which]) this.#place(row, old[which])
    this.sweeper.take(row)
  }

  /** Sorts those rows of a timeline again that the clock has moved out of the future, or into it. */
  reviewTimes(): void {
    for (const end of ['first', 'last'] as const) {
      for (let item = this.order[end]; item && item.key !== this.#keyFor(item.row); item = this.order[end]) {
        this.version += 1
        this.#place(item.row, item.key)
      }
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

  #place(row: StoredRow, oldKey: string | undefined): void {
    if (oldKey !== undefined) {
      this.order.delete(oldKey)
      this.order.delete(futureMark + oldKey)
    }
    const key = this.#keyFor(row)
    if (key !== undefined) this.order.add({ key, row })
  }

  #keyFor({ key, timelineKey }: SortKeys): string | undefined {
    if (!this.isTimeline || timelineKey === undefined) return key
    const isInFuture = stampOf(timelineKey) / stampsPerMs > this.core.clock() + aheadMsMax
    return isInFuture ? futureMark + timelineKey : timelineKey
  }
}
