/**
 * Defines how rows are stored in registers. Stored data depends on all of it, so it must not change.
 *
 *     PREFIX ID                  the row as inserted, with copies of the edits that have replaced its values
 *     PREFIX ID . FIELD          [value] of an edited field, or [] if the field was removed
 *     PREFIX ID .                the position of a moved row
 *     $edit/ PREFIX ID . FIELD   in a signed store, other people's edits of a field (editors/editors.ts)
 *
 * An ID has 30 hexadecimal digits: a stamp, and then 16 digits of chance or of a key's hash. The last
 * digit is not zero. In a signed store, the prefix begins with the author's identity.
 */
import { encoder } from '../../lib/base/json.js'
import { sha256 } from '../../lib/base/sha256.js'
import { hexOf, stampsPerMs, type Stamp } from './port.js'

export const stampDigits = 14
export const idDigits = 30
const tailDigits = idDigits - stampDigits

/** The field of an inserted row that holds its position. */
export const placedField = '$at'

/** The field of a rewritten row that holds the highest stamp of the edits that were copied into it. */
export const copiedField = '$edited'

/** Stands for a field in the name of a moved row's position. */
export const movedField = ''

/** Begins the name of a register that a row's editors write. It has no owner, so everybody may write it. */
export const editorsPrefix = '$edit/'

const idInName = /\/[\da-f]{29}[1-9a-f](?:\.|$)/
const parentInPrefix = /\/[\da-f]{29}[1-9a-f](?=[/@])/g

/** `row` is the name of the inserted row. `field` is null for that name itself. */
export type ParsedName = { row: string; field: string | null }

/** Returns null for a name that is no part of a row. */
export function parseName(name: string): ParsedName | null {
  const slash = name.search(idInName)
  if (slash < 0) return null
  const end = slash + 1 + idDigits
  return { row: name.slice(0, end), field: end === name.length ? null : name.slice(end + 1) }
}

/** The digits of the rows under which a list's prefix is nested. */
export function parentsOf(prefix: string): string[] {
  return prefix.match(parentInPrefix)?.map((part) => part.slice(1)) ?? []
}

export function fieldName(row: string, field: string): string {
  return `${row}.${field}`
}

/** Whether an app may not use a field. Readers skip such fields, so later versions can add some. */
export function isReserved(field: string): boolean {
  return field === 'id' || field === movedField || field.startsWith('$')
}

export function isPosition(value: unknown): value is string {
  return typeof value === 'string' && /^[\da-f]+$/.test(value)
}

export function randomId(stamp: Stamp, random: (() => number) | undefined): string {
  return idOf(stamp, hexOf(tailDigits, random))
}

export function keyedId(key: string, time: number): string {
  return idOf(time * stampsPerMs, sha256(encoder.encode(key)).slice(0, tailDigits))
}

export function stampOf(id: string): Stamp {
  return parseInt(id.slice(0, stampDigits), 16)
}

export function hex(number: number | bigint, digits: number): string {
  return number.toString(16).padStart(digits, '0')
}

function idOf(stamp: Stamp, tail: string): string {
  return hex(stamp, stampDigits) + hex(BigInt(`0x${tail}`) | 1n, tailDigits)
}
