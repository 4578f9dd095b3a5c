/**
 * Keeps subscribers by name or by prefix.
 */

export class Subscribers<Subscriber> {
  readonly #byKey = new Map<string, Set<Subscriber>>()
  /** How many keys have each length. */
  readonly #lengths = new Map<number, number>()

  /** The number of keys that have subscribers. */
  get size(): number {
    return this.#byKey.size
  }

  of(key: string): ReadonlySet<Subscriber> | undefined {
    return this.#byKey.get(key)
  }

  join(key: string, subscriber: Subscriber): void {
    if (!this.#byKey.has(key)) this.#count(key, 1)
    this.#byKey.set(key, (this.#byKey.get(key) ?? new Set()).add(subscriber))
  }

  leave(key: string, subscriber: Subscriber): void {
    const subscribers = this.#byKey.get(key)
    if (subscribers?.delete(subscriber) !== true || subscribers.size > 0) return
    this.#byKey.delete(key)
    this.#count(key, -1)
  }

  /** Returns the keys with which a name begins. */
  prefixesOf(name: string): string[] {
    const prefixes: string[] = []
    for (const length of this.#lengths.keys()) {
      const prefix = name.slice(0, length)
      if (length <= name.length && this.#byKey.has(prefix)) prefixes.push(prefix)
    }
    return prefixes
  }

  #count({ length }: string, change: number): void {
    const count = (this.#lengths.get(length) ?? 0) + change
    if (count === 0) this.#lengths.delete(length)
    else this.#lengths.set(length, count)
  }
}
