/**
 * Works out what a schema hides in a field of an invalid row, of which it shows nothing.
 */
import { isObject } from '../../lib/base/json.js'
import { parseJson } from '../../lib/base/parse-json.js'
import { keysIn, sortedText } from './element-pairs.js'
import { isPlainObject } from './schema.js'

/** Whether the repaired row would show the same with this in place of the new value. */
type ShowsSame = (other: unknown) => boolean

/** Returns a stored field without the keys that the schema hides. `value` is the field's new, valid value. */
export function knownPartOf(stored: unknown, value: unknown, showsSame: ShowsSame): unknown {
  if (!isObject(stored)) return stored
  const known = new Set([...keysIn(value), ...omittedKeys([stored], value, showsSame)])
  return parseJson(sortedText(stored, known))
}

/** The keys of the old values that the new value lacks, although the schema knows them. It asks the schema about each. */
function omittedKeys(olds: unknown[], value: unknown, showsSame: ShowsSame): string[] {
  if (Array.isArray(value)) {
    const elements = olds.filter((old) => Array.isArray(old)).flat()
    return omittedKeys(elements, value[0], (first) => showsSame([first, ...(value as unknown[]).slice(1)]))
  }
  if (!isPlainObject(value)) return []
  const objects = olds.filter(isPlainObject)
  return [...new Set(objects.flatMap((old) => Object.keys(old)))].flatMap((key) => {
    const parts = objects.filter((old) => Object.hasOwn(old, key)).map((old) => old[key])
    const showsSameWith = (part: unknown): boolean => showsSame({ ...value, [key]: part })
    if (Object.hasOwn(value, key)) return omittedKeys(parts, value[key], showsSameWith)
    return showsSameWith(parts[0]) ? [] : [key, ...keysIn(parts)]
  })
}
