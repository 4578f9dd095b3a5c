/**
 * Keeps items sorted by unique keys. It uses short arrays, so a change moves few items in a list of any size.
 */
import { countBefore } from '../base/binary-search.js'

const chunkItemsMax = 512

export class Order<Item extends { readonly key: string }> {
  /** No chunk is empty. */
  readonly #chunks: Item[][] = []

  get first(): Item | undefined {
    return this.#chunks[0]?.[0]
  }

  get last(): Item | undefined {
    return this.#chunks.at(-1)?.at(-1)
  }

  add(item: Item): void {
    const { chunk, chunkIndex, index } = this.#find(item.key)
    if (chunk.length === 0) this.#chunks.push(chunk)
    chunk.splice(index, 0, item)
    if (chunk.length <= chunkItemsMax) return
    const upperHalf = chunk.splice(chunkItemsMax / 2)
    this.#chunks.splice(chunkIndex + 1, 0, upperHalf)
  }

  delete(key: string): void {
    const { chunk, chunkIndex, index } = this.#find(key)
    if (chunk[index]?.key !== key) return
    chunk.splice(index, 1)
    if (chunk.length === 0) this.#chunks.splice(chunkIndex, 1)
  }

  /** The last item with a lower key. */
  before(key: string): Item | undefined {
    const { chunk, chunkIndex, index } = this.#find(key)
    return chunk[index - 1] ?? this.#chunks[chunkIndex - 1]?.at(-1)
  }

  *fromLast(): Generator<Item, void, undefined> {
    for (let chunkIndex = this.#chunks.length - 1; chunkIndex >= 0; chunkIndex -= 1) {
      const chunk = this.#chunks[chunkIndex] as Item[]
      for (let index = chunk.length - 1; index >= 0; index -= 1) yield chunk[index] as Item
    }
  }

  /** Where a key is, or belongs. */
  #find(key: string): { chunk: Item[]; chunkIndex: number; index: number } {
    const chunkIndex = Math.max(0, countBefore(this.#chunks, (chunk) => (chunk[0] as Item).key <= key) - 1)
    const chunk = this.#chunks[chunkIndex] ?? []
    return { chunk, chunkIndex, index: countBefore(chunk, (item) => item.key < key) }
  }
}
