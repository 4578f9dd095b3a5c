/**
 * Keeps a sorted set of keys. It uses short arrays, so a change moves few keys in a set of any size.
 */
import { countBefore } from '../../lib/base/binary-search.js'

const chunkKeysMax = 512

/** Stands for the cell of a key that remembers none. */
export const noCell = -1

/** An order that its user must not change. */
export type Keys = Omit<SortedKeys, 'add' | 'delete'>

export class SortedKeys {
  size: number
  /** No chunk is empty. */
  readonly #chunks: string[][]
  /** The remembered cell of each key (row-index.ts), in the same chunks. Null until a key has one. */
  #cells: number[][] | null
  /** The place that was found last. A scan mostly adds the next key right after it, and a view's index asks for it again. */
  #chunkIndex = 0
  #index = 0

  /** @param chunks sorted keys, which the order now owns */
  constructor(chunks: string[][], cells: number[][] | null = null) {
    this.size = chunks.reduce((sum, { length }) => sum + length, 0)
    this.#chunks = chunks
    this.#cells = cells
  }

  get first(): string | undefined {
    return this.#chunks[0]?.[0]
  }

  get last(): string | undefined {
    return this.#chunks.at(-1)?.at(-1)
  }

  has(key: string): boolean {
    return this.#seek(key)[this.#index] === key
  }

  cellOf(key: string): number {
    return this.has(key) ? this.#cells?.[this.#chunkIndex]?.[this.#index] ?? noCell : noCell
  }

  /** If the key is present, this only replaces its cell. */
  add(key: string, cell = noCell): void {
    if (cell !== noCell) this.#cells ??= this.#chunks.map((keys) => keys.map(() => noCell))
    const chunk = this.#seek(key)
    const cells = this.#cells === null ? null : this.#cells[this.#chunkIndex] ??= []
    const isPresent = chunk[this.#index] === key
    cells?.splice(this.#index, isPresent ? 1 : 0, cell)
    if (isPresent) return
    this.size += 1
    if (chunk.length === 0) this.#chunks.push(chunk)
    if (this.#index === chunk.length) chunk.push(key)
    else chunk.splice(this.#index, 0, key)
    if (chunk.length <= chunkKeysMax) return
    this.#chunks.splice(this.#chunkIndex + 1, 0, chunk.splice(chunkKeysMax / 2))
    if (cells !== null) this.#cells?.splice(this.#chunkIndex + 1, 0, cells.splice(chunkKeysMax / 2))
  }

  delete(key: string): void {
    const chunk = this.#seek(key)
    if (chunk[this.#index] !== key) return
    this.size -= 1
    chunk.splice(this.#index, 1)
    this.#cells?.[this.#chunkIndex]?.splice(this.#index, 1)
    if (chunk.length > 0) return
    this.#chunks.splice(this.#chunkIndex, 1)
    this.#cells?.splice(this.#chunkIndex, 1)
  }

  /** The last of the lower keys. */
  before(key: string): string | undefined {
    const chunk = this.#seek(key)
    if (this.#index === 0) return this.#chunks[this.#chunkIndex - 1]?.at(-1)
    this.#index -= 1
    return chunk[this.#index]
  }

  *fromLast(): Generator<string, void, undefined> {
    for (let chunkIndex = this.#chunks.length - 1; chunkIndex >= 0; chunkIndex -= 1) {
      const chunk = this.#chunks[chunkIndex] as string[]
      for (let index = chunk.length - 1; index >= 0; index -= 1) yield chunk[index] as string
    }
  }

  /** Moves the place to where a key is, or belongs. Returns the chunk of that place. */
  #seek(key: string): string[] {
    const last = this.#chunks[this.#chunkIndex]
    if (last?.[this.#index] === key) return last
    if (this.#isNext(key)) {
      this.#index += 1
      return last as string[]
    }
    this.#chunkIndex = Math.max(0, countBefore(this.#chunks, (chunk) => (chunk[0] as string) <= key) - 1)
    const chunk = this.#chunks[this.#chunkIndex] ?? []
    this.#index = countBefore(chunk, (other) => other < key)
    return chunk
  }

  /** Whether a key lies between the key at the place and the following one. */
  #isNext(key: string): boolean {
    const chunk = this.#chunks[this.#chunkIndex]
    const previous = chunk?.[this.#index]
    if (previous === undefined || previous >= key) return false
    const next = chunk?.[this.#index + 1] ?? this.#chunks[this.#chunkIndex + 1]?.[0]
    return next === undefined || key < next
  }
}
