/**
 * Reports inserts that lose a row, or store a field that no update can write.
 *
 * Working programs make such inserts too, so most get a warning, once for each list.
 */
import { misuse, shown } from '../base/errors.js'
import { exceeds } from '../base/json.js'
import { warn } from '../base/warn.js'
import { fieldName } from './format.js'
import type { Port } from './port.js'
import { isEqual, ownField } from './schema.js'

/** A call of `insert`: the row's register, what the caller passed, and the schema's output. */
export type Insert = { name: string; key: string | undefined; given: unknown; fields: object }

export class InsertChecks {
  /** The rows that got a blank key in this turn, by name. */
  #blanks: Map<string, object> | undefined
  /** The stamp of the first keyed row that this list stored. Older rows are from an earlier run. */
  #firstStamp = Infinity
  #hasWarnedOfKey = false
  #hasWarnedOfField = false

  constructor(private readonly port: Port, private readonly prefix: string) {}

  /**
   * Call it for a keyed row that exists or was deleted, and so is not stored.
   *
   * @throws GossipError `ERR_OPTION` if another row got the same blank key in this turn.
   */
  skipped(insert: Insert): void {
    const { port } = this
    const { name, key } = insert
    this.#checkBlank(insert)
    const text = port.textOf(name)
    if (this.#hasWarnedOfKey || text === null) return
    const isOfThisRun = port.stampOf(name) >= this.#firstStamp && port.writersOf(name).includes(port.host)
    if (!(isOfThisRun || isBlank(key)) || !differs(insert, JSON.parse(text))) return
    this.#hasWarnedOfKey = true
    warn(
      `a row of ${shown(this.prefix)} was not inserted, because a different row has its key ${shown(key)}. ` +
        'Give each row a key of its own, or call update. Further such rows are not reported.'
    )
  }

  /** Call it for a row that was just stored. */
  stored(insert: Insert): void {
    const { name, key, fields } = insert
    if (key !== undefined) this.#firstStamp = Math.min(this.#firstStamp, this.port.stampOf(name))
    if (isBlank(key)) this.#noteBlank(insert)
    const problem = this.#hasWarnedOfField ? undefined : longFieldProblem(this.port, name, Object.keys(fields))
    if (problem === undefined) return
    this.#hasWarnedOfField = true
    warn(`a row of ${shown(this.prefix)} was inserted, but ${problem}.`)
  }

  #checkBlank(insert: Insert): void {
    if (!isBlank(insert.key)) return
    const earlier = this.#blanks?.get(insert.name)
    if (earlier === undefined) return this.#noteBlank(insert)
    if (!differs(insert, earlier)) return
    throw misuse('two different rows have a blank key, so this one would be lost: give it a key of its own, or none')
  }

  #noteBlank({ name, fields }: Insert): void {
    if (this.#blanks === undefined) {
      this.#blanks = new Map()
      this.port.time.soon(() => {
        this.#blanks = undefined
      })
    }
    this.#blanks.set(name, fields)
  }
}

/** Says which field of a row cannot be edited, if any. An edit's register has the field in its name. */
export function longFieldProblem({ limits: { nameBytesMax } }: Port, row: string, fields: readonly string[]): string | undefined {
  const field = fields.find((one) => exceeds(fieldName(row, one), nameBytesMax))
  if (field === undefined) return undefined
  const reason = `with the prefix and the ID, its name is over nameBytesMax ${nameBytesMax}`
  return `the field ${shown(field)} cannot be edited: ${reason}. Shorten it, or nest it in another field`
}

function isBlank(key: string | undefined): boolean {
  return key?.trim() === ''
}

/** Compares only the fields that the caller gave, because a default may differ at each call. */
function differs({ given, fields }: Insert, other: unknown): boolean {
  return Object.keys(given ?? {}).some((field) => !isEqual(ownField(fields, field), ownField(other, field)))
}
