/**
 * Deletes what remains of a list's deleted rows, such as an edit that crossed the deletion.
 *
 * It works only while a store has the list open. Other names may merely look like rows.
 */
import { GossipError, isGossipError } from '../base/errors.js'
import { warn } from '../base/warn.js'
import type { BasicStore } from '../host/store/basic-store.js'
import { deleteName } from '../host/store/deletion.js'
import type { StoredRow } from './stored-row.js'

/** The deletions change the list, so another sweep follows in the next turn. */
const rowsPerSweep = 100

export class Sweeper {
  readonly #due = new Set<StoredRow>()
  readonly #stores = new Set<BasicStore>()
  #isFailing = false

  get isUnused(): boolean {
    return this.#due.size === 0 && this.#stores.size === 0
  }

  /** Writes through this store until it closes. */
  use(store: BasicStore): void {
    if (this.#stores.has(store)) return
    this.#stores.add(store)
    store.valueListeners.untilClose(() => this.#stores.delete(store))
  }

  /** Takes a row that has changed. */
  take(row: StoredRow): void {
    if (row.leftovers().length > 0) this.#due.add(row)
    else this.#due.delete(row)
  }

  /** If the store refuses a deletion, this reports it once. The next sweep tries again. */
  sweep(): void {
    const [store] = this.#stores
    if (store === undefined) return
    try {
      this.#deleteSome(store)
      this.#isFailing = false
    } catch (cause) {
      if (!isGossipError(cause)) throw cause
      if (this.#isFailing || cause.code === 'ERR_CLOSED') return
      this.#isFailing = true
      const error = new GossipError(cause.code, `a row is deleted, but its edits stay stored for now: ${cause.message}`, {
        cause
      })
      if (!store.emitError(error)) warn(error.message)
    }
  }

  #deleteSome(store: BasicStore): void {
    let count = 0
    for (const row of this.#due) {
      for (const name of row.leftovers()) deleteName(store, 'register', name)
      this.#due.delete(row)
      count += 1
      if (count === rowsPerSweep) return
    }
  }
}
