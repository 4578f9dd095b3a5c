/**
 * Reads the values of one kind for clients, and finds the subscriptions that a change concerns.
 *
 * The first list of a kind sorts all its names. From then on, each round keeps that index current.
 */
import type { Kind } from '../../protocol/wire/client-messages.js'
import { isListed } from '../../protocol/replica/listing.js'
import type { Store } from '../../host/store/store.js'
import { SortedStrings } from './sorted-strings.js'
import { registersOf, stampOf } from './writes.js'

/** A changed name. `added` is 1 if it had no value before, and -1 if it has none now. */
export type Update = { name: string; added: number }

/** A subscription, as its view knows it. */
export interface Subscriber {
  /** Called at most once in a round. A subscription to a single name gets no updates. */
  update(updates: readonly Update[]): void
}

/** A name's value as JSON, or null if it has none. */
type State = { stamp: number; text: string | null }

type Index = { names: SortedStrings; states: Map<string, State> }

export class KindView {
  readonly byName = new Subscribers()
  readonly byPrefix = new Subscribers()
  /** The names that have changed since the last round. */
  readonly #changed = new Set<string>()
  /** The rows that were read in this round. All clients share them. */
  readonly #rows = new Map<string, string>()
  /** The names that have a value; null before the first list. */
  #index: Index | null = null

  constructor(private readonly store: Store, readonly kind: Kind) {}

  /** The names that have a value, as of this round. */
  get names(): SortedStrings {
    return (this.#index ??= this.#buildIndex()).names
  }

  /** Notes that a name may have changed. Returns whether a round is needed. */
  note(name: { readonly text: string }): boolean {
    if (this.#index === null && (this.byName.size === 0 || !this.byName.has(name.text))) return false
    this.#changed.add(name.text)
    return true
  }

  /** Tells the subscribers of the changed names. Call it at the start of a round. */
  beginRound(): void {
    const lengths = this.#changed.size === 0 ? [] : [...new Set(Array.from(this.byPrefix.keys(), ({ length }) => length))]
    const updates = new Map<string, Update[]>()
    for (const name of this.#changed) {
      for (const subscriber of this.byName.get(name) ?? []) subscriber.update([])
      const update = this.#index === null ? null : this.#reindex(this.#index, name)
      if (update === null) continue
      for (const length of lengths) {
        const prefix = name.slice(0, length)
        if (length > name.length || !this.byPrefix.has(prefix)) continue
        if (updates.get(prefix)?.push(update) === undefined) updates.set(prefix, [update])
      }
    }
    this.#changed.clear()
    for (const [prefix, some] of updates) for (const subscriber of this.byPrefix.get(prefix) ?? []) subscriber.update(some)
  }

  endRound(): void {
    this.#rows.clear()
  }

  /** Returns the JSON of a name's `Row`. */
  row(name: string): string {
    let row = this.#rows.get(name)
    if (row === undefined) {
      const { stamp, text } = this.#index?.states.get(name) ?? this.#read(name)
      this.#rows.set(name, row = `[${JSON.stringify(name)},${stamp}${text === null ? '' : `,${text}`}]`)
    }
    return row
  }

  #read(text: string): State {
    const { store, store: { replica }, kind } = this
    const name = replica.log.names.find(kind, text)
    // A deleted register keeps its stamp, by which a client orders its own writes.
    if (kind === 'register' && replica.lifetimes.isLive(name))
      return { stamp: stampOf(name), text: registersOf(store).latest(name) }
    if (!isListed(replica, name)) return { stamp: 0, text: null }
    const value = kind === 'counter' ? store.counter(text).value : store.opened.get(kind)?.handle(text).value
    return { stamp: 0, text: value === undefined ? null : JSON.stringify(value) }
  }

  /** Updates a name in the index. Returns null if its value is the same, as after `extend`. */
  #reindex({ names, states }: Index, name: string): Update | null {
    const [before, state] = [states.get(name), this.#read(name)]
    if (state.text === null) {
      if (!states.delete(name)) return null
      names.delete(name)
      return { name, added: -1 }
    }
    states.set(name, state)
    if (before === undefined) names.add(name)
    else if (before.text === state.text && before.stamp === state.stamp) return null
    return { name, added: before === undefined ? 1 : 0 }
  }

  #buildIndex(): Index {
    const states = new Map<string, State>()
    for (const { kind, text } of this.store.replica.log.names) {
      const state = kind === this.kind ? this.#read(text) : null
      // `text` may be a slice of a long string (log/name-texts.ts), which V8 compares slowly.
      if (state?.text != null) states.set(text.charAt(0) + text.slice(1), state)
    }
    return { names: new SortedStrings(states.keys()), states }
  }
}

/** The subscribers of each name or prefix. */
class Subscribers extends Map<string, Set<Subscriber>> {
  join(key: string, subscriber: Subscriber): void {
    this.set(key, (this.get(key) ?? new Set()).add(subscriber))
  }

  leave(key: string, subscriber: Subscriber): void {
    const subscribers = this.get(key)
    if (subscribers?.delete(subscriber) === true && subscribers.size === 0) this.delete(key)
  }
}
