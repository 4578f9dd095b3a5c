/**
 * Shows a name with the cells of only one identity. So the code of the kinds removes, deletes and
 * reads for each identity alone, without knowing of identities.
 */
import type { Cell } from '../log/cells.js'
import type { Author } from '../log/author.js'
import type { Change } from '../log/change.js'
import { latest, type Expire } from '../log/expire-time.js'
import type { Name } from '../log/names.js'
import { identityIn, type Identity } from './identity.js'

/** Returns one identity's cells of a name: all, or those at a part. */
export type CellsOf = (name: Name, part?: string) => Cell[]

/** The members of `Name` that only read. */
type Readable = Omit<Name, 'expiry' | 'end' | 'add' | 'remove' | 'touch'>

class IdentityView implements Readable {
  readonly kind = this.name.kind
  readonly text = this.name.text
  readonly row = this.name.row
  /** No name has this id, so nothing is cached for a view. */
  readonly id = 0
  readonly isHeld = true
  readonly sole = null

  constructor(private readonly name: Name, private readonly cellsOf: CellsOf) {}

  /** The latest expiry of the cells. */
  get expiry(): { expire: Expire } | null {
    const expire = this.cells().reduce<Expire>((end, cell) => latest(end, cell.expire), null)
    return expire === null ? null : { expire }
  }

  get twin(): Name | undefined {
    const twin = this.name.twin && viewOf(this.name.twin, this.cellsOf)
    return twin?.isEmpty === false ? twin : undefined
  }

  get markers(): Name | undefined {
    return this.name.markers && this.twin
  }

  get isEmpty(): boolean {
    return this.size === 0
  }

  get size(): number {
    return this.cells().length
  }

  sizeAt(part: string): number {
    return this.cells(part).length
  }

  /** This includes other identities. That is harmless, because their bodies name only their own lives. */
  summary<Summary>(make: (cells: readonly Cell[]) => Summary): Summary {
    return this.name.summary(make)
  }

  /** Callers ask only for authors of the identity. */
  find(author: Author, part: string): Cell | undefined {
    return this.name.find(author, part)
  }

  cells(part?: string): Cell[] {
    return this.cellsOf(this.name, part)
  }

  someCells(max: number): Cell[] {
    return this.cells().slice(0, max)
  }

  parts(): string[] {
    return this.cells().map(({ part }) => part)
  }

  bodies<Read>(read: (body: unknown) => Read): Read[] {
    return this.cells().map(({ body }) => read(body))
  }
}

export function viewOf(name: Name, cellsOf: CellsOf): Name {
  return new IdentityView(name, cellsOf) as Readable as Name
}

/** Finds the cells of these lives. It does not visit the cells of a name that thousands share. */
export function cellsOfLives(lives: ReadonlyMap<Author, unknown>): CellsOf {
  return (name, given) => {
    const part = given ?? (/^(counter|-?register$|-set$)/.test(name.kind) ? '' : undefined)
    if (part === undefined || name.sizeAt(part) <= lives.size) return name.cells(part).filter(({ author }) => lives.has(author))
    return [...lives.keys()].flatMap((author) => name.find(author, part) ?? [])
  }
}

export function byIdentity<C extends Change>(cells: readonly C[]): Map<Identity, C[]> {
  const groups = new Map<Identity, C[]>()
  for (const cell of cells) {
    const identity = identityIn(cell.author.id)
    const group = groups.get(identity)
    if (group === undefined) groups.set(identity, [cell])
    else group.push(cell)
  }
  return groups
}
