/**
 * Finds the rows of single keys while a field's index is being built, by a search of the stored text.
 *
 * 1. Registers hold the output of `JSON.stringify`, so the text of a row with a string contains
 *    that string's JSON. The search may find other rows too, and so each hit is read and checked.
 * 2. The result of a search counts only once it is whole. From then on, `review` keeps it current.
 * 3. Searches save waiting, but add to the work of the build. So they get only a part of its cost.
 */
import { atOnce, type Slicer, type Work } from '../base/slices.js'
import { afterTurn, slicerIn } from '../base/turns.js'
import type { List } from './list.js'
import { SortedKeys, type Keys } from './sorted-keys.js'
import type { FieldKey, RowSelection } from './row-selection.js'

/** The keys of one row, and the cost of reading them, in the steps of base/slices.ts. */
export type RowKeys = { readonly fieldKeys: readonly FieldKey[]; readonly steps: number }

/** A list up to this size is indexed in a few slices, and is not searched. */
const shortRowsMax = 2_000

/** All searches together may cost so many steps for each row of the list. The build takes about 30. */
const stepsPerRow = 10

/** A search gives up if more than this part of the rows are hits. The build soon fills a window of such a key. */
const hitShareMax = 1 / 8

type Search = { readonly selection: RowSelection; readonly keys: SortedKeys; readonly work: Work; isWhole: boolean }

export class TextSearches {
  readonly #all = new Map<FieldKey, Search>()
  readonly #running = new Set<FieldKey>()
  /** All searches share one slice in each turn, however many views a render opens. */
  readonly #slicer: Slicer
  /** What all searches have cost so far. */
  #steps = 0

  /** `isExact` says whether each string that a row shows in the field is stored. */
  constructor(private readonly list: List, private readonly isExact: boolean, private readonly read: (key: string) => RowKeys) {
    this.#slicer = slicerIn(list.port.time)
  }

  /** Whether a further search is possible, and worth its cost. */
  get canAdd(): boolean {
    const { keys, port } = this.list
    if (!this.isExact || keys.size <= shortRowsMax) return false
    return this.#steps + (this.#running.size + 1) * port.searchCost.steps <= stepsPerRow * keys.size
  }

  get isEmpty(): boolean {
    return this.#all.size === 0
  }

  get isRunning(): boolean {
    return this.#running.size > 0
  }

  /** All rows of a key; undefined unless a search has found them. */
  keysOf(fieldKey: FieldKey): Keys | undefined {
    const search = this.#all.get(fieldKey)
    return search?.isWhole === true ? search.keys : undefined
  }

  /** Searches from the next turn on, if that can help. The list must be scanned. */
  add(selection: RowSelection): void {
    const { fieldKey } = selection
    if (typeof fieldKey !== 'string' || this.#all.has(fieldKey) || !this.canAdd) return
    const work = this.#run(fieldKey)
    this.#all.set(fieldKey, { selection, keys: new SortedKeys([]), work, isWhole: false })
    this.#running.add(fieldKey)
    afterTurn(this.list.port.time, () => void this.#slicer.run(work))
  }

  /** Ends the search of a key without a pause, if there is one. */
  finish(fieldKey: FieldKey): void {
    const search = this.#all.get(fieldKey)
    if (search !== undefined) atOnce(search.work)
  }

  /** Takes a row that has come, changed or gone. */
  review(key: string): void {
    if (this.isEmpty) return
    const { fieldKeys } = this.read(key)
    for (const { selection, keys } of this.#all.values()) {
      const isMatch = fieldKeys.includes(selection.fieldKey)
      if (isMatch || keys.has(key)) selection.touch(key)
      if (isMatch) keys.add(key)
      else keys.delete(key)
    }
  }

  /** Call it when the index is complete and current, and so has all that the searches have found. */
  clear(): void {
    for (const { work } of this.#all.values()) work.return()
    this.#all.clear()
    this.#running.clear()
  }

  *#run(fieldKey: string): Work {
    const search = this.#all.get(fieldKey) as Search
    const hits = new Set<string>()
    for (const steps of this.list.search(JSON.stringify(fieldKey), hits)) {
      this.#steps += steps
      if (hits.size > hitShareMax * this.list.keys.size) return void this.#running.delete(fieldKey)
      yield steps
    }
    for (const key of hits) {
      const { fieldKeys, steps } = this.read(key)
      if (fieldKeys.includes(fieldKey)) search.keys.add(key)
      this.#steps += steps
      yield steps
    }
    this.#running.delete(fieldKey)
    search.isWhole = true
    search.selection.findAll()
  }
}
