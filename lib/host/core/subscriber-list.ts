/**
 * Keeps a core's subscribers in order. Adding or removing one takes constant time, because a page
 * has one for each mounted query, and a room one for each `open`.
 */

export class SubscriberList<Subscriber> {
  readonly #entries = new Set<{ subscriber: Subscriber; isFirst: boolean }>()
  #all: readonly Subscriber[] | null = null

  /** Replaced, never modified, so that a subscriber can detach while the list is iterated. */
  get all(): readonly Subscriber[] {
    return this.#all ??= [...this.#listed(true).reverse(), ...this.#listed(false)]
  }

  /** Returns a function that removes the subscriber. With `isFirst`, it comes before all so far. */
  add(subscriber: Subscriber, isFirst = false): () => void {
    const entry = { subscriber, isFirst }
    this.#entries.add(entry)
    this.#all = null
    return () => {
      this.#entries.delete(entry)
      this.#all = null
    }
  }

  #listed(isFirst: boolean): Subscriber[] {
    return [...this.#entries].filter((entry) => entry.isFirst === isFirst).map(({ subscriber }) => subscriber)
  }
}
