/**
 * Reports inserts that lose a row, or store a field that no update can write.
 *
 * Working programs make such inserts too, so they get a warning, once for each list.
 */
import { BoundedMap } from '../base/bounded-map.js'
import { shown } from '../base/errors.js'
import { exceeds } from '../base/json.js'
import { warn } from '../base/warn.js'
import { fieldName } from './format.js'
import type { Port } from './port.js'
import { isEqual, ownField } from './schema.js'

/** A call of `insert`: the list, the row's register, what the caller passed, and the schema's output. */
export type Insert = { prefix: string; name: string; key: string | undefined; given: unknown; fields: object }

/** A host remembers so many of its warnings, and does not repeat those. */
const warnedMax = 1_000

/** A host has one. A list's own would forget whenever the garbage collector takes the list. */
export class InsertChecks {
  /** The stamp of the first keyed row that this host stored. Older rows are from an earlier run. */
  #firstStamp = Infinity
  readonly #warned = new BoundedMap<string, true>(warnedMax)

  constructor(private readonly port: Port) {}

  /** Call it for a keyed row that exists or was deleted, and so is not stored. */
  skipped(insert: Insert): void {
    const { port } = this
    const { prefix, name, key } = insert
    const text = port.textOf(name)
    if (text === null) return
    const isOfThisRun = port.stampOf(name) >= this.#firstStamp && port.writersOf(name).includes(port.host)
    const isBlank = key?.trim() === ''
    if (!(isOfThisRun || isBlank) || !differs(insert, JSON.parse(text))) return
    const remedy = 'Give each row a key of its own, or call update. Further such rows are not reported'
    this.#warnOnce('key', prefix, `was not inserted, because a different row has its key ${shown(key)}. ${remedy}`)
  }

  /** Call it for a row that was just stored. */
  stored({ prefix, name, key, fields }: Insert): void {
    if (key !== undefined) this.#firstStamp = Math.min(this.#firstStamp, this.port.stampOf(name))
    const problem = longFieldProblem(this.port, name, Object.keys(fields))
    if (problem !== undefined) this.#warnOnce('field', prefix, `was inserted, but ${problem}`)
  }

  #warnOnce(topic: 'key' | 'field', prefix: string, problem: string): void {
    if (this.#warned.has(topic + prefix)) return
    this.#warned.set(topic + prefix, true)
    warn(`a row of ${shown(prefix)} ${problem}.`)
  }
}

/** Says which field of a row cannot be edited, if any. An edit's register has the field in its name. */
export function longFieldProblem({ limits: { nameBytesMax } }: Port, row: string, fields: readonly string[]): string | undefined {
  const field = fields.find((one) => exceeds(fieldName(row, one), nameBytesMax))
  if (field === undefined) return undefined
  const reason = `with the prefix and the ID, its name is over nameBytesMax ${nameBytesMax}`
  return `the field ${shown(field)} cannot be edited: ${reason}. Shorten it, or nest it in another field`
}

/** Compares only the fields that the caller gave, because a default may differ at each call. */
function differs({ given, fields }: Insert, other: unknown): boolean {
  return Object.keys(given ?? {}).some((field) => !isEqual(ownField(fields, field), ownField(other, field)))
}
