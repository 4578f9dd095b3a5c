/**
 * Keeps the keys of one field as hashes, from the last row to the first. A row has one entry for each key.
 *
 * An entry is no object, and takes about 18 bytes. Finding a hash scans the chunks whose Bloom filter allows it.
 */
import { countBefore } from '../base/binary-search.js'
import { SortedKeys } from './sorted-keys.js'

const chunkEntriesMax = 512

/** A chunk gets its filter when it has more entries than this, so that a short list needs none. */
const unfilteredMax = 64

/** A filter has 2 ** 13 bits, which is 16 for each entry of a full chunk. */
const slotBits = 13

/** `keys` are sort keys, in descending order. `filter` has a bit for each hash, and perhaps for removed ones. */
type Chunk = { readonly keys: string[]; readonly hashes: number[]; filter: Uint8Array | null }

export class HashColumn {
  /** The number of entries. */
  size = 0
  /** No chunk is empty. */
  readonly #chunks: Chunk[] = []

  /** The sort keys of the rows with a hash. */
  find(hash: number): SortedKeys {
    const slot = slotOf(hash)
    const found: string[][] = []
    for (let i = this.#chunks.length - 1; i >= 0; i -= 1) {
      const chunk = this.#chunks[i] as Chunk
      const keys = chunk.filter === null || isMarked(chunk.filter, slot) ? keysIn(chunk, hash) : null
      if (keys !== null) found.push(keys)
    }
    return new SortedKeys(found)
  }

  /** Adds an entry whose sort key is not above any other. */
  push(key: string, hash: number): void {
    if ((this.#chunks.at(-1)?.keys.length ?? Infinity) >= chunkEntriesMax)
      this.#chunks.push({ keys: [], hashes: [], filter: null })
    const last = this.#chunks.at(-1) as Chunk
    this.size += 1
    last.keys.push(key)
    last.hashes.push(hash)
    noteAdded(last, hash)
  }

  add(key: string, hash: number): void {
    const { chunkIndex, chunk, at } = this.#placeOf(key)
    if (chunk === undefined) return this.push(key, hash)
    this.size += 1
    chunk.keys.splice(at, 0, key)
    chunk.hashes.splice(at, 0, hash)
    noteAdded(chunk, hash)
    if (chunk.keys.length <= chunkEntriesMax) return
    const half = chunkEntriesMax / 2
    this.#chunks.splice(chunkIndex, 1, partOf(chunk, 0, half), partOf(chunk, half, Infinity))
  }

  /** Removes the entries of a row, and returns their hashes. */
  remove(key: string): number[] {
    const removed: number[] = []
    for (;;) {
      const { chunkIndex, chunk, at } = this.#placeOf(key)
      if (chunk?.keys[at] !== key) return removed
      if (chunk.keys.length === 1) this.#chunks.splice(chunkIndex, 1)
      this.size -= 1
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

/** The sort keys of a chunk's entries with a hash, in ascending order; null if there is none. */
function keysIn({ keys, hashes }: Chunk, hash: number): string[] | null {
  let at = hashes.indexOf(hash)
  if (at < 0) return null
  const found: string[] = []
  // `indexOf` skips other hashes faster than a loop, but a call for each of many equal neighbours is slow.
  for (; at >= 0; at = hashes.indexOf(hash, at)) {
    for (; at < hashes.length && hashes[at] === hash; at += 1) found.push(keys[at] as string)
  }
  return found.reverse()
}

function partOf({ keys, hashes }: Chunk, from: number, to: number): Chunk {
  const part = hashes.slice(from, to)
  return { keys: keys.slice(from, to), hashes: part, filter: filterOf(part) }
}

function noteAdded(chunk: Chunk, hash: number): void {
  if (chunk.filter !== null) mark(chunk.filter, slotOf(hash))
  else if (chunk.hashes.length > unfilteredMax) chunk.filter = filterOf(chunk.hashes)
}

function filterOf(hashes: readonly number[]): Uint8Array {
  const filter = new Uint8Array(2 ** slotBits / 8)
  for (const hash of hashes) mark(filter, slotOf(hash))
  return filter
}

/** A hash's bit in a filter. A number is its own hash, so this spreads fractions, and round ones such as days in ms. */
function slotOf(hash: number): number {
  return Math.imul(hash ^ (hash * 1_021), 0x9e3779b1) >>> (32 - slotBits)
}

function mark(filter: Uint8Array, slot: number): void {
  filter[slot >> 3] = (filter[slot >> 3] as number) | (1 << (slot & 7))
}

function isMarked(filter: Uint8Array, slot: number): boolean {
  return ((filter[slot >> 3] as number) & (1 << (slot & 7))) !== 0
}
