/**
 * Lets handles and their results compare as their number, as in `counter.increment() > limit`.
 *
 * A result must stay deeply equal to a plain `{ coherent, value }`. That rules out a class, although
 * it would be faster, and also `valueOf`, which some libraries for deep equality call.
 */

const conversion = {
  value(this: { value: unknown }): unknown {
    return primitiveOf(this)
  }
}

/** Returns `{ coherent, value }`, which compares as `value` if that is a number. */
export function readingOf<Value>(coherent: boolean, value: Value): { coherent: boolean; value: Value } {
  // V8 leaves room for a third property in an empty literal, which makes this a third faster.
  const reading = {} as { coherent: boolean; value: Value }
  reading.coherent = coherent
  reading.value = value
  return isNumeric(value) ? Object.defineProperty(reading, Symbol.toPrimitive, conversion) : reading
}

/** Implements `Symbol.toPrimitive`: the number, or else JSON. Node's `%s` prints this too. */
export function primitiveOf(holder: { value: unknown }): unknown {
  const { value } = holder
  const number = isNumeric(value) ? value.valueOf() : null
  if (typeof number !== 'object') return number
  // A number type of the user may hold a bigint, for which `JSON.stringify` would throw.
  return JSON.stringify(holder, (_, one: unknown) => (typeof one === 'bigint' ? `${one}` : one))
}

/** A number type of the user, such as a decimal class, counts if it defines `valueOf`. */
function isNumeric(value: unknown): value is { valueOf(): unknown } {
  if (typeof value !== 'object') return typeof value === 'number' || typeof value === 'bigint'
  return typeof value?.valueOf === 'function' && value.valueOf !== Object.prototype.valueOf
}
