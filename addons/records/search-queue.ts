/**
 * Runs the searches of one field's selections in slices, and limits what they cost together.
 */
import { LazyMap } from '../../lib/base/lazy.js'
import { atOnce, type Slicer, type Work } from '../../lib/base/slices.js'
import { afterTurn, slicerIn } from '../../lib/base/turns.js'
import type { FieldHasher } from './field-hasher.js'
import { shortRowsMax } from './index-build.js'
import type { KeySelection } from './key-selection.js'
import type { List } from './list.js'

/** Searches save waiting, but add to the work. Together they may cost so many steps for each row of the list. */
const stepsPerRow = 10

export class SearchQueue {
  /** The hashes of the keys that were searched. Their selections may have rows that the build has not reached. */
  searched: readonly number[] = []
  readonly #running = new LazyMap<KeySelection, Work>()
  /** All searches share one slice in each turn, however many views a render opens. */
  #slicer: Slicer | null = null
  /** What all searches have cost so far. */
  #steps = 0

  /** `isAsStored` says whether each string that a row shows in the field is in its stored text. */
  constructor(private readonly list: List, private readonly hasher: FieldHasher, private readonly isAsStored: boolean) {}

  get isRunning(): boolean {
    return this.#running.size > 0
  }

  /** Whether a further search is possible, and worth its cost. */
  get canAdd(): boolean {
    const { keys, port } = this.list
    if (!this.isAsStored || keys.size <= shortRowsMax) return false
    return this.#steps + (this.#running.size + 1) * port.searchCost.steps <= stepsPerRow * keys.size
  }

  /** Begins or resumes a selection's search in the next turn, if that can help. The list must be scanned. */
  add(selection: KeySelection): void {
    if (this.#running.has(selection) || typeof selection.fieldKey !== 'string') return
    if (!(selection.isSearched ? selection.canResumeSearch : this.canAdd)) return
    const { time } = this.list.port
    const slicer = this.#slicer ??= slicerIn(time)
    const work = this.#run(selection)
    this.#running.set(selection, work)
    afterTurn(time, () => void slicer.run(work))
  }

  /** Runs a selection's search without a pause, if it has one. */
  finish(selection: KeySelection): void {
    const work = this.#running.get(selection)
    if (work !== undefined) atOnce(work)
  }

  /** Call it when the index is complete, and has each row that a selection has. */
  forgetSearched(): void {
    this.searched = []
  }

  *#run(selection: KeySelection): Work {
    if (!selection.isSearched) this.searched = [...this.searched, selection.hash]
    for (const steps of selection.search(this.hasher)) {
      this.#steps += steps
      yield steps
    }
    this.#running.delete(selection)
  }
}
