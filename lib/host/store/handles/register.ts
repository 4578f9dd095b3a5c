/**
 * Implements the handle of a register: one JSON value, where the last write wins.
 */
import { shown } from '../../../base/errors.js'
import { copyOf, flawIn } from '../../../base/json.js'
import type { Json } from '../../../base/json.js'
import { registers, Written, type RegisterKind } from '../../../protocol/kinds/register.js'
import type { Expire } from '../../../protocol/log/expire-time.js'
import { call, checkOptions } from '../../../base/option-rules.js'
import type { StoreKind } from '../added-kinds.js'
import type { BasicStore } from '../basic-store.js'
import { Handle } from './handle.js'
import type { WriteOptions } from './handle.js'
import type { Reading } from './listenable.js'

/**
 * A type guard for a register's JSON values. It is declared as a method, so that guards with
 * narrower parameters are accepted.
 */
export type Check<T> = { check(value: unknown): value is T }['check']

/** The options of `store.register`. */
export type RegisterOptions<T> = WriteOptions & {
  /** A type guard. Values that it rejects read as undefined, and cannot be written. */
  check?: Check<T> | undefined
}

/**
 * A handle on one register. Creating it writes nothing.
 *
 * The last write wins, by hybrid logical clocks. If a host has seen a write, its own next write
 * always counts as later. Of two concurrent writes, the one with the later clock wins at every
 * host.
 */
export class Register<T = Json> extends Handle<RegisterKind, T | undefined> {
  private readonly guard: Check<T> | undefined

  constructor(name: string, kind: RegisterKind, store: BasicStore, options?: RegisterOptions<T>) {
    if (options !== undefined) checkOptions(options, { expire: null, check: call }, `register "${name}"`)
    super(name, kind, store, options && { expire: options.expire })
    this.guard = options?.check
  }

  get initial(): T | undefined {
    return undefined
  }

  /**
   * A fresh copy of the latest value. Undefined if there is none, it was cleared, or `check`
   * rejects it. Once `subscribe` was used, it is the same copy until the value changes.
   *
   * Throws if `check` throws.
   */
  get value(): T | undefined {
    const { text } = this
    return text === null ? undefined : this.guarded(JSON.parse(text) as Json)
  }

  /**
   * Writes a JSON value of at most `bodyBytesMax` bytes and `depthMax` levels.
   *
   * @throws GossipError `ERR_OPTION` for any other value, or if `check` rejects it; `ERR_EXPIRED`,
   * `ERR_FULL`, `ERR_DISK`, `ERR_CLOSED`.
   */
  write(value: T, options?: WriteOptions): Reading<T | undefined> {
    if (this.guard?.(value) === false) throw this.misuse(`cannot hold ${shown(value)}: its check rejects that value`)
    const text = this.textOf(value)
    const copy = copyOf(value as Json)
    this.writeText(text, this.beginWrite(options))
    // A listener may have written another value.
    return this.text === text ? { coherent: this.store.coherent, value: this.guarded(copy) } : this.read()
  }

  /**
   * Removes the value; a later write still wins. Writes nothing if there is no value. Throws like
   * `write`.
   */
  clear(options?: WriteOptions): Reading<T | undefined> {
    const until = this.beginWrite(options)
    if (this.kind.latest(this.ours()) !== null) this.writeText(null, until)
    return this.read()
  }

  /** The latest value as JSON; null if there is none, or it was cleared. */
  private get text(): string | null {
    return this.kind.latest(this.found())
  }

  private guarded(value: Json): T | undefined {
    return this.guard === undefined || this.guard(value) ? this.stable(value as T) : undefined
  }

  private writeText(text: string | null, until: Expire): void {
    this.put('', new Written(this.kind.issue(this.known(), this.store.replica.own, this.store.replica.clock()), text), until)
  }

  private textOf(value: T): string {
    const { bodyBytesMax, depthMax } = this.store.replica.limits
    const text = this.kind.textOf(value)
    if (text !== undefined) return text
    throw this.misuse(`holds JSON, and ${flawIn(value, 'the value', bodyBytesMax, depthMax)}`)
  }
}

/** Registers for stores of the main entry: `store.register(name)`. */
export const register: StoreKind<Register, RegisterOptions<Json>> = {
  ...registers,
  open: (store, kind) => ({ handle: (name, options) => new Register(name, kind as RegisterKind, store, options) })
}
