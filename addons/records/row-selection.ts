/**
 * Tracks the changes and the listeners of some rows: those of a whole list, or of one view.
 */
import { Listeners } from '../../lib/base/emitter.js'
import type { Keys } from './sorted-keys.js'

/** What `where` looks for. Null also finds a missing field, and an empty array. */
export type FieldKey = string | number | boolean | null

export function isFieldKey(value: unknown): value is FieldKey {
  return value === null || typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
}

/** The rows that a handle shows: the last `size` of a selection, or all if `size` is null. */
export type Wanted<Selection = RowSelection> = { readonly selection: Selection; readonly size: number | null }

/** Knows which rows a selection has: the list itself, or the index of a field. */
export type Finder = {
  /** Whether the app relies on each `value` to be complete, although rows may still have to be found. */
  readonly isReliedOn?: boolean
  keysOf(selection: RowSelection): Keys
  hasFound(wanted: Wanted): boolean
  /** Takes the latest changes, and finds the wanted rows without a pause. */
  complete(wanted: Wanted): void
  /** Takes the latest changes. Returns false if not even the last rows are known yet. */
  catchUp(wanted: Wanted): boolean
  /** Resolves once the wanted rows were found. */
  ready(wanted: Wanted): Promise<void>
}

/** The sort key of no row. Touching it only wakes the listeners. */
export const noKey = ''

/** A handle that has missed more changes than this may have to read all its rows again. */
const recentMax = 64

export class RowSelection {
  /** Counts the touches and finds. */
  version = 0
  /** Counts only the touches. */
  #changes = 0
  /** The sort keys of the last touches. */
  readonly #recent: string[] = []
  readonly #listeners = new Listeners()
  #waiters: (() => void)[] | null = null

  constructor(
    private readonly list: { addDue(selection: RowSelection): void },
    readonly finder: Finder,
    readonly fieldKey: FieldKey
  ) {}

  get keys(): Keys {
    return this.finder.keysOf(this)
  }

  /** Notes that the row at a sort key has come, changed or gone. */
  touch(key: string): void {
    this.#changes += 1
    this.find(key)
    if (this.#listeners.all.size > 0) this.#listeners.notify(undefined, 'touch', [key], () => {})
  }

  /** Calls `listener` in the middle of each touch. It must call no user's code. Returns a function that removes it. */
  watchTouches(listener: (key: string) => void): () => void {
    return this.#listeners.add('touch', listener)
  }

  /** Notes that an index has found the row at a sort key, which has not changed. */
  find(key: string): void {
    this.version += 1
    if (this.#recent.length === 2 * recentMax) this.#recent.splice(0, recentMax)
    this.#recent.push(key)
    if (this.#listeners.all.size > 0) this.list.addDue(this)
    if (this.#waiters !== null) { for (const resolve of this.#waiters.splice(0)) resolve() }
  }

  /** Resolves at the next touch or find. The caller must keep the selection in memory. */
  touched(): Promise<void> {
    return new Promise((resolve) => (this.#waiters ??= []).push(resolve))
  }

  /** The sort keys that were touched after a version; null if those are too many. */
  touchedSince(version: number): string[] | null {
    const start = this.#recent.length - (this.version - version)
    return start < 0 ? null : this.#recent.slice(start)
  }

  /** The listener must not throw. It hears of no find while it `hasRows`. Returns a function that removes it. */
  listen(listener: () => void, hasRows: () => boolean): () => void {
    let [toldVersion, toldChanges, hadRows] = [this.version, this.#changes, hasRows()]
    const tell = (): void => {
      if (toldVersion === this.version) return
      const isNews = !hadRows || toldChanges !== this.#changes
      toldVersion = this.version
      toldChanges = this.#changes
      hadRows = hasRows()
      if (isNews) listener()
    }
    return this.#listeners.add('change', tell)
  }

  callListeners(): void {
    this.#listeners.notify(undefined, 'change', [], () => {})
  }
}
