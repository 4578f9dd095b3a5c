/**
 * Holds what all handles of one prefix share at a host: its rows, and which listeners are due.
 *
 * Only handles and subscriptions keep a short list in memory.
 */
import { parseJson } from '../../lib/base/parse-json.js'
import type { Work } from '../../lib/base/slices.js'
import { WeakValues } from './weak-values.js'
import { isReserved, parseName } from './format.js'
import { HandleCache } from './handle-cache.js'
import type { RowNaming } from './row-naming.js'
import { noCell, type Keys, type SortedKeys } from './sorted-keys.js'
import type { BasicStore, Identity, Port } from './port.js'
import type { ListenerScheduler } from './listener-scheduler.js'
import type { RowIndex, Scope } from './row-index.js'
import { noKey, RowSelection, type Finder } from './row-selection.js'
import type { RowSweeper } from './row-sweeper.js'
import { ShardedMap } from './sharded-map.js'
import type { StoredRow } from './stored-row.js'

/** Follows a list for the views of one schema. */
export type Watcher = {
  /** The row at this sort key has come, changed or gone. This must call no user's code. */
  note(key: string, row: StoredRow): void
  /** Takes what was noted. It is called before listeners run, once the list is scanned. */
  refresh(): void
  /** The list's scan has ended. */
  wake(): void
}

/** The cost of a name that a search has found, in the steps of base/slices.ts. */
const hitSteps = 4

export class List implements Finder {
  readonly port: Port
  readonly naming: RowNaming
  readonly scheduler: ListenerScheduler
  /** All rows. */
  readonly whole: RowSelection = new RowSelection(this, this, null)
  readonly handles = new HandleCache<object>()
  /** The objects of the rows that were read, by name. Readers cache by these objects. */
  readonly #held = new ShardedMap<string, StoredRow>()
  readonly #due = new Set<RowSelection>()
  /** Weak, so that the views of a schema go with it. Null until there is one. */
  #watchers: WeakValues<number, Watcher> | null = null
  readonly #watchedFields: string[] = []
  #watchersAdded = 0

  constructor(private readonly index: RowIndex, readonly prefix: string, readonly scope: Scope) {
    this.port = index.port
    this.naming = index.naming
    this.scheduler = index.scheduler
  }

  get keys(): Keys {
    return this.index.keys.get(this.prefix)
  }

  get isComplete(): boolean {
    return this.scope.scan.isDone
  }

  hasFound(): boolean {
    return this.isComplete
  }

  keysOf(): Keys {
    return this.keys
  }

  /** Brings the rows up to date. If the scan is still running, this completes it without a pause. */
  complete(): void {
    this.scope.scan.finish()
    this.index.takeNoted()
  }

  catchUp(): boolean {
    if (this.isComplete) this.index.takeNoted()
    return this.isComplete
  }

  ready(): Promise<void> {
    return this.scope.scan.done()
  }

  /** Returns the row at one of the list's keys, as the same object while it is present. */
  rowAt(key: string): StoredRow {
    const name = this.naming.nameAt(this.prefix, key)
    const row = this.heldRow(name) ?? this.index.rowNamed(name)
    this.#held.set(name, row)
    return row
  }

  /**
   * The `merged` value of the row at one of the list's keys, and its size. Most rows need no name and no
   * `StoredRow` for it.
   */
  peekAt(key: string): { merged: unknown; chars: number } {
    const cell = this.keys.cellOf(key)
    const text = cell === noCell ? undefined : this.index.textIn(cell)
    if (text?.[0] === '{') {
      const merged = parseJson(text) as object
      if (!Object.keys(merged).some(isReserved)) return { merged, chars: text.length }
    }
    const row = this.index.rowNamed(this.naming.nameAt(this.prefix, key))
    return { merged: row.merged(), chars: row.chars }
  }

  /** The ID of the row at a sort key, even if it has gone. */
  idAt(key: string): string {
    return this.naming.idOf(this.naming.nameAt(this.prefix, key))
  }

  /** The author of the row at a sort key; null unless the store is signed. */
  authorAt(key: string): Identity | null {
    return this.naming.authorOf(this.naming.nameAt(this.prefix, key))
  }

