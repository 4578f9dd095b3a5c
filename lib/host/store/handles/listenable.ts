/**
 * Defines the base class of all handles, such as the result of `store.counter(name)`. It reads a
 * name's value, and subscribes to its changes.
 */
import { refuseSignal, subscribeUntil, type Ending, type Subscribe } from '../../../base/abort.js'
import { check } from '../../../base/option-rules.js'
import type { Rule } from '../../../base/option-rules.js'
import { misuse, type GossipError } from '../../../base/errors.js'
import type { Kind } from '../../../protocol/kinds/kind.js'
import { Shown } from '../../../base/inspectable.js'
import { primitiveOf, readingOf } from '../../../base/reading.js'
import type { BasicStore } from '../basic-store.js'
import { keyOf } from '../listeners.js'
import type { ValueListener } from '../listeners.js'

/** The result of a read or a write: the value at this host, and whether this host is in sync. */
export type Reading<Value> = {
  /**
   * Whether this host is connected to, and in sync with, all the hosts that it expects. If it is
   * false, the value may be out of date. It is always true if no host is expected.
   */
  coherent: boolean
  /** The value as known to this host. */
  value: Value
}

const change: Rule = ['"change"', (event) => event === 'change']

export abstract class Listenable<K extends Kind, Value> extends Shown {
  /** Set at the first use of `subscribe`. `last` is the value that was last returned. */
  declare private watched?: { subscribe: Subscribe; last?: Value }

  constructor(
    /** The name of this value, such as `'calls'` for `store.counter('calls')`. */
    readonly name: string,
    protected readonly kind: K,
    protected readonly store: BasicStore
  ) {
    super()
  }

  /** The value, as known to this host. */
  abstract get value(): Value

  /**
   * The value before any write. `useValue` of `pull-gossip/react` uses it for server-side
   * rendering.
   */
  abstract get initial(): Value

  /** @internal */
  get key(): string {
    return keyOf(this.kind.kind, this.name)
  }

  /** Returns the local value, and whether this host is in sync with all expected hosts. */
  read(): Reading<Value> {
    return readingOf(this.store.coherent, this.value)
  }

  /** @internal */
  [Symbol.toPrimitive](hint: string): unknown {
    return primitiveOf(this, hint)
  }

  /** The value that `JSON.stringify` shows: the name and the result of `read`. */
  toJSON(): Reading<Value> & { name: string } {
    return { name: this.name, ...this.read() }
  }

  /**
   * Calls `listener` with the new value after this host or a peer has changed it. Several changes
   * in one turn of the event loop cause one call. To stop, call `off`, or close the store.
   *
   * @throws GossipError `ERR_OPTION` if the event is not `'change'`, or `listener` is not a
   * function.
   */
  on(event: 'change', listener: ValueListener<Value>): this {
    check('the event of a name', change, event)
    refuseSignal('on', arguments[2])
    this.store.valueListeners.add(this.key, listener, { source: this })
    return this
  }

  /** Removes a listener that was added for this name with `on`. */
  off(event: 'change', listener: ValueListener<Value>): this {
    check('the event of a name', change, event)
    this.store.valueListeners.remove(this.key, listener)
    return this
  }

  /**
   * Returns an async iterator that gives the new value after each change. A slow loop skips to the
   * newest value. It ends when `signal` is aborted or the store closes.
   */
  changes(options: Ending = {}): AsyncGenerator<Value, void, undefined> {
    return this.store.valueListeners.changes(this, options)
  }

  /**
   * Calls a listener, without arguments, whenever the value may have changed. Returns a function
   * that unsubscribes, as an abort of `signal` does. After a local write, the listener runs before the
   * write returns. After a peer's write or an expiry, it runs at most once in each turn of the event loop.
   *
   * It is made for UI frameworks: `useSyncExternalStore(counter.subscribe, () => counter.value)`.
   * Once you have used `subscribe`, `value` stays the same object until it changes, so do not
   * modify that object.
   *
   * @throws GossipError `ERR_OPTION` if `listener` is not a function.
   */
  get subscribe(): Subscribe {
    // React reads `value` before it subscribes. So the getter, not the call, makes values stable.
    this.watched ??= {
      subscribe: (listener: () => void, options?: Ending) =>
        subscribeUntil(this.store.valueListeners.cleanups, listener, options, (run) => this.watch(run))
    }
    return this.watched.subscribe
  }

  /** Implements `subscribe`. */
  protected watch(listener: () => void): () => void {
    return this.store.valueListeners.subscribe(this.key, listener)
  }

  /** Returns `value`. Once `subscribe` was used, returns the last value instead if it is equal. */
  protected stable(value: Value): Value {
    const { watched } = this
    if (watched === undefined) return value
    if (watched.last === undefined || !this.isEqual(watched.last, value)) watched.last = value
    return watched.last
  }

  protected isEqual(a: Value, b: Value): boolean {
    return JSON.stringify(a) === JSON.stringify(b)
  }

  /** The kind and name, for error messages. */
  protected get title(): string {
    return `${this.kind.kind} "${this.name}"`
  }

  protected misuse(what: string): GossipError {
    return misuse(`${this.title} ${what}`)
  }
}
