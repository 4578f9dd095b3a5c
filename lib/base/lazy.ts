/**
 * A map and a set that allocate their table at the first entry. Use them for fields that usually stay empty.
 *
 * V8 takes 184 bytes for an empty `Map`, and 40 for one of these. A server has dozens for each peer and room.
 */

/** For a field that is replaced, and never modified. */
export const emptyMap: ReadonlyMap<never, never> = /* @__PURE__ */ new Map<never, never>()
export const emptySet: ReadonlySet<never> = /* @__PURE__ */ new Set<never>()

export class LazyMap<Key, Value> {
  private table: Map<Key, Value> | null = null
  /** A field, because each frame reads dozens of these, and mostly before V8 can inline a getter. */
  size = 0

  has(key: Key): boolean {
    return this.table?.has(key) ?? false
  }

  get(key: Key): Value | undefined {
    return this.table?.get(key)
  }

  set(key: Key, value: Value): this {
    this.table ??= new Map()
    this.size = this.table.set(key, value).size
    return this
  }

  delete(key: Key): boolean {
    if (this.table?.delete(key) !== true) return false
    this.size -= 1
    return true
  }

  clear(): void {
    this.table?.clear()
    this.size = 0
  }

  keys(): IterableIterator<Key> {
    return (this.table ?? emptyMap).keys()
  }

  values(): IterableIterator<Value> {
    return (this.table ?? emptyMap).values()
  }

  [Symbol.iterator](): IterableIterator<[Key, Value]> {
    return (this.table ?? emptyMap).entries()
  }
}

export class LazySet<Item> {
  private table: Set<Item> | null = null
  /** A field, like that of `LazyMap`. */
  size = 0

  has(item: Item): boolean {
    return this.table?.has(item) ?? false
  }

  add(item: Item): this {
    this.table ??= new Set()
    this.size = this.table.add(item).size
    return this
  }

  delete(item: Item): boolean {
    if (this.table?.delete(item) !== true) return false
    this.size -= 1
    return true
  }

  clear(): void {
    this.table?.clear()
    this.size = 0
  }

  [Symbol.iterator](): IterableIterator<Item> {
    return (this.table ?? emptySet).values()
  }
}
