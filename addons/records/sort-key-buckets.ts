/**
 * Groups sort keys by the prefix of their list.
 *
 * Most buckets are small, such as the replies to one post. Those are only an array, and an empty one is nothing.
 */
import { countBefore } from '../../lib/base/binary-search.js'
import { SortedKeys, type Keys } from './sorted-keys.js'
import { ShardedMap } from './sharded-map.js'

const fewMax = 16

export class SortKeyBuckets<Label> {
  readonly #buckets = new ShardedMap<Label, SortedKeys | readonly string[]>()

  /** `onChange` is called when a bucket gets its first key, or loses its last. */
  constructor(private readonly onChange?: (label: Label, hasKeys: boolean) => void) {}

  /** The keys of a bucket. They are valid until it changes. */
  get(label: Label): Keys {
    const bucket = this.#buckets.get(label)
    return bucket instanceof SortedKeys ? bucket : new SortedKeys(bucket === undefined ? [] : [[...bucket]])
  }

  /** Fills an empty bucket with chunks of sorted keys, and their cells. A small bucket remembers no cells. */
  load(label: Label, chunks: string[][], cells: number[][]): void {
    const order = new SortedKeys(chunks, cells)
    this.#buckets.set(label, order.size > fewMax ? order : chunks.flat())
    this.onChange?.(label, true)
  }

  add(label: Label, key: string, cell?: number): void {
    const bucket = this.#buckets.get(label) ?? []
    if (bucket instanceof SortedKeys) return bucket.add(key, cell)
    const index = countBefore(bucket, (other) => other < key)
    if (bucket[index] === key) return
    if (bucket.length === 0) this.onChange?.(label, true)
    // Unlike `push`, `concat` reserves no space.
    const keys = bucket.slice(0, index).concat(key, bucket.slice(index))
    this.#buckets.set(label, keys.length > fewMax ? new SortedKeys([keys]) : keys)
  }

  /** Returns whether the bucket had the key. */
  delete(label: Label, key: string): boolean {
    const bucket = this.#buckets.get(label) ?? []
    const isOrder = bucket instanceof SortedKeys
    if (!(isOrder ? bucket.has(key) : bucket.includes(key))) return false
    if ((isOrder ? bucket.size : bucket.length) === 1) {
      this.#buckets.delete(label)
      this.onChange?.(label, false)
    } else if (isOrder) bucket.delete(key)
    else this.#buckets.set(label, bucket.filter((other) => other !== key))
    return true
  }
}
