/**
 * Keeps the keys of one field as hashes, from the last row to the first. A row has one entry for each key.
 *
 * An entry is no object, and takes 18 bytes. Finding a hash scans the chunks whose Bloom filter allows it.
 */
import { countBefore } from '../base/binary-search.js'
import { SortedKeys } from './sorted-keys.js'

const chunkEntriesMax = 512

const filterBytes = 1_024

/** `keys` are sort keys. `filter` has a bit for each hash that the chunk has ever had. */
type Chunk = { readonly keys: string[]; readonly hashes: number[]; readonly filter: Uint8Array }

export class HashColumn {
  /** No chunk is empty. */
  readonly #chunks: Chunk[] = []

  /** The sort keys of the rows with a hash. */
  find(hash: number): SortedKeys {
    const found: string[][] = []
    for (const { keys, hashes, filter } of this.#chunks) {
      let at = ((filter[byteOf(hash)] as number) & bitOf(hash)) === 0 ? -1 : hashes.indexOf(hash)
      if (at < 0) continue
      const some: string[] = []
      for (; at >= 0; at = hashes.indexOf(hash, at + 1)) some.push(keys[at] as string)
      found.push(some.reverse())
    }
    return new SortedKeys(found.reverse())
  }

  /** Adds an entry whose sort key is not above any other. */
  push(key: string, hash: number): void {
    if ((this.#chunks.at(-1)?.keys.length ?? Infinity) >= chunkEntriesMax)
      this.#chunks.push({ keys: [], hashes: [], filter: new Uint8Array(filterBytes) })
    const last = this.#chunks.at(-1) as Chunk
    last.keys.push(key)
    last.hashes.push(hash)
    mark(last.filter, hash)
  }

  add(key: string, hash: number): void {
    const { chunkIndex, chunk, at } = this.#placeOf(key)
    if (chunk === undefined) return this.push(key, hash)
    chunk.keys.splice(at, 0, key)
    chunk.hashes.splice(at, 0, hash)
    mark(chunk.filter, hash)
    if (chunk.keys.length <= chunkEntriesMax) return
    const half = chunkEntriesMax / 2
    this.#chunks.splice(chunkIndex, 1, partOf(chunk, 0, half), partOf(chunk, half, Infinity))
  }

  /** Removes the entries of a row, and returns their hashes. */
  remove(key: string): number[] {
    for (const removed: number[] = [];;) {
      const { chunkIndex, chunk, at } = this.#placeOf(key)
      if (chunk?.keys[at] !== key) return removed
      if (chunk.keys.length === 1) this.#chunks.splice(chunkIndex, 1)
      chunk.keys.splice(at, 1)
      removed.push(...chunk.hashes.splice(at, 1))
    }
  }

  /** The first entry whose sort key is not above `key`. Without one, there is no chunk. */
  #placeOf(key: string): { chunkIndex: number; chunk: Chunk | undefined; at: number } {
    const chunkIndex = countBefore(this.#chunks, ({ keys }) => (keys.at(-1) as string) > key)
    const chunk = this.#chunks.at(chunkIndex)
    return { chunkIndex, chunk, at: countBefore(chunk?.keys ?? [], (other) => other > key) }
  }
}

function partOf({ keys, hashes }: Chunk, from: number, to: number): Chunk {
  const part = { keys: keys.slice(from, to), hashes: hashes.slice(from, to), filter: new Uint8Array(filterBytes) }
  for (const hash of part.hashes) mark(part.filter, hash)
  return part
}

function mark(filter: Uint8Array, hash: number): void {
  filter[byteOf(hash)] = (filter[byteOf(hash)] as number) | bitOf(hash)
}

const byteOf = (hash: number): number => (hash >> 3) & (filterBytes - 1)
const bitOf = (hash: number): number => 1 << (hash & 7)
