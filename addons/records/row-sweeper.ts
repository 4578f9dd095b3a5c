/**
 * Deletes what remains of deleted rows, such as an edit that crossed the deletion. Extends edits that
 * would expire before their row, and erases the replaced text that a conflict has left.
 *
 * It sweeps only the lists that the app uses. Other names may merely look like rows.
 */
import { BoundedMap } from '../../lib/base/bounded-map.js'
import { GossipError, isGossipError, shown } from '../../lib/base/errors.js'
import { warn } from '../../lib/base/warn.js'
import { extendEdits, hasShortEdits } from './edit-expiry.js'
import { deleteName, type BasicStore, type Port } from './port.js'
import { eraseReplaced, holdsReplaced, type Values } from './replaced-text.js'
import type { StoredRow } from './stored-row.js'

/** The writes change the list, so another sweep follows in the next turn. */
const rowsPerSweep = 100

/** So many of the lists that the app has used are swept even after it has dropped their handles. */
const usedMax = 10_000

const textStays = 'the text that an edit has replaced stays stored for now'

export class RowSweeper {
  /** The rows that need a sweep, by prefix and name. */
  readonly #due = new Map<string, Map<string, StoredRow>>()
  readonly #used = new BoundedMap<string, true>(usedMax)
  readonly #stores = new Set<BasicStore>()
  #isFailing = false

  constructor(private readonly port: Port) {}

  /** Writes through this store until it closes. */
  use(store: BasicStore): void {
    if (this.#stores.has(store)) return
    this.#stores.add(store)
    store.valueListeners.untilClose(() => this.#stores.delete(store))
  }

  /** One of the stores that are still open. */
  get store(): BasicStore | undefined {
    const [store] = this.#stores
    return store
  }

  /** Call it for a list that the app has written, or that has rows. This host may have edited those before a restart. */
  noteUsed(prefix: string): void {
    this.#used.set(prefix, true)
  }

  /** Whether a list should be opened for a sweep. */
  wants(prefix: string): boolean {
    return this.#due.has(prefix) && this.#used.has(prefix)
  }

  /** Takes a row that has changed. For the edit of a field, it looks only at that field, because a row may have thousands. */
  take(prefix: string, row: StoredRow, field: string | null): void {
    const isStillDue = field !== null && this.#due.get(prefix)?.has(row.name) === true
    if (!isStillDue && !this.#needsSweep(row, field === null ? undefined : [field])) return this.#forget(prefix, row)
    const rows = this.#due.get(prefix) ?? new Map<string, StoredRow>()
    this.#due.set(prefix, rows.set(row.name, row))
  }

  /** Sweeps some rows of a list. If the store refuses a write, the next sweep tries again. */
  sweep(prefix: string): void {
    const { store } = this
    if (store === undefined || !this.#due.has(prefix)) return
    let count = 0
    for (const row of this.#due.get(prefix)?.values() ?? []) {
      if (!this.#sweepRow(store, row)) return
      this.#forget(prefix, row)
      count += 1
      if (count === rowsPerSweep) return
    }
  }

  /** Call it after an update. Its edits are written already, so this reports a refusal instead of throwing. */
  eraseReplaced(store: BasicStore, row: string, computed: Values): void {
    this.attempt(store, textStays, () => eraseReplaced(store, row, computed))
  }

  /** Deletes rows of a list whose parent row is deleted already, so it reports a refusal instead of throwing. */
  deleteRows(store: BasicStore, prefix: string, names: readonly string[]): void {
    this.noteUsed(prefix)
    this.attempt(store, `a row is deleted, but its list ${shown(prefix)} stays until you call deleteAll`, () => {
      for (const name of names) deleteName(store, 'register', name)
    })
  }

  #needsSweep(row: StoredRow, only: readonly string[] | undefined): boolean {
    if (row.key === undefined) return row.leftovers(only).length > 0
    return hasShortEdits(this.port, row.name, row.editNames(only)) || holdsReplaced(this.port, row.name, row.editedFields(only))
  }

  /** Returns false if the row must be swept again. A refused rewrite must not hold up the deletions, which free space. */
  #sweepRow(store: BasicStore, row: StoredRow): boolean {
    let isSwept = false
    const problem = row.key === undefined
      ? 'a row is deleted, but its edits stay stored for now'
      : `a row's edits may expire before it, or ${textStays}`
    this.attempt(store, problem, () => {
      for (const name of row.leftovers()) deleteName(store, 'register', name)
      if (row.key !== undefined) extendEdits(store, row.name, row.editNames())
      isSwept = true
      if (row.key !== undefined && holdsReplaced(this.port, row.name, row.editedFields()))
        eraseReplaced(store, row.name, new Map())
    })
    return isSwept
  }

  /** Reports a write that the store refuses. Of several refusals in a row, it reports only the first. */
  attempt(store: BasicStore, problem: string, write: () => void): void {
    try {
      write()
      this.#isFailing = false
    } catch (cause) {
      if (!isGossipError(cause)) throw cause
      if (this.#isFailing || cause.code === 'ERR_CLOSED') return
      this.#isFailing = true
      const error = new GossipError(cause.code, `${problem}: ${cause.message}`, { cause })
      if (!store.emitError(error)) warn(error.message)
    }
  }

  #forget(prefix: string, row: StoredRow): void {
    const rows = this.#due.get(prefix)
    if (rows?.delete(row.name) === true && rows.size === 0) this.#due.delete(prefix)
  }
}
