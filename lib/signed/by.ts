/**
 * Implements `signed.by(handle)`: a read-only handle on each identity's own value of a name.
 */
import { Listenable } from '../host/store/handles/listenable.js'
import type { Kind } from '../protocol/kinds/kind.js'
import type { Cell } from '../protocol/log/cells.js'
import type { Name } from '../protocol/log/names.js'
import type { Identity } from '../protocol/signed/identity.js'
import { byIdentity, viewOf } from '../protocol/signed/identity-view.js'
import type { SignedNames } from '../protocol/signed/signed-names.js'

/** A handle of a store: a counter, a register, a set or a window. */
export type AnyHandle<Value> = Listenable<Kind, Value>

/** The value of an identity that has one. */
export type OwnValue<Value> = Exclude<Value, undefined>

export class ByIdentity<Value> extends Listenable<Kind, Map<Identity, OwnValue<Value>>> {
  /** Reads like the given handle, but keeps no last value for subscribers. */
  private readonly reader: AnyHandle<Value> & { exists?: boolean }

  /** @internal */
  constructor(private readonly handle: AnyHandle<Value>, private readonly names: SignedNames) {
    super(handle.name, handle['kind'], handle['store'])
    this.reader = Object.create(handle, { watched: { value: undefined } }) as AnyHandle<Value>
  }

  get initial(): Map<Identity, OwnValue<Value>> {
    return new Map()
  }

  /** The value of each identity that has one, sorted by identity. */
  get value(): Map<Identity, OwnValue<Value>> {
    const { names, reader } = this
    const groups = new Map<number, Map<Identity, Cell[]>>()
    const groupsOf = (name: Name): Map<Identity, Cell[]> => {
      const known = groups.get(name.id) ?? byIdentity(name.cells())
      groups.set(name.id, known)
      return known
    }
    // A first read finds the names behind the handle, of which a window has several.
    names.within((name) => viewOf(name, () => (groupsOf(name), [])), () => reader.value)
    const values = new Map<Identity, OwnValue<Value>>()
    for (const identity of [...new Set([...groups.values()].flatMap((group) => [...group.keys()]))].sort()) {
      const cellsOf = (name: Name, part?: string): Cell[] =>
        (groupsOf(name).get(identity) ?? []).filter((cell) => part === undefined || cell.part === part)
      names.within((name) => viewOf(name, cellsOf), () => {
        const { value } = reader
        if (reader.exists ?? !reader['isEqual'](value, reader.initial)) values.set(identity, value as OwnValue<Value>)
      })
    }
    return this.stable(values)
  }

  protected override watch(listener: () => void): () => void {
    return this.handle.subscribe(listener)
  }

  protected override isEqual(a: Map<Identity, OwnValue<Value>>, b: Map<Identity, OwnValue<Value>>): boolean {
    return a.size === b.size && [...a].every(([id, value]) => b.has(id) && this.reader['isEqual'](value, b.get(id) as Value))
  }
}
