/**
 * Finds the valid rows of a list by the value of one field, as one schema shows it.
 */
import { WeakValues } from './weak-values.js'
import { FieldHasher } from './field-hasher.js'
import { HashColumn } from './hash-column.js'
import type { IndexBuild, IndexedRow } from './index-build.js'
import { KeySelection } from './key-selection.js'
import { likelyKeysMax, likelyMeanKeysMax } from './likely-fields.js'
import type { List } from './list.js'
import type { FieldKey, Finder, RowSelection, Wanted } from './row-selection.js'
import { SearchQueue } from './search-queue.js'
import type { Keys } from './sorted-keys.js'

/**
 * Invariants, once the build has taken the latest changes:
 *
 * 1. The column has exactly the keys of the valid rows from `build.from` on. A new selection takes its
 *    rows from there, and then gets each later row and change (key-selection.ts).
 * 2. A change touches only the selections of the row's old and new keys.
 * 3. The index keeps no row. Once it is complete, it keeps nothing for a key that was only asked about.
 * 4. An app may take an early answer for a complete index. So from then on, each `value` finds its rows
 *    without a pause. `useValue` does that only if the app has chosen to block, by reading a whole view.
 *    Both hold for each field separately, even if fields share a build.
 * 5. Until it is opened, the index is only a guess (likely-fields.ts), and has few entries for each row.
 */
export class FieldIndex implements Finder {
  readonly #list: List
  readonly #hasher: FieldHasher
  readonly #searches: SearchQueue
  readonly #column = new HashColumn()
  /** By the hash of their key. */
  readonly #selections = new WeakValues<number, KeySelection>()
  /** Keeps the selections that a `ready` waits for in memory, until the index is complete. */
  #awaited: Set<RowSelection> | null = null
  #isOpen = false
  /** Whether a `ready` has resolved, or a count was known. */
  #hasAnswered = false
  /** Whether all rows of a view were read before that. */
  #hasBlocked = false

  constructor(private readonly build: IndexBuild, readonly field: string) {
    this.#list = build.list
    this.#hasher = new FieldHasher(build.list, field)
    this.#searches = new SearchQueue(build.list, this.#hasher, build.reader.showsAsStored(field))
  }

  get isReliedOn(): boolean {
    return this.#hasAnswered && !this.build.isComplete
  }

  /** Whether a selection may have rows that the build has not reached. */
  get hasSearched(): boolean {
    return this.#searches.searched.length > 0
  }

  get isSearching(): boolean {
    return this.#searches.isRunning
  }

  /** Call it at the first `where` on the field. */
  open(): void {
    const { build } = this
    this.#isOpen = true
    // A render that makes its own schema gets a new index each time, and would never see one complete.
    const isRepeated = this.#list.addField(this.field)
    if (isRepeated) {
      this.#list.complete()
      build.finish()
    } else if (!build.isBegun && this.#list.catchUp() && this.#searches.canAdd) build.hold()
    else build.release()
  }

  select(fieldKey: FieldKey): RowSelection {
    const hash = this.#hasher.hashOf(fieldKey)
    return this.#selections.obtain(hash, () => new KeySelection(this.build, this, fieldKey, hash, this.#column.find(hash)))
  }

  keysOf(selection: KeySelection): Keys {
    return selection.found
  }

  hasFound({ selection, size }: Wanted<KeySelection>): boolean {
    return selection.hasFound(size)
  }

  complete(wanted: Wanted<KeySelection>): void {
    this.#list.complete()
    this.#hasBlocked ||= !this.#hasAnswered && wanted.size === null
    if (this.#seek(wanted)) return
    this.#searches.finish(wanted.selection)
    if (!this.hasFound(wanted)) this.build.finish(() => this.hasFound(wanted))
  }

  catchUp(wanted: Wanted<KeySelection>): boolean {
    if (this.#hasBlocked && !this.build.isComplete) this.complete(wanted)
    if (!this.#list.catchUp()) return false
    if (!this.#seek(wanted)) this.build.release()
    else if (wanted.size === null) this.#hasAnswered = true
    return true
  }

  async ready(wanted: Wanted<KeySelection>): Promise<void> {
    for (;;) {
      while (!this.#list.catchUp()) await this.#list.ready()
      if (this.#seek(wanted)) break
      this.#awaited ??= new Set()
      this.#awaited.add(wanted.selection)
      await wanted.selection.touched()
    }
    this.#hasAnswered = true
  }

  /** The list's scan or the build has ended. */
  wake(): void {
    if (this.build.isComplete) this.#awaited = null
    for (const selection of this.#selections.values()) selection.wake()
  }

  /** Takes the next row of the build. Returns the cost. */
  push(row: IndexedRow): number {
    const hashes = this.#hashesOf(row)
    for (const hash of hashes) {
      this.#column.push(row.key, hash)
      this.#selections.get(hash)?.addFound(row.key)
    }
    if (this.#isOpen) this.#column.prepareFind()
    return hashes.length
  }

  /** Takes a row that has come, changed or gone. */
  review(key: string, row: IndexedRow | undefined): void {
    const hashes = this.#hashesOf(row)
    const former = key >= this.build.from ? this.#column.replace(key, hashes) : []
    for (const hash of [...former, ...this.#searches.searched]) this.#selections.get(hash)?.removeChanged(key)
    for (const hash of hashes) this.#selections.get(hash)?.addChanged(key)
  }

  /** Gives up a guessed field if it has many keys, in one row or in all. A later `where` then builds a new index. */
  #hashesOf(row: IndexedRow | undefined): number[] {
    const hashes = this.#hasher.hashesOf(row)
    if (this.#isOpen) return hashes
    if (hashes.length > likelyKeysMax || this.#column.size > likelyMeanKeysMax * this.#list.keys.size) this.build.remove(this)
    return hashes
  }

  /**
   * From now on, a change reaches a selection only through the column. A search may have found a row that the
   * column lacks, because the row or its edit expired before the build read it.
   */
  #endSearches(): void {
    for (const hash of this.#searches.searched) this.#selections.get(hash)?.keepOnly(this.#column.find(hash))
    this.#searches.forgetSearched()
  }

  /** Takes the latest changes, and returns whether the wanted rows are known. If not, it requests a search. */
  #seek({ selection, size }: Wanted<KeySelection>): boolean {
    this.build.refresh()
    if (this.build.isComplete && this.hasSearched) this.#endSearches()
    if (selection.hasFound(size)) return true
    selection.want(size)
    this.#searches.add(selection)
    return false
  }
}
