/**
 * Tracks the registers of one row, and merges them. It keeps none of the row's text.
 */
import type { Core } from '../host/core/core.js'
import { deletersOf, registerStamp, registerText, writersOf } from '../host/core/inspect-registers.js'
import { stampsPerMs } from '../protocol/kinds/hybrid-clock.js'
import { copyOf } from '../protocol/log/name-scan.js'
import type { Identity } from '../protocol/signed/identity.js'
import { fieldName, hex, idDigits, isPosition, isReserved, movedField, placedField, stampDigits, stampOf } from './format.js'
import { isPlainObject } from './schema.js'

export type SortKeys = Pick<StoredRow, 'key' | 'timelineKey'>

export class StoredRow {
  /** An absent row has expired, or may still arrive. A deletion is final, whatever the stamps. */
  state: 'absent' | 'present' | 'deleted' = 'absent'
  /** The sort key of positions.ts; undefined unless the row is present. */
  key: string | undefined = undefined
  /** The sort key in a timeline, which begins with a stamp; undefined also without an author. */
  timelineKey: string | undefined = undefined
  /** Rises whenever one of the row's registers changes. */
  version = 0
  /** The fields whose registers hold text; null until there is one. */
  #edited: Set<string> | null = null

  constructor(private readonly core: Core, readonly name: string, readonly author: Identity | null) {}

  /** The ID in the row's name. */
  get digits(): string {
    return this.name.slice(-idDigits)
  }

  /** The ID for users. It includes the author, because one identity can copy the digits of another. */
  get id(): string {
    return this.digits + (this.author ?? '')
  }

  /** Whether there is nothing to show, or to delete. */
  get isEmpty(): boolean {
    return this.state !== 'present' && !this.#edited?.size && !this.#holdsText(this.name)
  }

  /** Call it when a field's register has changed; with null for the inserted row. */
  review(field: string | null): void {
    this.version += 1
    if (field !== null) {
      this.#edited ??= new Set()
      if (this.#holdsText(fieldName(this.name, field))) this.#edited.add(field)
      else this.#edited.delete(field)
    }
    const inserted = registerText(this.core, this.name)
    if (deletersOf(this.core, this.name).length > 0) this.state = 'deleted'
    else this.state = inserted === null ? 'absent' : 'present'
    this.key = inserted === null || this.state === 'deleted' ? undefined : copyOf(this.#positionWith(inserted) + this.digits)
    this.timelineKey = this.key === undefined || this.author === null ? undefined : this.#correctedStamp() + this.id
  }

  /** The inserted row with its edits; undefined if it has just expired. A peer may have written any JSON. */
  merged(): unknown {
    const inserted = this.#read(this.name)
    if (!isPlainObject(inserted)) return inserted
    const fields = new Map(Object.entries(inserted))
    for (const field of [...this.#edited ?? []].sort()) {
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
  leftovers(): string[] {
    if (this.state !== 'deleted') return []
    const { core, name: row } = this
    const isDeleter = deletersOf(core, row).includes(core.host)
    const names = [row, ...Array.from(this.#edited ?? [], (field) => fieldName(row, field))]
    return names.filter((name) => writersOf(core, name).some((host) => isDeleter || host === core.host))
  }

  #positionWith(inserted: string): string {
    const moved = this.#edited?.has(movedField) === true && this.#read(fieldName(this.name, movedField))
    if (isPosition(moved)) return moved
    // Most rows have no position, and need no parsing.
    const placed = inserted.includes(placedField) && (JSON.parse(inserted) as Record<string, unknown>)[placedField]
    return isPosition(placed) ? placed : ''
  }

  /** The register's stamp if it is far below the ID's, as after the repair of a fast clock; else empty. */
  #correctedStamp(): string {
    const stamp = registerStamp(this.core, this.name)
    return stampOf(this.digits) - stamp > this.core.limits.skewMsMax * stampsPerMs ? hex(stamp, stampDigits) : ''
  }

  #holdsText(name: string): boolean {
    return registerText(this.core, name) !== null || writersOf(this.core, name).length > 0
  }

  #read(name: string): unknown {
    const text = registerText(this.core, name)
    return text === null ? undefined : JSON.parse(text)
  }
}
