/**
 * Turns the objects that apps pass, such as a form's state, into plain data.
 */
import { isObject, isRawJson } from '../../lib/base/json.js'

/** Whether a value is an object of any realm, but no array, raw JSON or instance of a class. */
export function isPlainObject(value: unknown): value is Record<string, unknown> {
  return isObject(value) && Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null && !isRawJson(value)
}

/**
 * Copies plain objects and arrays down to `depth` levels, without fields that are undefined.
 * Everything else stays, so `textOf` still refuses a Date, a cycle or an array with holes.
 */
export function withoutUndefined(value: unknown, depth: number, copies = new Map<unknown, unknown>()): unknown {
  const isArray = Array.isArray(value) && Object.keys(value).length === value.length
  if (depth <= 0 || !(isArray || isPlainObject(value))) return value
  if (copies.has(value)) return copies.get(value)
  // A cycle finds the original here.
  copies.set(value, value)
  const inner = (item: unknown): unknown => withoutUndefined(item, depth - 1, copies)
  const copy = isArray
    ? value.map(inner)
    : Object.fromEntries(Object.entries(value).filter(([, item]) => item !== undefined).map(([key, item]) => [key, inner(item)]))
  copies.set(value, copy)
  return copy
}
