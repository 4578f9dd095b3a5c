/**
 * Keeps each identity's own value of a name with many cells, for `signed.by`. A read computes only
 * the values of the identities whose cells have changed since the last read.
 */
import type { Tracker } from '../../lib/protocol/log/cell-index.js'
import type { Change } from '../../lib/protocol/log/change.js'
import { identityIn, type Identity } from '../../lib/protocol/signed/identity.js'

/** Computes the values of a name from its cells. */
export interface ValueReader<Value> {
  /** The value of each identity that has one, sorted by identity. */
  readAll(): Map<Identity, Value>
  readOne(identity: Identity): Value | undefined
}

export class ValuesByIdentity<Value> implements Tracker {
  #values = new Map<Identity, Value>()
  /** Whether a caller has `#values`, which must then be copied before a change. */
  #isShared = false
  #isSorted = true
  /** The identities whose values are out of date; null for all. */
  #changed: Set<Identity> | null = null

  change({ author }: Change): void {
    // This bounds the memory of a name that is no longer read.
    if ((this.#changed?.add(identityIn(author.id)).size ?? 0) > this.#values.size + 1) this.#changed = null
  }

  changeMarkers(marker: Change): void {
    this.change(marker)
  }

  /** The values in any order. The caller must not keep them. */
  current(reader: ValueReader<Value>): ReadonlyMap<Identity, Value> {
    const changed = this.#changed
    if (changed?.size === 0) return this.#values
    // A read may drop cells that expire meanwhile.
    this.#changed = new Set()
    if (changed === null) return this.#replace(reader.readAll(), true)
    const values = this.#isShared ? this.#replace(new Map(this.#values), this.#isSorted) : this.#values
    for (const identity of changed) {
      const value = reader.readOne(identity)
      this.#isSorted &&= value === undefined || values.has(identity)
      if (value === undefined) values.delete(identity)
      else values.set(identity, value)
    }
    return values
  }

  /** The values, sorted by identity. This Map never changes, and is the same until a cell does. */
  snapshot(reader: ValueReader<Value>): ReadonlyMap<Identity, Value> {
    const values = this.current(reader)
    if (!this.#isSorted) this.#replace(new Map([...values].sort((a, b) => (a[0] < b[0] ? -1 : 1))), true)
    this.#isShared = true
    return this.#values
  }

  #replace(values: Map<Identity, Value>, isSorted: boolean): Map<Identity, Value> {
    this.#isShared = false
    this.#isSorted = isSorted
    return this.#values = values
  }
}
