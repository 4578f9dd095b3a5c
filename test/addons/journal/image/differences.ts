/**
 * Compares every field that can be reached from two objects. It knows no field, so it also compares
 * those that are added later.
 */

/** `fields` are all places that were compared. `found` has an example for each place that differs. */
export type Comparison = { fields: Set<string>; found: Map<string, string> }

/** `skipped` has classes, as in `NameTexts`, and fields, as in `Log.hashKey`. Functions count as equal. */
export function differences(left: unknown, right: unknown, skipped: ReadonlySet<string>): Comparison {
  const comparison: Comparison = { fields: new Set(), found: new Map() }
  const seen = new Map<object, object>()
  const queue: [unknown, unknown, string][] = [[left, right, 'root']]
  for (const [a, b, place] of queue) {
    if (Object.is(a, b) || (typeof a === 'function' && typeof b === 'function')) continue
    if (!isObject(a) || !isObject(b) || typeOf(a) !== typeOf(b)) {
      if (!comparison.found.has(place)) comparison.found.set(place, `${shown(a)} / ${shown(b)}`)
      continue
    }
    if (seen.get(a) === b || skipped.has(typeOf(a))) continue
    seen.set(a, b)
    const [ours, theirs] = [fieldsOf(a), fieldsOf(b)]
    for (const key of new Set([...ours.keys(), ...theirs.keys()])) {
      const inner = Symbol.iterator in a && 'forEach' in a ? place : `${typeOf(a) === 'Object' ? place : typeOf(a)}.${key}`
      comparison.fields.add(inner)
      if (!skipped.has(inner)) queue.push([ours.get(key), theirs.get(key), inner])
    }
  }
  return comparison
}

/** The entries of a Map or a Set count by their position, so their order must be equal too. */
function fieldsOf(object: object): Map<string, unknown> {
  return new Map(Object.entries(object instanceof Map || object instanceof Set ? [...object] : object))
}

/** A bundler adds a prefix or a number to some classes' names. */
function typeOf(object: object): string {
  return (object as { constructor?: { name: string } }).constructor?.name.replace(/^_|\d+$/g, '') ?? 'Object'
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}

function shown(value: unknown): string {
  return isObject(value) ? typeOf(value) : String(value).slice(0, 60)
}
