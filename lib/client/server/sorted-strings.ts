/**
 * Keeps names in sorted order, in chunks, so that adding one does not move all the others.
 */

/** A chunk is split in two above this size. */
const chunkMax = 1_024

/** Must be true for all names up to some point in the order, and false for all later ones. */
type IsBefore = (name: string) => boolean

export class SortedStrings {
  /** No chunk is empty. */
  readonly #chunks: string[][] = []

  constructor(names: Iterable<string>) {
    const sorted = [...names].sort()
    for (let i = 0; i < sorted.length; i += chunkMax / 2) this.#chunks.push(sorted.slice(i, i + chunkMax / 2))
  }

  /** The name must not be in the list. */
  add(name: string): void {
    const [at, index] = this.#find((other) => other < name)
    const chunk = this.#chunks[at] ??= []
    chunk.splice(index, 0, name)
    if (chunk.length > chunkMax) this.#chunks.splice(at + 1, 0, chunk.splice(chunkMax / 2))
  }

  /** The name must be in the list. */
  delete(name: string): void {
    const [at, index] = this.#find((other) => other < name)
    const chunk = this.#chunks[at] as string[]
    chunk.splice(index, 1)
    if (chunk.length === 0) this.#chunks.splice(at, 1)
  }

  /** Yields the names for which `isBefore` is true, the last one first. */
  *before(isBefore: IsBefore): Generator<string, void, undefined> {
    const [first, index] = this.#find(isBefore)
    for (let at = first; at >= 0; at -= 1) {
      const chunk = this.#chunks[at] ?? []
      for (let i = (at === first ? index : chunk.length) - 1; i >= 0; i -= 1) yield chunk[i] as string
    }
  }

  /** Yields `name`, if it is in the list, and all later names. */
  *from(name: string): Generator<string, void, undefined> {
    const [first, index] = this.#find((other) => other < name)
    for (let at = first; at < this.#chunks.length; at += 1) {
      const chunk = this.#chunks[at] as string[]
      for (let i = at === first ? index : 0; i < chunk.length; i += 1) yield chunk[i] as string
    }
  }

  /** Returns the position of the first name for which `isBefore` is false, or the end. */
  #find(isBefore: IsBefore): [chunk: number, index: number] {
    const chunks = this.#chunks
    const at = Math.max(0, Math.min(chunks.length - 1, countOf(chunks, (chunk) => isBefore(chunk.at(-1) as string))))
    return [at, countOf(chunks[at] ?? [], isBefore)]
  }
}

/** Counts the leading items for which `isBefore` is true, by binary search. */
function countOf<Item>(items: readonly Item[], isBefore: (item: Item) => boolean): number {
  let [low, high] = [0, items.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isBefore(items[middle] as Item)) low = middle + 1
    else high = middle
  }
  return low
}
