/**
 * Tracks the registers of one row, and merges them. It keeps none of the row's text.
 */
import { parseJson } from '../../lib/base/parse-json.js'
import { fieldName, isPosition, isReserved, movedField, placedField } from './format.js'
import type { RowNaming, Sorting } from './row-naming.js'
import type { Identity, Port } from './port.js'
import { isPlainObject } from './schema.js'

export class StoredRow implements Sorting {
  readonly author: Identity | null
  /** Undefined unless the row is present. An absent row has expired, is hidden, or may still arrive. */
  key: string | undefined
  /** Rises whenever one of the row's registers changes. */
  version = 0
  /** How many characters `merged` has parsed the last time. */
  chars = 0
  /** A deletion is final, whatever the stamps. */
  #isDeleted = false
  /** The fields whose registers hold text; null until there is one. */
  #edited: Set<string> | null = null

  /** The row counts as unedited and present at `key`, until it is reviewed. */
  constructor(private readonly port: Port, private readonly naming: RowNaming, readonly name: string, key: string) {
    this.author = naming.authorOf(name)
    this.key = key
  }

  get id(): string {
    return this.naming.idOf(this.name)
  }

  /** Whether the index must keep this object: the row has edits, or its key is not bare. */
  get isSpecial(): boolean {
    return (this.#edited?.size ?? 0) > 0 || (this.key?.length ?? 0) > this.naming.bareChars
  }

  get position(): string {
    const moved = this.#edited?.has(movedField) === true && this.#read(fieldName(this.name, movedField))
    return isPosition(moved) ? moved : positionIn(this.port.textOf(this.name) ?? '')
  }

  get stamp(): number {
    return this.port.stampOf(this.name)
  }

  /** Call it when a field's register has changed; with null for the inserted row. */
  review(field: string | null): void {
    const { port, name, author } = this
    this.version += 1
    if (field !== null) {
      this.#edited ??= new Set()
      if (this.#holdsText(fieldName(name, field))) this.#edited.add(field)
      else this.#edited.delete(field)
    }
    this.#isDeleted = port.deletersOf(name).length > 0
    const isHidden = author !== null && port.hidden.has(author)
    const isPresent = !this.#isDeleted && !isHidden && port.textOf(name) !== null
    this.key = isPresent ? this.naming.keyOf(name, this) : undefined
  }

  /**
   * The inserted row with its edits, or only some of its fields. Undefined if it has just expired. A peer
   * may have written any JSON.
   */
  merged(only?: readonly string[]): unknown {
    this.chars = 0
    const inserted = this.#read(this.name)
    if (!isPlainObject(inserted)) return inserted
    if (only === undefined && this.#edited === null && !Object.keys(inserted).some(isReserved)) return inserted
    const present = only?.filter((field) => Object.hasOwn(inserted, field)) ?? Object.keys(inserted)
    const fields = new Map(present.map((field) => [field, inserted[field]]))
    for (const field of this.editedFields(only).sort()) {
      const edit = this.#read(fieldName(this.name, field))
      if (!Array.isArray(edit)) continue
      if (edit.length === 0) fields.delete(field)
      else fields.set(field, edit[0])
    }
    return Object.fromEntries([...fields].filter(([field]) => !isReserved(field)))
  }

  /**
   * The registers of a deleted row that this host must delete: all if it deleted the row, and else those
   * that it wrote. If every host did it, each would add markers, and read-only hosts would be refused.
   */
  leftovers(only?: readonly string[]): string[] {
    if (!this.#isDeleted) return []
    const { port, name: row } = this
    const isDeleter = port.deletersOf(row).includes(port.host)
    return [row, ...this.editNames(only)].filter((name) =>
      isDeleter ? this.#holdsText(name) : port.writersOf(name).includes(port.host)
    )
  }

  /** The fields that have edits, or those among some fields. */
  editedFields(only?: readonly string[]): string[] {
    return only?.filter((field) => this.#edited?.has(field) === true) ?? [...this.#edited ?? []]
  }

  /** The registers of these edits. */
  editNames(only?: readonly string[]): string[] {
    return this.editedFields(only).map((field) => fieldName(this.name, field))
  }

  #holdsText(name: string): boolean {
    return this.port.textOf(name) !== null || this.port.writersOf(name).length > 0
  }

  #read(name: string): unknown {
    const text = this.port.textOf(name)
    this.chars += text?.length ?? 0
    return text === null ? undefined : parseJson(text)
  }
}

/** The first position in the text of an inserted row; empty if it has none. */
export function positionIn(inserted: string): string {
  // Most rows have no position, and need no parsing.
  const placed = inserted.includes(placedField) && (parseJson(inserted) as Record<string, unknown>)[placedField]
  return isPosition(placed) ? placed : ''
}
