/**
 * Keeps rows of the name table sorted by their keys, in chunks, so that adding one moves few others.
 *
 * Only row numbers are stored. A million strings or objects would slow down the garbage collector.
 */
import { countBefore } from '../../../base/binary-search.js'
import type { Named } from '../names.js'

/** A chunk is split in two above this size. */
const chunkMax = 256

/**
 * `from` sorts after the rows of all earlier chunks, and not after any row of this one. `marks` has
 * at least the marks of all its rows.
 */
type Chunk<Key> = { from: Key; rows: number[]; marks: number }

export interface RowKeys<Key = Named> {
  /** Sorts after no key. */
  readonly first: Key
  order(a: Key, b: Key): number
  keyOf(row: number): Key
  /** A bit for the sort of a row, by which `runs` skips whole chunks. */
  markOf(row: number): number
  /** Like `order(keyOf(row), key)`. */
  compare(row: number, key: Key): number
}

export class SortedRows<Key = Named> {
  size = 0
  /** Only the first chunk may be empty. */
  readonly #chunks: Chunk<Key>[]

  constructor(private readonly keys: RowKeys<Key>) {
    this.#chunks = [{ from: keys.first, rows: [], marks: 0 }]
  }

  /** Adds a row, unless it is present. No other row may have its key. */
  add(row: number, key: Key): void {
    const { at, rows, index } = this.#find(key)
    if (rows[index] === row) return
    rows.splice(index, 0, row)
    this.size += 1
    const chunk = this.#chunks[at] as Chunk<Key>
    chunk.marks |= this.keys.markOf(row)
    if (rows.length <= chunkMax) return
    const [lower, upper] = [rows.slice(0, chunkMax / 2), rows.slice(chunkMax / 2)]
    this.#chunks.splice(at, 1, this.#chunkWith(chunk.from, lower), this.#chunkWith(this.keys.keyOf(upper[0] as number), upper))
  }

  /** Call this when the mark of the row with a key has changed. */
  remark(key: Key): void {
    const at = this.#chunkOf(key)
    const { from, rows } = this.#chunks[at] as Chunk<Key>
    this.#chunks[at] = this.#chunkWith(from, rows)
  }

  /** Deletes the row with a key, if there is one. */
  delete(key: Key): void {
    const { at, rows, index } = this.#find(key)
    const row = rows[index]
    if (row === undefined || this.keys.compare(row, key) !== 0) return
    rows.splice(index, 1)
    this.size -= 1
    if (rows.length === 0 && at > 0) this.#chunks.splice(at, 1)
  }

  /** The number of rows that sort before a key. */
  countBefore(key: Key): number {
    const { at, index } = this.#find(key)
    return this.#chunks.slice(0, at).reduce((sum, { rows }) => sum + rows.length, index)
  }

  /** Returns up to `count` rows, from an offset on. */
  slice(offset: number, count: number): number[] {
    const found: number[] = []
    let before = 0
    for (const { rows } of this.#chunks) {
      if (found.length === count) break
      if (before + rows.length > offset) found.push(...rows.slice(Math.max(0, offset - before), offset + count - before))
      before += rows.length
    }
    return found
  }

  /**
   * Yields the rows from `from` up to, but without, `to`, some at a time. With a null `to`, it goes
   * to the end. The caller may pause between two runs, while rows are added and deleted. Rows
   * without one of the `wanted` marks may be left out.
   */
  *runs(from: Key, to: Key | null, descending: boolean, wanted = -1): Generator<number[], void, undefined> {
    const [chunks, { keys }] = [this.#chunks, this]
    while (to === null || keys.order(from, to) < 0) {
      const end = to
      const at = descending
        ? countBefore(chunks, (one) => end === null || keys.order(one.from, end) < 0) - 1
        : this.#chunkOf(from)
      const { from: lowest, rows, marks } = chunks[at] as Chunk<Key>
      const following = chunks[at + 1]?.from
      const isEndInside = end !== null && (following === undefined || keys.order(end, following) < 0)
      const run = (marks & wanted) === 0 ? [] : rows.slice(
        keys.order(lowest, from) < 0 ? this.#indexIn(rows, from) : 0,
        isEndInside ? this.#indexIn(rows, end) : rows.length
      )
      yield descending ? run.reverse() : run
      if (descending) to = lowest
      else if (following === undefined) return
      else from = following
    }
  }

  /** Finds the place of the first row that does not sort before a key. */
  #find(key: Key): { at: number; rows: number[]; index: number } {
    const at = this.#chunkOf(key)
    const { rows } = this.#chunks[at] as Chunk<Key>
    return { at, rows, index: this.#indexIn(rows, key) }
  }

  #chunkWith(from: Key, rows: number[]): Chunk<Key> {
    return { from, rows, marks: rows.reduce((marks, row) => marks | this.keys.markOf(row), 0) }
  }

  #chunkOf(key: Key): number {
    return countBefore(this.#chunks, ({ from }) => this.keys.order(from, key) <= 0) - 1
  }

  #indexIn(rows: readonly number[], key: Key): number {
    return countBefore(rows, (row) => this.keys.compare(row, key) < 0)
  }
}
