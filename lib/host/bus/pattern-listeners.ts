/**
 * Keeps the listeners of `onAny` in the order of their calls, and removes one without a search.
 */
import { MultiMap } from '../../base/multi-map.js'

/** A null pattern matches all events. */
type Entry = { call: (...args: never[]) => void; pattern: string | null }

/** For each listener, its only entry, or else its entries by pattern. */
type Index = Map<unknown, Entry | MultiMap<Entry>>

export class PatternListeners {
  readonly all = new Set<Entry>()
  /** Built by the first `remove`. */
  #index: Index | null = null

  add(entry: Entry): void {
    this.all.add(entry)
    if (this.#index !== null) addTo(this.#index, entry)
  }

  /** Removes a listener for some patterns, or with null for all. */
  remove(listener: unknown, patterns: readonly unknown[] | null): void {
    this.#index ??= [...this.all].reduce(addTo, new Map())
    const held = this.#index.get(listener)
    if (held === undefined) return
    const byPattern = byPatternOf(held)
    for (const pattern of patterns ?? byPattern.keys()) {
      for (const entry of byPattern.of(pattern)) {
        this.all.delete(entry)
        byPattern.delete(pattern, entry)
      }
    }
    if (byPattern.size === 0) this.#index.delete(listener)
  }
}

function addTo(index: Index, entry: Entry): Index {
  const held = index.get(entry.call)
  return index.set(entry.call, held === undefined ? entry : byPatternOf(held).add(entry.pattern, entry))
}

function byPatternOf(held: Entry | MultiMap<Entry>): MultiMap<Entry> {
  return held instanceof MultiMap ? held : new MultiMap<Entry>().add(held.pattern, held)
}
