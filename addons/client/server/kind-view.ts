/**
 * Reads the values of one kind for clients, and finds the subscriptions that a change concerns.
 *
 * Lists read the store's index, which also reports the changes under their prefixes.
 */
import { Subscribers } from '../../../lib/base/subscribers.js'
import { catalogOf, type QueryCatalog } from '../../../lib/host/store/query/query-catalog.js'
import { removeExpired } from '../../../lib/host/store/query/expired-names.js'
import type { NameIndex } from '../../../lib/host/store/query/name-index.js'
import type { Store } from '../../../lib/host/store/store.js'
import { copyOf } from '../../../lib/protocol/log/name-scan.js'
import { isListed } from '../../../lib/protocol/replica/name-visibility.js'
import type { Kind } from '../messages.js'
import { registersOf, stampOf } from './client-writes.js'

/** A changed name. `added` is 1 if it had no value before, and -1 if it has none now. */
export type Update = { name: string; added: number }

/** A subscription, as its view knows it. */
export interface Subscriber {
  /** Called at most once in a round. A subscription to a single name gets no updates. */
  update(updates: readonly Update[]): void
}

/** A name's value as JSON, or null if it has none. */
type State = { stamp: number; text: string | null }

/** The states that a view remembers. Forgetting them only makes it send some rows again. */
const statesMax = 100_000

export class KindView {
  readonly byName = new Subscribers<Subscriber>()
  readonly byPrefix = new Subscribers<Subscriber>()
  /** The subscribed names that have changed since the last round. */
  readonly #changed = new Set<string>()
  /** The same for the names in lists, each with its `Update.added`. */
  readonly #added = new Map<string, number>()
  /** The rows that were read in this round. All clients share them. */
  readonly #rows = new Map<string, string>()
  /** The states that lists were last sent. An `extend` that changes no value is not sent. */
  readonly #states = new Map<string, State>()
  /** Null before the first list. */
  #catalog: QueryCatalog | null = null

  /** `requestRound` is called when a list has changed. */
  constructor(private readonly store: Store, readonly kind: Kind, private readonly requestRound: () => void) {}

  get index(): NameIndex {
    return this.catalog.index
  }

  get catalog(): QueryCatalog {
    if (this.#catalog !== null) return this.#catalog
    this.#catalog = catalogOf(this.store)
    this.#catalog.index.listeners.add(({ kind, text }, added) => {
      if (kind === this.kind) this.#noteListed(text, added)
    })
    return this.#catalog
  }

  /** Notes that a name may have changed. Returns whether a round is needed. */
  note(name: string): boolean {
    if (this.byName.isEmpty || this.byName.of(name) === undefined) return false
    this.#changed.add(name)
    return true
  }

  /** Tells the subscribers of the changed names. Call it at the start of a round. */
  beginRound(): void {
    if (this.#catalog !== null) void removeExpired(this.store)
    this.#catalog?.feed.flush()
    for (const name of this.#changed) for (const subscriber of this.byName.of(name) ?? []) subscriber.update([])
    const updates = new Map<string, Update[]>()
    for (const [name, added] of this.#added) {
      if (this.#isAsSent(name) && added === 0) continue
      const update = { name, added }
      for (const prefix of this.byPrefix.prefixesOf(name)) {
        if (updates.get(prefix)?.push(update) === undefined) updates.set(prefix, [update])
      }
    }
    this.#changed.clear()
    this.#added.clear()
    for (const [prefix, some] of updates) for (const subscriber of this.byPrefix.of(prefix) ?? []) subscriber.update(some)
  }

  endRound(): void {
    this.#rows.clear()
  }

  /** Returns the JSON of a name's `Row`. */
  row(name: string): string {
    let row = this.#rows.get(name)
    if (row === undefined) {
      const { stamp, text } = this.#read(name)
      this.#rows.set(name, row = `[${JSON.stringify(name)},${stamp}${text === null ? '' : `,${text}`}]`)
    }
    return row
  }

  /** Like `row`, for a list. */
  listedRow(name: string): string {
    if (!this.#states.has(name)) {
      const state = this.#read(name)
      if (this.#states.size >= statesMax) this.#states.clear()
      if (state.text !== null) this.#states.set(name, state)
    }
    return this.row(name)
  }

  #noteListed(name: string, added: number): void {
    if (this.byPrefix.prefixesOf(name).length === 0) return void this.#states.delete(name)
    this.#added.set(copyOf(name), (this.#added.get(name) ?? 0) + added)
    this.requestRound()
  }

  /** Whether a name still has the state that lists were sent. Forgets any other state. */
  #isAsSent(name: string): boolean {
    const before = this.#states.get(name)
    if (before === undefined) return false
    const { stamp, text } = this.#read(name)
    return (before.stamp === stamp && before.text === text) || !this.#states.delete(name)
  }

  #read(text: string): State {
    const { store, store: { replica }, kind } = this
    const name = replica.log.names.find(kind, text)
    // A deleted register keeps its stamp, by which a client orders its own writes.
    if (kind === 'register' && replica.lifetimes.isLive(name))
      return { stamp: stampOf(name), text: registersOf(store).latest(replica.nameRules.shown(name)) }
    if (!isListed(replica, name)) return { stamp: 0, text: null }
    const value = store.plainOf({ kind, name: text })
    return { stamp: 0, text: value === undefined ? null : JSON.stringify(value) }
  }
}
