/**
 * Keeps subscribers by name or by prefix.
 */

/** The subscribers of one key. An older key has a lower `serial`. */
type Group<Subscriber> = { serial: number; subscribers: Set<Subscriber> }

export class Subscribers<Subscriber> {
  /** By the length of the key, and then by the key, oldest first. */
  readonly #byLength = new Map<number, Map<string, Group<Subscriber>>>()
  #serial = 0

  get isEmpty(): boolean {
    return this.#byLength.size === 0
  }

  of(key: string): ReadonlySet<Subscriber> | undefined {
    return this.#byLength.get(key.length)?.get(key)?.subscribers
  }

  join(key: string, subscriber: Subscriber): void {
    this.#serial += 1
    const groups = this.#byLength.get(key.length) ?? new Map<string, Group<Subscriber>>()
    const group = groups.get(key) ?? { serial: this.#serial, subscribers: new Set() }
    group.subscribers.add(subscriber)
    this.#byLength.set(key.length, groups.set(key, group))
  }

  leave(key: string, subscriber: Subscriber): void {
    const groups = this.#byLength.get(key.length)
    const subscribers = groups?.get(key)?.subscribers
    if (groups === undefined || subscribers?.delete(subscriber) !== true || subscribers.size > 0) return
    groups.delete(key)
    if (groups.size === 0) this.#byLength.delete(key.length)
  }

  /** Returns the keys with which a name begins, ordered by the oldest key of the same length. */
  prefixesOf(name: string): string[] {
    const prefixes: string[] = []
    for (const [length, groups] of this.#byLength) {
      const prefix = name.slice(0, length)
      if (groups.has(prefix)) prefixes.push(prefix)
    }
    return prefixes.sort((a, b) => this.#oldestSerialOf(a.length) - this.#oldestSerialOf(b.length))
  }

  #oldestSerialOf(length: number): number {
    const [oldest] = this.#byLength.get(length)?.values() ?? []
    return oldest?.serial ?? 0
  }
}
