/**
 * Holds the rows that have one key in one field, and can search for them ahead of the index's build.
 */
import type { Work } from '../../lib/base/slices.js'
import type { FieldHasher } from './field-hasher.js'
import { afterAll, type IndexBuild } from './index-build.js'
import { noKey, RowSelection, type FieldKey, type Finder } from './row-selection.js'
import { SortedKeys, type Keys } from './sorted-keys.js'

/** A search gives up if more than this part of the rows are hits. The build soon fills a window of such a key. */
const hitShareMax = 1 / 8

/**
 * Registers hold the output of `JSON.stringify`, so the text of a row with a string contains that string's
 * JSON. A search collects the rows that contain it, its *hits*, and then checks them from the last one back.
 *
 * Invariants, once the index has taken the latest changes:
 *
 * 1. `found` has exactly the key's rows from the lower of `build.from` and `#from` on. So a window is
 *    always the start of its final value, and a full window is final.
 * 2. Once the hits are collected, they include each of the key's rows below that. So a row that changes
 *    there joins the hits, because the search may have passed its text.
 */
export class KeySelection extends RowSelection {
  /** Whether a search has begun. It may since have paused, ended or given up. */
  isSearched = false
  /** Null unless a search has begun, and can go on. */
  #hits: SortedKeys | null = null
  /** The search has checked the hits from this sort key on. */
  #from = afterAll
  /** The search pauses when it has found so many rows. */
  #wantedSize = 0

  /** `found` must have the key's rows from `build.from` on. */
  constructor(
    private readonly build: IndexBuild,
    finder: Finder,
    fieldKey: FieldKey,
    readonly hash: number,
    readonly found: SortedKeys
  ) {
    super(build.list, finder, fieldKey)
  }

  get canResumeSearch(): boolean {
    return this.#hits !== null
  }

  /** Whether the last `size` rows are known, or all rows if `size` is null. */
  hasFound(size: number | null): boolean {
    return this.build.isComplete || this.#from === noKey || this.found.size >= (size ?? Infinity)
  }

  /** Makes a search go on until it has the last `size` rows, or all rows if `size` is null. */
  want(size: number | null): void {
    this.#wantedSize = Math.max(this.#wantedSize, size ?? Infinity)
  }

  /** Adds a row that the build or the search has found. */
  addFound(key: string): void {
    this.found.add(key)
    this.find(key)
  }

  /** Takes a row that has changed, and now has the key. */
  addChanged(key: string): void {
    if (key >= this.#knownFrom) this.found.add(key)
    else this.#hits?.add(key)
    this.touch(key)
  }

  /** Removes a row that has changed, if the selection has it. */
  removeChanged(key: string): void {
    if (!this.found.has(key)) return
    this.found.delete(key)
    this.touch(key)
  }

  /** Removes all other rows. The selection must have each of `keys`. */
  keepOnly(keys: Keys): void {
    if (keys.size === this.found.size) return
    for (const key of [...this.found.fromLast()]) if (!keys.has(key)) this.removeChanged(key)
  }

  /** The list's scan or the build has ended. */
  wake(): void {
    if (this.build.isComplete) this.#hits = null
    this.find(noKey)
  }

  /** Begins or resumes the search. The key must be a string that rows store as they show it. */
  *search(hasher: FieldHasher): Work {
    if (!this.isSearched) yield* this.#collectHits()
    while (this.#hits !== null && !this.hasFound(this.#wantedSize)) {
      this.#from = this.#hits.before(this.#knownFrom) ?? noKey
      if (this.#from === noKey) return this.find(noKey)
      const row = this.build.read(this.#from)
      if (hasher.hashesOf(row).includes(this.hash)) this.addFound(this.#from)
      yield row?.steps ?? 1
    }
  }

  get #knownFrom(): string {
    return this.#from < this.build.from ? this.#from : this.build.from
  }

  *#collectHits(): Work {
    const { build, build: { list } } = this
    const hits = new SortedKeys([])
    this.isSearched = true
    this.#hits = hits
    for (const steps of list.search(JSON.stringify(this.fieldKey), hits)) {
      if (build.isComplete || hits.size > hitShareMax * list.keys.size) this.#hits = null
      if (this.#hits === null) return
      yield steps
    }
  }
}