  /** Adds the sort keys of all rows whose stored JSON, or that of an edit, contains a text. It may add others too. */
  *search(text: string, hits: SortedKeys): Work {
    const { prefix, naming, port } = this
    for (const names of port.search(text)) {
      for (const name of names) {
        const row = name.startsWith(prefix, naming.offset) && naming.accepts(name) ? parseName(name)?.row : undefined
        const key = row === undefined ? undefined : this.index.rowNamed(row).key
        if (key !== undefined) hits.add(key)
      }
      yield port.searchCost.batchSteps + hitSteps * names.length
    }
  }

  heldRow(name: string): StoredRow | undefined {
    return this.#held.get(name)
  }

  /** Returns a present row, even an invalid one. Any text is a valid argument. */
  find(id: string): StoredRow | undefined {
    const name = this.naming.nameOf(this.prefix, id)
    const held = this.heldRow(name)
    const row = held ?? this.index.rowNamed(name)
    const isListed = held !== undefined || (row.key !== undefined && this.keys.has(row.key))
    // The index hears of an expiry a moment late.
    if (!isListed || row.id !== id || this.port.textOf(name) === null) return undefined
    if (held === undefined) this.#held.set(name, row)
    return row
  }

  /** Deletes the rows of the lists under a row, at any depth. In a signed store, those of other identities stay. */
  deleteNested(store: BasicStore, id: string): void {
    const { index, naming, port } = this
    for (const prefix of index.nestedIn(this.prefix, id)) {
      const names = [...index.keys.get(prefix).fromLast()].map((key) => naming.nameAt(prefix, key))
      const ours = names.filter((name) => naming.authorOf(name) === port.identity)
      index.sweeper.deleteRows(store, prefix, ours.flatMap((name) => [name, ...index.rowNamed(name).editNames()]))
    }
  }

  watch(watcher: Watcher): void {
    this.#watchers ??= new WeakValues()
    this.#watchersAdded += 1
    this.#watchers.obtain(this.#watchersAdded, () => watcher)
  }

  /** Notes that a field has views. Returns whether it has had some before. */
  addField(field: string): boolean {
    const isKnown = this.#watchedFields.includes(field)
    if (!isKnown) this.#watchedFields.push(field)
    return isKnown
  }

  /** Takes a row that has changed. `leftKey` is its former key, if it has left that. */
  take(row: StoredRow, leftKey: string | undefined): void {
    if (row.key === undefined) this.#held.delete(row.name)
    for (const key of [leftKey, row.key]) {
      if (key === undefined) continue
      this.whole.touch(key)
      for (const watcher of this.#watchers?.values() ?? []) watcher.note(key, row)
    }
    this.scheduler.addDue(this)
  }

  endScan(): void {
    this.whole.touch(noKey)
    for (const watcher of this.#watchers?.values() ?? []) watcher.wake()
    this.scheduler.addDue(this)
  }

  /** Calls the listeners of a selection when the list is published next. */
  addDue(selection: RowSelection): void {
    this.#due.add(selection)
    this.scheduler.addDue(this)
  }

  get sweeper(): RowSweeper {
    return this.index.sweeper
  }

  /** Call it after each write of a handle. */
  endWrite(): void {
    this.index.sweeper.noteUsed(this.prefix)
    this.scheduler.publish()
  }

  /** Sweeps, and calls the listeners that are due. Only the scheduler calls this. */
  publish(): void {
    if (!this.isComplete) return
    if (this.keys.size > 0) this.index.sweeper.noteUsed(this.prefix)
    this.index.sweeper.sweep(this.prefix)
    this.#reviewTimes()
    this.index.keepIfLong(this)
    for (const watcher of this.#watchers?.values() ?? []) watcher.refresh()
    for (const selection of [...this.#due]) {
      this.#due.delete(selection)
      selection.callListeners()
    }
  }

  /** Sorts those rows of a timeline again that the clock has moved out of the future, or into it. */
  #reviewTimes(): void {
    for (const end of ['first', 'last'] as const) {
      let key = this.keys[end]
      while (key !== undefined && this.naming.isOutdated(key)) {
        this.index.take(this.naming.nameAt(this.prefix, key))
        // A clock that jumps back and forth must not hold the loop.
        key = this.keys[end] === key ? undefined : this.keys[end]
      }
    }
  }
}
