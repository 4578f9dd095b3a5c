/**
 * Keeps subscribers by name or by prefix.
 */

export class Subscribers<Subscriber> {
  readonly #byKey = new Map<string, Set<Subscriber>>()
  /** The distinct lengths of the keys; null if they must be found again. */
  #lengths: number[] | null = null

  /** The number of keys that have subscribers. */
  get size(): number {
    return this.#byKey.size
  }

  of(key: string): ReadonlySet<Subscriber> | undefined {
    return this.#byKey.get(key)
  }

  join(key: string, subscriber: Subscriber): void {
    if (this.#lengths?.includes(key.length) === false) this.#lengths.push(key.length)
    this.#byKey.set(key, (this.#byKey.get(key) ?? new Set()).add(subscriber))
  }

  leave(key: string, subscriber: Subscriber): void {
    const subscribers = this.#byKey.get(key)
    if (subscribers?.delete(subscriber) !== true || subscribers.size > 0) return
    this.#byKey.delete(key)
    this.#lengths = null
  }

  /** Returns the keys with which a name begins. */
  prefixesOf(name: string): string[] {
    this.#lengths ??= [...new Set(Array.from(this.#byKey.keys(), ({ length }) => length))]
    const prefixes: string[] = []
    for (const length of this.#lengths) {
      const prefix = name.slice(0, length)
      if (length <= name.length && this.#byKey.has(prefix)) prefixes.push(prefix)
    }
    return prefixes
  }
}
