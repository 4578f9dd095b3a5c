/**
 * A map that does not keep its values alive. It lets equal calls share an object while that is in use.
 */

type Ref<Value> = { deref(): Value | undefined }

export class WeakValues<Key, Value extends object> {
  readonly #refs = new Map<Key, Ref<Value>>()
  /** React Native has no `FinalizationRegistry`. The keys of collected values then stay. */
  readonly #collected = typeof FinalizationRegistry !== 'function' ? null : new FinalizationRegistry<Key>((key) => {
    if (this.get(key) === undefined) this.#refs.delete(key)
  })

  get(key: Key): Value | undefined {
    return this.#refs.size === 0 ? undefined : this.#refs.get(key)?.deref()
  }

  /** Returns the value of a key. `create` makes a missing value. */
  obtain(key: Key, create: () => Value): Value {
    const known = this.get(key)
    if (known !== undefined) return known
    const value = create()
    // Some runtimes for edge workers have no `WeakRef`. The values then stay.
    this.#refs.set(key, typeof WeakRef === 'function' ? new WeakRef(value) : { deref: () => value })
    this.#collected?.register(value, key)
    return value
  }

  values(): Value[] {
    return [...this.#refs.values()].flatMap((ref) => ref.deref() ?? [])
  }
}
