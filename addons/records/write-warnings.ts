/**
 * Refuses an insert that would lose its row. Warns of writes that may lose hidden keys, or that store
 * a field which no update can write.
 */
import { BoundedMap } from '../../lib/base/bounded-map.js'
import { misuse, shown } from '../../lib/base/errors.js'
import { exceeds } from '../../lib/base/json.js'
import { parseJson } from '../../lib/base/parse-json.js'
import { warn } from '../../lib/base/warn.js'
import type { Doubt } from './update-planner.js'
import { fieldName } from './format.js'
import type { Port } from './port.js'
import { isEqual, ownField } from './schema.js'

/** A call of `insert`: the list, the row's register, what the caller passed, and the schema's output. */
export type Insert = { prefix: string; name: string; key: string | undefined; given: unknown; fields: object }

/** A list repeats a warning after this time, so that each import of a server that runs for long gets one. */
const quietMs = 60_000

/** A host remembers so many of its warnings. */
const warnedMax = 1_000

/** A host has one. A list's own would forget whenever the garbage collector takes the list. */
export class WriteWarnings {
  /** The stamp of the first keyed row that this host stored. Older rows are from an earlier run. */
  #firstStamp = Infinity
  readonly #warned = new BoundedMap<string, number>(warnedMax)

  constructor(private readonly port: Port) {}

  /**
   * Call it for a keyed row that exists or was deleted, and so is not stored. It throws if that
   * loses a row. A different row from an earlier run or from another host just stays, unless its
   * key is blank, because a new release may have reworded a default row.
   */
  skipped(insert: Insert): void {
    const { port } = this
    const { prefix, name, key } = insert
    const text = port.textOf(name)
    const isOfThisRun = port.stampOf(name) >= this.#firstStamp && port.writersOf(name).includes(port.host)
    const isBlank = key?.trim() === ''
    const isDropped = text === null ? isBlank : (isOfThisRun || isBlank) && differs(insert, parseJson(text))
    if (!isDropped) return
    const problem = `a ${text === null ? 'deleted' : 'different'} row of ${shown(prefix)} has the key ${shown(key)}`
    throw misuse(`${problem}: give each row a key of its own, or call update`)
  }

  /** Call it for a row that was just stored. */
  stored({ prefix, name, key, fields }: Insert): void {
    if (key !== undefined) this.#firstStamp = Math.min(this.#firstStamp, this.port.stampOf(name))
    const problem = longFieldProblem(this.port, name, Object.keys(fields))
    if (problem !== undefined) this.#warn('field', prefix, `was inserted, but ${problem}`)
  }

  /** Call it for an update that may not have done what the caller meant with the data that the schema hides. */
  doubted(prefix: string, fields: readonly string[], doubt: Doubt): void {
    const hides = `that its schema hides in ${shown(fields.join())}`
    const problem = doubt === 'leftovers'
      ? `the emptied array still stores elements ${hides}`
      : `keys ${hides} may be lost, or may now belong to another object. ` +
        'To keep such keys, give nested objects a UUID as id, or let the schema pass unknown keys'
    this.#warn(doubt, prefix, `was updated, but ${problem}. To remove them, pass { replace: true } to update`)
  }

  #warn(topic: 'field' | Doubt, prefix: string, problem: string): void {
    const now = this.port.time.now()
    if (now < (this.#warned.get(topic + prefix) ?? -Infinity) + quietMs) return
    this.#warned.set(topic + prefix, now)
    warn(`a row of ${shown(prefix)} ${problem}. Further such rows are not reported for a minute.`)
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
