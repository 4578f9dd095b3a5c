/**
 * Reads a handle as if only one identity had written its name.
 */
import type { Listenable } from '../../lib/host/store/handles/listenable.js'
import type { Kind } from '../../lib/protocol/kinds/kind.js'
import type { Cell } from '../../lib/protocol/log/cells.js'
import type { Name } from '../../lib/protocol/log/names.js'
import type { Identity } from '../../lib/protocol/signed/identity.js'
import { byIdentity, viewOf } from '../../lib/protocol/signed/identity-filter.js'
import type { SignedNames } from '../../lib/protocol/signed/signed-names.js'
import type { ValueReader } from './values-by-identity.js'

type Readable<Value> = Listenable<Kind, Value | undefined> & { exists?: boolean }

export class IdentityReader<Value> implements ValueReader<Value> {
  /** Reads like the given handle, but keeps no last value for subscribers, and has no `check`. */
  private readonly handle: Readable<Value>

  constructor(handle: object, private readonly names: SignedNames) {
    this.handle = Object.create(handle, { watched: { value: undefined }, guard: { value: undefined } }) as Readable<Value>
  }

  readAll(): Map<Identity, Value> {
    const groups = new Map<number, Map<Identity, Cell[]>>()
    const groupsOf = (name: Name): Map<Identity, Cell[]> => {
      let known = groups.get(name.id)
      if (known === undefined) groups.set(name.id, known = byIdentity(name.cells()))
      return known
    }
    // A first read finds the names behind the handle. A window has several.
    this.read((name) => (groupsOf(name), []))
    const values = new Map<Identity, Value>()
    for (const identity of [...groups.values()].flatMap((group) => [...group.keys()]).sort()) {
      const value = this.read((name) => groupsOf(name).get(identity) ?? [])
      if (value !== undefined) values.set(identity, value)
    }
    return values
  }

  readOne(identity: Identity): Value | undefined {
    return this.read((name) => this.names.cellsOf(name, identity))
  }

  /** The handle's value if each name had only these cells; undefined if they give no value. */
  private read(cellsIn: (name: Name) => Cell[]): Value | undefined {
    const { handle, names } = this
    // A read asks many times for the cells of one name.
    let id = 0
    let cells: Cell[] = []
    const cellsOf = (name: Name, part?: string): Cell[] => {
      if (name.id !== id) cells = cellsIn(name)
      id = name.id
      return part === undefined ? cells : cells.filter((cell) => cell.part === part)
    }
    return names.within((name) => viewOf(name, cellsOf), () => {
      const { value, initial } = handle
      return handle.exists ?? (initial === undefined || !handle['isEqual'](value, initial)) ? value : undefined
    })
  }
}
