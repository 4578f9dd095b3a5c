/**
 * Turns the keys that rows have in one field into numbers, so that an index need not keep their text.
 *
 * Keys count as equal if their hashes are, and a count never reads its rows. Strangers choose the
 * keys, so a string's hash must stay 53 bits wide, and must depend on the host's secret.
 */
import { hashOf } from '../../lib/base/siphash.js'
import type { IndexedRow } from './index-build.js'
import type { List } from './list.js'
import type { HashSecret } from './port.js'
import { isFieldKey, type FieldKey } from './row-selection.js'

export class FieldHasher {
  readonly #secret: HashSecret
  readonly #isSigned: boolean

  constructor(private readonly list: List, private readonly field: string) {
    this.#secret = list.port.hashSecret
    this.#isSigned = list.port.identity !== null
  }

  hashOf(fieldKey: FieldKey): number {
    return hashOfKey(fieldKey, this.#secret)
  }

  /** The hashes of a row's keys, each only once. An absent or invalid row has none. */
  hashesOf(row: IndexedRow | undefined): number[] {
    if (row?.fields === undefined) return []
    const { field } = this
    const value = field === '$by' && this.#isSigned ? this.list.authorAt(row.key) : shownField(row.fields, field)
    const count = Array.isArray(value) ? value.length : 1
    const hashes: number[] = []
    // One plain loop serves all values. With `filter` and `map`, V8 compiles the whole build twice.
    for (let i = 0; i < Math.max(count, 1); i += 1) {
      const one: unknown = count === 0 ? null : Array.isArray(value) ? value[i] : value
      if (isFieldKey(one)) hashes.push(this.hashOf(one))
    }
    return hashes.length > 1 ? [...new Set(hashes)] : hashes
  }
}

/** A finite number is its own hash. Booleans and other numbers get negative hashes, unlike their names as strings. */
export function hashOfKey(fieldKey: FieldKey, secret: HashSecret): number {
  if (fieldKey === null) return Infinity
  if (typeof fieldKey === 'number' && Number.isFinite(fieldKey)) return fieldKey
  const text = String(fieldKey)
  const hash = (hashOf(text, secret[0]) >>> 0) * 2 ** 21 + (hashOf(text, secret[1]) >>> 11)
  return typeof fieldKey === 'string' ? hash : -1 - hash
}

/**
 * The value that a row shows for a field: null if it lacks the field, and undefined if its own getter throws.
 * It runs no getter of the row's class.
 */
function shownField(fields: object, field: string): unknown {
  try {
    return Object.prototype.propertyIsEnumerable.call(fields, field) ? (fields as Record<string, unknown>)[field] ?? null : null
  } catch {
    return undefined
  }
}
