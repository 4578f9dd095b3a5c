/**
 * Finds the keys that an update removes on purpose, by setting them to `undefined`. The schema may hide them.
 */
import { isObject } from '../../lib/base/json.js'
import { sourcesOf } from './element-pairs.js'
import { isEqual, isPlainObject, ownField } from './schema.js'

/** One object or array of a row: as the caller passed it, as the schema returns the new value, and as it is stored. */
type Part = {
  given: unknown
  value: unknown
  stored?: unknown
}

/** Whether the caller has set a key of `given` to `undefined`. */
export function isRemoved(given: unknown, key: string): boolean {
  return isObject(given) && Object.hasOwn(given, key) && given[key] === undefined
}

/** Whether the caller removes stored data under one key of an object, although the row may show no change. */
export function removesAt(part: Part, key: string): boolean {
  const { given, value, stored } = part
  if (ownField(stored, key) === undefined) return false
  if (isRemoved(given, key)) return !isEqual(ownField(stored, key), ownField(value, key))
  return removesInside({ given: ownField(given, key), value: ownField(value, key), stored: ownField(stored, key) })
}

/** Like `removesAt`, for any key or element of a value that shows no change. */
export function removesInside(part: Part): boolean {
  const { given, value, stored } = part
  if (!isObject(stored) || !hasUndefined(given, value)) return false
  if (!Array.isArray(value) || !Array.isArray(stored)) return Object.keys(stored).some((key) => removesAt(part, key))
  const sources = sourcesOf(value, stored)
  return givenElementsOf(value, given).some((element, i) => {
    return removesInside({ given: element, value: value[i], stored: stored[sources.get(i) ?? -1] })
  })
}

/** Returns what the caller passed for each element of `value`. The schema may have sorted or filtered them. */
export function givenElementsOf(value: unknown[], given: unknown): unknown[] {
  if (!Array.isArray(given) || !hasUndefined(given, value)) return value.map((_, i) => ownField(given, i))
  const sources = sourcesOf(value, given.map(flatOf))
  return value.map((_, i) => ownField(given, sources.get(i) ?? -1))
}

/** It searches only as deep as `value` goes, because a part that the schema strips may have cycles. */
function hasUndefined(given: unknown, value: unknown): boolean {
  if (!isObject(given) || !isObject(value)) return false
  const outputOf = (key: string): unknown => ownField(value, key) ?? (Array.isArray(value) ? value[0] : undefined)
  return Object.entries(given).some(([key, one]) => one === undefined || hasUndefined(one, outputOf(key)))
}

/** An element with only its strings, numbers and booleans, which are safe to serialize. */
function flatOf(element: unknown): unknown {
  const isFlat = (one: unknown): boolean => ['string', 'number', 'boolean'].includes(typeof one)
  if (!isPlainObject(element)) return isFlat(element) ? element : null
  return Object.fromEntries(Object.entries(element).filter(([, one]) => isFlat(one)))
}
