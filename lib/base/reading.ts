/**
 * Lets handles and their results compare as their number, as in `counter.increment() > limit`.
 *
 * A result must stay deeply equal to a plain `{ coherent, value }`. That rules out a class, although
 * it would be faster, and also `valueOf`, which some libraries for deep equality call.
 */

const conversion = {
  value(this: { value: unknown }, hint: string): unknown {
    return primitiveOf(this, hint)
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

/** Implements `Symbol.toPrimitive`. As a text, or without a number, `holder` is like any object. */
export function primitiveOf(holder: { value: unknown; toString(): string }, hint: string): unknown {
  const value = hint === 'string' ? null : holder.value
  const number = isNumeric(value) ? value.valueOf() : null
  return typeof number === 'object' ? holder.toString() : number
}

/** A number type of the user, such as a decimal class, counts if it defines `valueOf`. */
function isNumeric(value: unknown): value is { valueOf(): unknown } {
  if (typeof value !== 'object') return typeof value === 'number' || typeof value === 'bigint'
  return typeof value?.valueOf === 'function' && value.valueOf !== Object.prototype.valueOf
}
