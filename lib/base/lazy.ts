/**
 * A map and a set that allocate their table at the first entry. Use them for fields that usually stay empty.
 *
 * V8 takes 184 bytes for an empty `Map`, and 32 for one of these. A server has dozens for each peer and room.
 */

/** For a field that is replaced, and never modified. */
export const emptyMap: ReadonlyMap<never, never> = /* @__PURE__ */ new Map<never, never>()
export const emptySet: ReadonlySet<never> = /* @__PURE__ */ new Set<never>()

export class LazyMap<Key, Value> {
  private table: Map<Key, Value> | null = null

  get size(): number {
    return this.table?.size ?? 0
  }

  has(key: Key): boolean {
    return this.table?.has(key) ?? false
  }

  get(key: Key): Value | undefined {
    return this.table?.get(key)
  }

  set(key: Key, value: Value): this {
    this.table ??= new Map()
    this.table.set(key, value)
    return this
  }

  delete(key: Key): boolean {
    return this.table?.delete(key) ?? false
  }

  clear(): void {
    this.table?.clear()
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

  get size(): number {
    return this.table?.size ?? 0
  }

  has(item: Item): boolean {
    return this.table?.has(item) ?? false
  }

  add(item: Item): this {
    this.table ??= new Set()
    this.table.add(item)
    return this
  }

  delete(item: Item): boolean {
    return this.table?.delete(item) ?? false
  }

  clear(): void {
    this.table?.clear()
  }

  [Symbol.iterator](): IterableIterator<Item> {
    return (this.table ?? emptySet).values()
  }
}
