/**
 * Keeps the keys of one field as hashes, from the last row to the first. A row has one entry for each key.
 *
 * An entry is no object, and takes about 20 bytes. Finding a hash costs its entries, and one lookup in each chunk.
 */
import { countBefore } from '../../lib/base/binary-search.js'
import { SortedKeys } from './sorted-keys.js'

/** A larger chunk makes a change slower, and a smaller one makes a view slower. Positions must fit 15 bits. */
const chunkEntriesMax = 4_096

/** `keys` are sort keys, in descending order. A change drops `chains`, and `find` makes them again. */
type Chunk = { readonly keys: string[]; readonly hashes: number[]; chains: Int16Array | null }

export class HashColumn {
  /** The number of entries. */
  size = 0
  /** No chunk is empty. */
  readonly #chunks: Chunk[] = []

  /** The sort keys of the rows with a hash. */
  find(hash: number): SortedKeys {
    const spread = spreadOf(hash)
    const found: string[][] = []
    for (let i = this.#chunks.length - 1; i >= 0; i -= 1) {
      const keys = keysIn(this.#chunks[i] as Chunk, hash, spread)
      if (keys !== null) found.push(keys)
    }
    return new SortedKeys(found)
  }

  /** Makes the chains of the last full chunk. A build does that as it goes, so that the next view need not make them all. */
  prepareFind(): void {
    const full = this.#chunks.at(-2)
    if (full !== undefined) full.chains ??= chainsOf(full.hashes)
  }

  /** Adds an entry whose sort key is not above any other. */
  push(key: string, hash: number): void {
    // The first chunks are small. Otherwise V8 has not seen this branch, and compiles the build twice.
    if ((this.#chunks.at(-1)?.keys.length ?? Infinity) >= Math.min(chunkEntriesMax, 64 + (this.size >> 1)))
      this.#chunks.push({ keys: [], hashes: [], chains: null })
    const last = this.#chunks.at(-1) as Chunk
    this.size += 1
    last.keys.push(key)
    last.hashes.push(hash)
    last.chains = null
  }

  /** Gives a row these hashes, and returns its former ones. Most edits change none, and keep their chunk's chains. */
  replace(key: string, hashes: number[]): number[] {
    const { chunk, at } = this.#placeOf(key)
    const hasAll = hashes.every((hash, i) => chunk?.keys[at + i] === key && chunk.hashes[at + i] === hash)
    // At the end of a chunk, the row may go on in the next.
    if (hasAll && (chunk?.keys[at + hashes.length] ?? key) !== key) return hashes
    const removed = this.#remove(key)
    for (const hash of [...hashes].reverse()) this.#add(key, hash)
    return removed
  }

  #add(key: string, hash: number): void {
    const { chunkIndex, chunk, at } = this.#placeOf(key)
    if (chunk === undefined) return this.push(key, hash)
    this.size += 1
    chunk.keys.splice(at, 0, key)
    chunk.hashes.splice(at, 0, hash)
    chunk.chains = null
    if (chunk.keys.length <= chunkEntriesMax) return
    const half = chunkEntriesMax / 2
    this.#chunks.splice(chunkIndex, 1, partOf(chunk, 0, half), partOf(chunk, half, Infinity))
  }

  #remove(key: string): number[] {
    const removed: number[] = []
    for (;;) {
      const { chunkIndex, chunk, at } = this.#placeOf(key)
      if (chunk?.keys[at] !== key) return removed
      if (chunk.keys.length === 1) this.#chunks.splice(chunkIndex, 1)
      this.size -= 1
      chunk.keys.splice(at, 1)
      removed.push(...chunk.hashes.splice(at, 1))
      chunk.chains = null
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
function keysIn(chunk: Chunk, hash: number, spread: number): string[] | null {
  const { keys, hashes } = chunk
  const chains = chunk.chains ??= chainsOf(hashes)
  let found: string[] | null = null
  for (let at = chains[slotOf(spread, hashes.length)] as number; at >= 0; at = chains[at] as number) {
    if (hashes[at] === hash) (found ??= []).push(keys[at] as string)
  }
  return found
}

function partOf({ keys, hashes }: Chunk, from: number, to: number): Chunk {
  return { keys: keys.slice(from, to), hashes: hashes.slice(from, to), chains: null }
}

/** A hash table. Its second half has the last entry of each slot, and its first half the entry before each entry, or -1. */
function chainsOf(hashes: readonly number[]): Int16Array {
  const chains = new Int16Array(2 * hashes.length).fill(-1)
  for (let at = 0; at < hashes.length; at += 1) {
    const slot = slotOf(spreadOf(hashes[at] as number), hashes.length)
    chains[at] = chains[slot] as number
    chains[slot] = at
  }
  return chains
}

/** Mixes a hash into 16 bits. A number is its own hash, so this spreads fractions, and round ones such as days in ms. */
function spreadOf(hash: number): number {
  return Math.imul(hash ^ (hash * 1_021), 0x9e3779b1) >>> 16
}

function slotOf(spread: number, entries: number): number {
  return entries + (spread * entries >> 16)
}
