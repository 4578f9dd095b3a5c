/**
 * Chooses the writes of an update.
 *
 * 1. The caller changes the row as it is shown, which is the schema's output. The stored row may differ.
 * 2. A given field is written if the row would not show its value otherwise, or if the caller removes hidden data from it.
 * 3. No other field is written, because that could replace a concurrent edit.
 * 4. If the row would then show something else than the caller meant, the update is refused.
 */
import { misuse, shown } from '../../lib/base/errors.js'
import { textOf, type Json } from '../../lib/base/json.js'
import { withoutUndefined } from '../common/plain-data.js'
import { HiddenFields, type Versions } from './hidden-fields.js'
import { isRemoved, removesAt } from './removed-keys.js'
import { knownPartOf } from './invalid-row-repairs.js'
import { isEqual, ownField, storableRow, validate, type StandardSchema } from './schema.js'

type Fields = Record<string, unknown>

/** New values by field; undefined removes a field. */
type Changes = ReadonlyMap<string, unknown>

export type Update = {
  schema: StandardSchema | undefined
  bodyBytesMax: number
  depthMax: number
  /** The row as inserted, with its edits. Without a schema, the given fields are enough. */
  stored: Fields
  /** The object that the list gives to the caller; undefined for an invalid row. */
  held: unknown
  given: Changes
  /** Whether the given fields lose all that the schema hides in them. */
  isReplacing: boolean
}

/** What may have gone wrong with hidden data: it was lost or passed on, or it stays in an array that the caller has emptied. */
export type Doubt = 'unsure' | 'leftovers'

export type Plan = {
  /** The fields to write, each as its register holds it. */
  edits: [field: string, edit: Json[]][]
  doubt: Doubt | null
}

/** A default from a function may equal its last value by chance, but hardly so often in a row. */
const confirmations = 8

const guessed = 'the schema hides keys in the elements of an array, and this update could give them to other elements: ' +
  'change one element at a time, give each a UUID as id, or drop those keys with { replace: true }'

/**
 * Returns what an update writes.
 *
 * @throws GossipError `ERR_OPTION` if the schema rejects the changed row, or would show it wrongly,
 * or if hidden keys could pass to another element of an array.
 */
export function editsOf(update: Update): Plan {
  return new UpdatePlanner(update).edits()
}

class UpdatePlanner {
  readonly #update: Update
  /** The row as it is shown; as it is stored if the schema rejects it. */
  readonly #before: Fields
  /** The stored fields that the schema shows under their own names. */
  readonly #known: string[]
  /** The row that the caller means. The schema has trimmed and coerced it, and added its defaults. */
  readonly #wanted: Fields
  /** The whole row, as removed-keys.ts takes it. */
  readonly #row: Versions

