/**
 * Implements `signed.by(handle)`: a read-only handle on each identity's own value of a name.
 */
import { notPromised } from '../../lib/base/grants.js'
import { copyOf, frozen, type Json } from '../../lib/base/json.js'
import { Listenable } from '../../lib/host/store/handles/listenable.js'
import { CounterKind } from '../../lib/protocol/kinds/counter.js'
import type { Kind } from '../../lib/protocol/kinds/kind.js'
import type { Identity } from '../../lib/protocol/signed/identity.js'
import type { SignedNames } from '../../lib/protocol/signed/signed-names.js'
import { IdentityReader } from './identity-reader.js'
import { ValuesByIdentity } from './values-by-identity.js'

/** A handle of a store: a counter, a register, a set or a window. */
export type AnyHandle<Value> = Listenable<Kind, Value>

/** The value of an identity that has one. */
export type OwnValue<Value> = Exclude<Value, undefined>

export class ByIdentity<Value> extends Listenable<Kind, Map<Identity, OwnValue<Value>>> {
  private readonly reader: IdentityReader<OwnValue<Value>>
  /** The option `check` of a register. */
  private readonly guard: ((value: unknown) => boolean) | undefined

  /** @internal */
  constructor(private readonly handle: AnyHandle<Value>, private readonly names: SignedNames) {
    super(handle.name, handle['kind'], handle['store'])
    this.reader = new IdentityReader(handle, names)
    this.guard = (handle as { guard?: (value: unknown) => boolean }).guard
  }

  get initial(): Map<Identity, OwnValue<Value>> {
    return new Map()
  }

  /** The value of each identity that has one, sorted by identity. Once you have used `subscribe`, it is frozen. */
  get value(): Map<Identity, OwnValue<Value>> {
    const { guard, reader } = this
    const { hidden } = this.names
    const held = this.kept?.snapshot(reader) ?? reader.readAll()
    const all = hidden === null || hidden.size === 0 ? held : new Map([...held].filter(([identity]) => !hidden.has(identity)))
    // Subscribers share the kept values, because a copy would cost too much at each change.
    if (this['watched'] !== undefined && guard === undefined) return frozen(this.stable(all as Map<Identity, OwnValue<Value>>))
    const values = new Map<Identity, OwnValue<Value>>()
    for (const [identity, kept] of all) {
      const value = this.kind instanceof CounterKind ? kept : copyOf(kept as Json) as OwnValue<Value>
      if (guard === undefined || notPromised('check', guard(value))) values.set(identity, value)
    }
    return this.stable(values)
  }

  /** The number of identities that have a value. Unlike `value.size`, it need not build a Map. */
  get size(): number {
    const kept = this.guard === undefined && (this.names.hidden?.size ?? 0) === 0 ? this.kept : null
    return (kept?.current(this.reader) ?? this.value).size
  }

  protected override watch(listener: () => void): () => void {
    return this.handle.subscribe(listener)
  }

  protected override isEqual(a: Map<Identity, OwnValue<Value>>, b: Map<Identity, OwnValue<Value>>): boolean {
    const isSame = (value: Value, other: Value | undefined): boolean =>
      value === other || (other !== undefined && this.handle['isEqual'](value, other))
    return a === b || (a.size === b.size && [...a].every(([id, value]) => isSame(value, b.get(id))))
  }

  /** Null for a name with few cells, and for a window, whose values change with the time. */
  private get kept(): ValuesByIdentity<OwnValue<Value>> | null {
    const name = this.kind.kind === 'window' ? undefined : this.names.find(this.kind.kind, this.name)
    return name?.tracker('by', () => new ValuesByIdentity<OwnValue<Value>>()) ?? null
  }
}
