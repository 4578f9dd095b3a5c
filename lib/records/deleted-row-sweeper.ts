/**
 * Deletes what remains of deleted rows, such as an edit that crossed the deletion. Extends edits that
 * would expire before their row.
 *
 * It sweeps only the lists that the app uses. Other names may merely look like rows.
 */
import { BoundedMap } from '../base/bounded-map.js'
import { GossipError, isGossipError } from '../base/errors.js'
import { warn } from '../base/warn.js'
import { extendEdits } from './edit-expiry.js'
import { deleteName, type BasicStore } from './port.js'
import type { StoredRow } from './stored-row.js'

/** The writes change the list, so another sweep follows in the next turn. */
const rowsPerSweep = 100

/** So many of the lists that the app has used are swept even after it has dropped their handles. */
const usedMax = 10_000

export class DeletedRowSweeper {
  /** The rows that need a sweep, by prefix and name. */
  readonly #due = new Map<string, Map<string, StoredRow>>()
  readonly #used = new BoundedMap<string, true>(usedMax)
  readonly #stores = new Set<BasicStore>()
  #isFailing = false

  /** Writes through this store until it closes. */
  use(store: BasicStore): void {
    if (this.#stores.has(store)) return
    this.#stores.add(store)
    store.valueListeners.untilClose(() => this.#stores.delete(store))
  }

  /** Call it for a list that the app has written, or that has rows. This host may have edited those before a restart. */
  noteUsed(prefix: string): void {
    this.#used.set(prefix, true)
  }

  /** Whether a list should be opened for a sweep. */
  wants(prefix: string): boolean {
    return this.#due.has(prefix) && this.#used.has(prefix)
  }

  /** Takes a row that has changed. */
  take(prefix: string, row: StoredRow): void {
    if (!row.needsSweep()) return this.#forget(prefix, row)
    const rows = this.#due.get(prefix) ?? new Map<string, StoredRow>()
    this.#due.set(prefix, rows.set(row.name, row))
  }

  /** If the store refuses a write, this reports it once. The next sweep tries again. */
  sweep(prefix: string): void {
    if (!this.#due.has(prefix)) return
    const [store] = this.#stores
    if (store === undefined) return
    try {
      this.#sweepSome(store, prefix)
      this.#isFailing = false
    } catch (cause) {
      if (!isGossipError(cause)) throw cause
      if (this.#isFailing || cause.code === 'ERR_CLOSED') return
      this.#isFailing = true
      const [row] = this.#due.get(prefix)?.values() ?? []
      const problem = row?.key === undefined
        ? 'a row is deleted, but its edits stay stored for now'
        : "a row's edits may expire before it"
      const error = new GossipError(cause.code, `${problem}: ${cause.message}`, { cause })
      if (!store.emitError(error)) warn(error.message)
    }
  }

  #sweepSome(store: BasicStore, prefix: string): void {
    let count = 0
    for (const row of this.#due.get(prefix)?.values() ?? []) {
      for (const name of row.leftovers()) deleteName(store, 'register', name)
      if (row.key !== undefined) extendEdits(store, row.name, row.editNames())
      this.#forget(prefix, row)
      count += 1
      if (count === rowsPerSweep) return
    }
  }

  #forget(prefix: string, row: StoredRow): void {
    const rows = this.#due.get(prefix)
    if (rows?.delete(row.name) === true && rows.size === 0) this.#due.delete(prefix)
  }
}
