/**
 * A map that is made of many Maps. One Map of 300,000 entries blocks for 60 ms when it grows.
 */

/** A map up to this size is not split, so that short lists stay small. */
const unsplitMax = 8_192

const shardsMax = 256

/** The shard of a long key depends on about this many of its characters. */
const samplesMax = 16

export class ShardedMap<Key, Value> {
  readonly #first = new Map<Key, Value>()
  /** The entries that came while `#first` was full. */
  #shards: (Map<Key, Value> | undefined)[] | null = null

  get(key: Key): Value | undefined {
    const value = this.#first.size === 0 ? undefined : this.#first.get(key)
    return value === undefined ? this.#shards?.[shardOf(key)]?.get(key) : value
  }

  set(key: Key, value: Value): void {
    const isFirst = this.#shards === null && this.#first.size < unsplitMax
    if (isFirst || this.#first.has(key)) return void this.#first.set(key, value)
    this.#shards ??= Array.from({ length: shardsMax })
    const shard = this.#shards[shardOf(key)] ??= new Map()
    shard.set(key, value)
  }

  delete(key: Key): void {
    if (!this.#first.delete(key)) this.#shards?.[shardOf(key)]?.delete(key)
  }
}

function shardOf(key: unknown): number {
  const text = String(key)
  const step = Math.ceil(text.length / samplesMax)
  let hash = 0
  for (let at = text.length - 1; at >= 0; at -= step) hash = (hash * 31 + text.charCodeAt(at)) % shardsMax
  return hash
}