  constructor(update: Update) {
    const { stored, given } = update
    this.#update = update
    const result = validate(update.schema, stored)
    this.#before = result.issues ? stored : withoutUndefined(result.value, update.depthMax) as Fields
    this.#known = Object.keys(stored).filter((field) => Object.hasOwn(this.#before, field))
    // The schema gets copies, because it may modify its input, and the parts of a row are frozen.
    const copies = [...given].map(([field, value]) => [field, withoutUndefined(value, update.depthMax)] as const)
    const meant = edited(this.#before, copies)
    // Another branch of a union may need hidden fields, or have other defaults.
    const isComplete = this.#read(meant) !== undefined
    this.#wanted = this.#checked(isComplete ? meant : edited({ ...stored, ...this.#knownIn(this.#before) }, copies))
    this.#row = { given: Object.fromEntries(given), value: this.#wanted, stored }
  }

  edits(): Plan {
    const writes = this.#plan()
    const doubt = this.#update.isReplacing ? null : this.#restoreHidden(writes)
    return { edits: [...writes].map(([field, value]) => [field, value === undefined ? [] : [value as Json]]), doubt }
  }

  #plan(): Map<string, unknown> {
    const writes = new Map<string, unknown>()
    const cleaned = [...this.#update.given.keys()].filter((field) => this.#losesHidden(field))
    // A given field that falls back to a removed one is written in the next pass.
    const rewritten = cleaned.length > 0 ? [...this.#update.given.keys()] : []
    // A write can change how another given field shows, so this repeats until all show right.
    for (let due = [...this.#wrongIn(this.#before), ...cleaned]; due.length > 0;) {
      if (due.every((field) => writes.has(field))) throw refusal(due[0])
      for (const field of due) writes.set(field, ownField(this.#wanted, field))
      const row = edited(this.#update.stored, writes)
      const after = this.#read(row)
      due = this.#wrongIn(after ?? row)
      if (after !== undefined) this.#checkOthers(after, rewritten)
      // This throws with the schema's issues.
      else if (due.length === 0) this.#checked(row)
    }
    return writes
  }

  /** Whether the caller removes stored data from a given field, which may show no change. */
  #losesHidden(field: string): boolean {
    const { stored, given, isReplacing } = this.#update
    if (!isReplacing) return removesAt(this.#row, field)
    const isStripped = given.get(field) !== undefined && !Object.hasOwn(this.#wanted, field)
    return !isStripped && Object.hasOwn(stored, field) && !isEqual(stored[field], ownField(this.#wanted, field))
  }

  /** The given fields that a row does not show as the caller means them. */
  #wrongIn(row: Fields): string[] {
    return [...this.#update.given.keys()].filter((field) => !isEqual(ownField(row, field), ownField(this.#wanted, field)))
  }

  /** Throws if the writes end a conversion that another field needs. */
  #checkOthers(after: Fields, rewritten: readonly string[]): void {
    for (const [field, value] of Object.entries(this.#before)) {
      if (rewritten.includes(field)) continue
      const isLost = isEqual(ownField(this.#wanted, field), value) && !isEqual(ownField(after, field), value)
      if (isLost && this.#isConverted(field)) throw refusal(field)
    }
  }

  /** Whether a shown value comes from hidden fields. A default or a computed field does not. */
  #isConverted(field: string): boolean {
    const { stored } = this.#update
    const showsIt = (row: Fields): boolean => isEqual(ownField(this.#read(row), field), this.#before[field])
    const others = edited(this.#before, [[field, undefined]])
    for (let i = 0; i < confirmations; i += 1) {
      if (!showsIt(stored) || showsIt(this.#knownIn(stored)) || showsIt(others)) return false
    }
    return true
  }

  /** Adds the hidden parts to the writes, unless that changes the shown row. */
  #restoreHidden(writes: Map<string, unknown>): Doubt | null {
    const { stored, held, given } = this.#update
    const fields = [...writes].map(([field, value]) => ({
      field,
      value,
      given: given.get(field),
      before: held === undefined ? this.#knownPartOf(field, writes) : ownField(this.#before, field),
      held: ownField(held, field),
      stored: ownField(stored, field)
    }))
    if (fields.every((one) => isEqual(one.stored, one.before))) return null
    const hidden = new HiddenFields(fields)
    const kept = fields.filter(({ field }) => !isRemoved(this.#row.given, field))
    const isWhole = kept.map((versions) => this.#restoreField(writes, hidden, versions)).every(Boolean)
    if (hidden.hasGuessed) throw misuse(guessed)
    if (!isWhole || hidden.isUnsure) return 'unsure'
    const isEmptiedInVain = hidden.hasLeftovers && kept.some(({ field, value }) => !isEqual(writes.get(field), value))
    return isEmptiedInVain ? 'leftovers' : null
  }

  /** What the schema would show of a field of an invalid row. */
  #knownPartOf(field: string, writes: Changes): unknown {
    const { stored } = this.#update
    const showsSame = (other: unknown): boolean => this.#showsRight(edited(stored, [...writes, [field, other]]))
    return knownPartOf(ownField(stored, field), writes.get(field), showsSame)
  }

  /** Adds as many hidden parts to one write as leave the shown row right. Returns false if it gives up some. */
  #restoreField(writes: Map<string, unknown>, hidden: HiddenFields, versions: Versions & { field: string }): boolean {
    const { stored, bodyBytesMax, depthMax } = this.#update
    const { field, value } = versions
    const tryWriting = (one: unknown): boolean => {
      if (!isEqual(one, value) && !this.#showsRight(edited(stored, [...writes, [field, one]]))) return false
      if (isEqual(one, versions.stored)) writes.delete(field)
      else writes.set(field, one)
      return true
    }
    const whole = hidden.restore(versions, 'both')
    // Elements that a schema filters out for good would pile up, until no update could be written.
    if (textOf([whole ?? null], bodyBytesMax, depthMax) === undefined) {
      tryWriting(hidden.restore(versions, 'keys'))
      return false
    }
    if (tryWriting(whole) || tryWriting(hidden.restore(versions, 'keys'))) return true
    tryWriting(hidden.restore(versions, 'forms'))
    return false
  }

  #showsRight(row: Fields): boolean {
    const after = this.#read(row)
    return after !== undefined && this.#wrongIn(after).length === 0
  }

  #knownIn(row: Fields): Fields {
    return Object.fromEntries(this.#known.map((field) => [field, row[field]]))
  }

  /** Returns the schema's output; undefined if the schema rejects the row. */
  #read(row: Fields): Fields | undefined {
    const result = validate(this.#update.schema, row)
    return result.issues ? undefined : withoutUndefined(result.value, this.#update.depthMax) as Fields
  }

  #checked(row: Fields): Fields {
    return storableRow(this.#update.schema, row, this.#update.depthMax)
  }
}

/** Returns a copy of a row with new values; undefined removes a field. */
export function edited(row: Fields, changes: Iterable<readonly [string, unknown]>): Fields {
  const fields = new Map([...Object.entries(row), ...changes])
  return Object.fromEntries([...fields].filter(([, value]) => value !== undefined))
}

function refusal(field: string | undefined): Error {
  return misuse(
    `the schema converts this stored row, and would show a wrong ${shown(field)} after the update: ` +
      'in the schema, give each new field its own fallback to the old fields. ' +
      'To remove a renamed field, set both its names to undefined. To remove only the old name, also pass the new one with its value'
  )
}
