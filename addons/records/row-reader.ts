/**
 * Turns stored rows into the objects that users see through one schema, and caches those.
 */
import { frozen, textOf } from '../../lib/base/json.js'
import { limits } from '../../lib/base/limits.js'
import { withoutUndefined } from '../common/plain-data.js'
import { storedFieldsOf } from './as-stored.js'
import type { Editors } from './editors/editors.js'
import { keepWith } from './handle-cache.js'
import type { Identity } from './port.js'
import { isPlainObject, validate, type SchemaIssue, type StandardSchema, type Validated } from './schema.js'
import type { StoredRow } from './stored-row.js'

/** A row of a list. It is deeply frozen, and is the same object until one of its fields changes. */
export type Row<Fields> = Readonly<Fields> & {
  readonly id: string
  /** The proven author. Only the rows of a signed store have it; with `signedRecords`, its type is not optional. */
  readonly $by?: Identity
}

/** What each row of `signedRecords` has beside its fields. */
export type Authored = {
  /** The proven author. */
  readonly $by: Identity
}

/** A row that a list leaves out: its stored value, and what is wrong with that. */
export type InvalidRow = Row<{ value: unknown; issues: readonly SchemaIssue[] }>

type Cached<Fields> = { version: number; text: string | undefined; row: Row<Fields> | undefined }

export class RowReader<Fields> {
  readonly #cache = new WeakMap<StoredRow, Cached<Fields>>()

  /** `list` stays in memory while the app holds a row, so that the next read returns the same object. */
  constructor(private readonly schema: StandardSchema | undefined, private readonly list: object, readonly editors?: Editors) {}

  /** Returns undefined for an invalid row. */
  read(stored: StoredRow): Row<Fields> | undefined {
    const cached = this.#cache.get(stored)
    if (cached?.version === stored.version) return cached.row
    const fresh = this.#peek(stored)
    const text = textOf(fresh, Infinity, limits.depthMax)
    const row = text !== undefined && text === cached?.text ? cached.row : fresh
    if (row === fresh && row !== undefined) Object.values(row).forEach(frozen)
    if (row !== undefined) keepWith(row, this.list)
    this.#cache.set(stored, { version: stored.version, text, row })
    return row
  }

  /** Like `read`, but returns a new object, and keeps nothing. */
  #peek(stored: StoredRow): Row<Fields> | undefined {
    const own = stored.merged()
    const { merged = own, editedBy } = this.editors?.merge(stored.name, own) ?? {}
    const result = this.#validate(merged)
    if (result.issues) return undefined
    // In an update, undefined removes a key. So a copy of the row must have none.
    const fields = (this.schema === undefined ? result.value : withoutUndefined(result.value, limits.depthMax)) as Fields
    return labelled(stored, editedBy === undefined ? fields : { ...fields, $editedBy: editedBy })
  }

  /**
   * The schema's output for a `merged` value; undefined for an invalid row. `read` shows its own enumerable
   * fields. Building that row would take much of an index's time.
   */
  fieldsOf(merged: unknown): object | undefined {
    const result = this.#validate(merged)
    return result.issues ? undefined : Object(result.value) as object
  }

  /** Whether each string that a row shows in a field is in its stored text. A schema may make up strings. */
  showsAsStored(field: string): boolean {
    if (this.editors?.fields.includes(field) === true) return false
    return field !== '$by' && (this.schema === undefined || storedFieldsOf(this.schema).includes(field))
  }

  /** Returns undefined unless the row is invalid. */
  readInvalid(stored: StoredRow): InvalidRow | undefined {
    const value = this.read(stored) === undefined ? stored.merged() : undefined
    return value === undefined ? undefined : labelled(stored, { value, issues: this.#validate(value).issues ?? [] })
  }

  #validate(merged: unknown): Validated<unknown> {
    return isPlainObject(merged) ? validate(this.schema, merged) : { issues: [{ message: 'the row is not an object' }] }
  }
}

function labelled<Fields>({ id, author }: StoredRow, fields: Fields): Row<Fields> {
  return Object.freeze(author === null ? { ...fields, id } : { ...fields, id, $by: author })
}
