/**
 * Keeps the listeners of `onAny` in the order of their calls, and removes one without a search.
 */

/** A null pattern matches all events. */
type Entry = { call: (...args: never[]) => void; pattern: string | null }

export class PatternListeners {
  readonly all = new Set<Entry>()
  /** By listener, and then by pattern. */
  readonly #index = new Map<unknown, Map<unknown, Entry[]>>()

  add(entry: Entry): void {
    const byPattern = this.#index.get(entry.call) ?? new Map<unknown, Entry[]>()
    const same = byPattern.get(entry.pattern) ?? []
    same.push(entry)
    this.#index.set(entry.call, byPattern.set(entry.pattern, same))
    this.all.add(entry)
  }

  /** Removes a listener for some patterns, or with null for all. */
  remove(listener: unknown, patterns: readonly unknown[] | null): void {
    const byPattern = this.#index.get(listener)
    if (byPattern === undefined) return
    for (const pattern of patterns ?? byPattern.keys()) {
      for (const entry of byPattern.get(pattern) ?? []) this.all.delete(entry)
      byPattern.delete(pattern)
    }
    if (byPattern.size === 0) this.#index.delete(listener)
  }
}
