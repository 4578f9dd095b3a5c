/**
 * Selects single rows by their IDs. It needs no memory for other rows, and no build.
 */
import { WeakValues } from './weak-values.js'
import type { List, Watcher } from './list.js'
import { SortedKeys, type Keys } from './sorted-keys.js'
import type { RowReader } from './row-reader.js'
import { noKey, RowSelection, type FieldKey, type Finder } from './row-selection.js'
import type { StoredRow } from './stored-row.js'

export class IdIndex implements Finder, Watcher {
  readonly #selections = new WeakValues<FieldKey, RowSelection>()

  constructor(private readonly list: List, private readonly reader: RowReader<unknown>) {
    list.watch(this)
  }

  hasFound(): boolean {
    return this.list.isComplete
  }

  select(id: FieldKey): RowSelection {
    return this.#selections.obtain(id, () => new RowSelection(this.list, this, id))
  }

  keysOf({ fieldKey: id }: RowSelection): Keys {
    const stored = typeof id === 'string' ? this.list.find(id) : undefined
    return new SortedKeys(stored?.key === undefined || this.reader.read(stored) === undefined ? [] : [[stored.key]])
  }

  complete(): void {
    this.list.complete()
  }

  catchUp(): boolean {
    return this.list.catchUp()
  }

  ready(): Promise<void> {
    return this.list.ready()
  }

  note(key: string, row: StoredRow): void {
    this.#selections.get(row.id)?.touch(key)
  }

  refresh(): void {}

  wake(): void {
    for (const selection of this.#selections.values()) selection.touch(noKey)
  }
}
