/**
 * Defines the base class of all handles, such as the result of `store.counter(name)`. It reads a
 * name's value, and subscribes to its changes.
 */
import { call, check, checkOptions, hasCalls } from '../../../base/option-rules.js'
import type { Rule } from '../../../base/option-rules.js'
import { misuse, type GossipError } from '../../../base/errors.js'
import type { Kind } from '../../../protocol/kinds/kind.js'
import { Shown } from '../../../base/inspectable.js'
import type { BasicStore } from '../basic-store.js'
import { keyOf } from '../listeners.js'
import type { Ending, ValueListener } from '../listeners.js'

/** The result of a read: the local value, and whether this host is in sync. */
export type Reading<Value> = {
  /** Whether every expected host is connected, responsive and in sync. */
  coherent: boolean
  /** The value as known to this host. */
  value: Value
}

const change: Rule = ['"change"', (event) => event === 'change']

/** The rule for the option `signal`. */
export const abortSignal: Rule = ['an AbortSignal', (value) => hasCalls(value, ['addEventListener'])]

export abstract class Listenable<K extends Kind, Value> extends Shown {
  /** Set at the first use of `subscribe`. `last` is the value that was last returned. */
  declare private watched?: { subscribe: (listener: () => void) => () => void; last?: Value }

  constructor(
    /** The name for which this handle was created. */
    readonly name: string,
    protected readonly kind: K,
    protected readonly store: BasicStore
  ) {
    super()
  }

  /** The value, as known to this host. */
  abstract get value(): Value

  /** The value before any write. `useValue` of `pull-gossip/react` renders it on a server. */
  abstract get initial(): Value

  /** @internal */
  get key(): string {
    return keyOf(this.kind.kind, this.name)
  }

  /** Returns the local value, and whether this host is in sync with all expected hosts. */
  read(): Reading<Value> {
    return { coherent: this.store.coherent, value: this.value }
  }

  /** The value that `JSON.stringify` shows: the name and the result of `read`. */
  toJSON(): Reading<Value> & { name: string } {
    return { name: this.name, ...this.read() }
  }

  /**
   * Calls `listener` with the value after each local or remote change, once for all changes of one
   * turn. The subscription ends when the store closes, or with `off` on any handle of this name.
   *
   * @throws GossipError `ERR_OPTION` for another event, or if `listener` is not a function.
   */
  on(event: 'change', listener: ValueListener<Value>): this {
    check('the event of a name', change, event)
    this.store.valueListeners.add(this.key, listener, { source: this })
    return this
  }

  /** Removes a listener. */
  off(event: 'change', listener: ValueListener<Value>): this {
    check('the event of a name', change, event)
    this.store.valueListeners.remove(this.key, listener)
    return this
  }

  /**
   * Like `on`, as an async iterator that yields the newest value. It ends when `signal` is aborted
   * or the store closes.
   */
  changes(options: Ending = {}): AsyncGenerator<Value, void, undefined> {
    checkOptions(options, { signal: abortSignal }, 'changes')
    return this.store.valueListeners.changes(this, options)
  }

  /**
   * Adds a listener that is called without arguments when the value may have changed, and returns a
   * function that removes it. After a local write, the listener runs before the write returns.
   * After remote changes and after the expiry, it runs once for each turn.
   *
   * It needs no `this`, and is the same function each time. From its first use, this handle's
   * `value` is the same object until it changes, so do not modify that object. This is what React
   * needs: `useSyncExternalStore(handle.subscribe, () => handle.value)`.
   *
   * @throws GossipError `ERR_OPTION` if `listener` is not a function.
   */
  get subscribe(): (listener: () => void) => () => void {
    // React reads `value` before it subscribes. So the getter, not the call, makes values stable.
    this.watched ??= {
      subscribe: (listener) => {
        check('a listener', call, listener ?? null)
        return this.watch(listener)
      }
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
