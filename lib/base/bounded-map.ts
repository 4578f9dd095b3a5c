/**
 * A Map with a maximum size, for keys that peers or clients choose.
 *
 * Setting a key makes it the newest entry. Above the maximum, the oldest entry is evicted.
 */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
  constructor(private readonly sizeMax: number) {
    super()
  }

  override set(key: Key, value: Value): this {
    this.delete(key)
    super.set(key, value)
    if (this.size > this.sizeMax) this.delete(this.keys().next().value as Key)
    return this
  }
}
