/**
 * Keeps a core's subscribers in order. Adding or removing one takes constant time, because a page
 * has one for each mounted query.
 */
import type { CoreSubscriber } from './subscriber.js'

export class SubscriberList {
  readonly #entries = new Set<{ subscriber: CoreSubscriber; isFirst: boolean }>()
  #all: readonly CoreSubscriber[] | null = null

  /** Replaced, never modified, so that a subscriber can detach while the list is iterated. */
  get all(): readonly CoreSubscriber[] {
    return this.#all ??= [...this.#listed(true).reverse(), ...this.#listed(false)]
  }

  /** Returns a function that removes the subscriber. With `isFirst`, it comes before all so far. */
  add(subscriber: CoreSubscriber, isFirst: boolean): () => void {
    const entry = { subscriber, isFirst }
    this.#entries.add(entry)
    this.#all = null
    return () => {
      this.#entries.delete(entry)
      this.#all = null
    }
  }

  #listed(isFirst: boolean): CoreSubscriber[] {
    return [...this.#entries].filter((entry) => entry.isFirst === isFirst).map(({ subscriber }) => subscriber)
  }
}
