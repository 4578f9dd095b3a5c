/**
 * Makes the array of a handle. After a change, it reads only the rows that were touched.
 */
import { countBefore } from '../../lib/base/binary-search.js'
import type { RowSelection } from './row-selection.js'

export const noRows: readonly never[] = /* @__PURE__ */ Object.freeze([])

export class ArrayDraft<Row> {
  /** The same frozen array until its rows change. */
  shown: readonly Row[] = noRows
  /** The valid rows in the list's order, and their sort keys. */
  #rows: Row[] = []
  #keys: string[] = []
  /** The version of the selection that the draft shows; null before the first update. */
  #version: number | null = null

  /** `size` is that of a window, or null for all rows. `read` returns undefined for an invalid row. */
  constructor(
    private readonly selection: RowSelection,
    private readonly size: number | null,
    private readonly read: (key: string) => Row | undefined
  ) {}

  update(): void {
    const { selection } = this
    if (this.#version === selection.version) return
    const touched = this.#version === null ? null : selection.touchedSince(this.#version)
    this.#version = selection.version
    const outcome = touched === null ? 'unknown' : this.#patchAll(new Set(touched))
    if (outcome === 'same') return
    if (outcome === 'unknown') this.#readAll()
    const rows = this.#rows.slice()
    if (this.size !== null) rows.reverse()
    if (outcome === 'edited' || !isSame(rows, this.shown)) this.shown = Object.freeze(rows)
  }

  /** `edited` is certain to differ from the shown rows. `moved` may not, as after a move to the same place. */
  #patchAll(touched: ReadonlySet<string>): 'same' | 'edited' | 'moved' | 'unknown' {
    const present = this.selection.keys
    const rows = this.#rows
    const keys = this.#keys
    let isEdited = false
    let isMoved = false
    for (const key of touched) {
      const index = countBefore(keys, (other) => other < key)
      const old = keys[index] === key ? rows[index] : undefined
      const isBeforeWindow = index === 0 && old === undefined && keys.length === this.size
      const row = !isBeforeWindow && present.has(key) ? this.read(key) : undefined
      if (row === old) continue
      if (row === undefined) {
        // An earlier row may have to fill the window.
        if (keys.length === this.size) return 'unknown'
        this.#remove(index)
      } else if (old === undefined) this.#insert(index, key, row)
      else rows[index] = row
      if (row === undefined || old === undefined) isMoved = true
      else isEdited = true
    }
    if (isMoved) return 'moved'
    return isEdited ? 'edited' : 'same'
  }

  #insert(index: number, key: string, row: Row): void {
    const isFull = this.#keys.length === this.size
    this.#keys.splice(index, 0, key)
    this.#rows.splice(index, 0, row)
    if (isFull) this.#remove(0)
  }

  #remove(index: number): void {
    this.#keys.splice(index, 1)
    this.#rows.splice(index, 1)
  }

  #readAll(): void {
    const rows: Row[] = []
    const keys: string[] = []
    for (const key of this.selection.keys.fromLast()) {
      if (rows.length === this.size) break
      const row = this.read(key)
      if (row === undefined) continue
      rows.push(row)
      keys.push(key)
    }
    this.#rows = rows.reverse()
    this.#keys = keys.reverse()
  }
}

function isSame<Row>(rows: readonly Row[], others: readonly Row[]): boolean {
  return rows.length === others.length && rows.every((row, i) => row === others[i])
}
