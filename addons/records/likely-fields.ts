/**
 * Guesses which fields of a long list an app will pass to `where`.
 *
 * Reading a row costs ten times as much as hashing one more field, so the first build indexes these fields
 * too. A wrong guess costs a little time and memory, and changes no result.
 */
import { shortRowsMax } from './index-build.js'
import type { List } from './list.js'
import { isFieldKey } from './row-selection.js'
import { isPlainObject } from './schema.js'

/** The first build indexes at most so many fields that have no view. */
export const likelyFieldsMax = 4

/** A longer array is more likely a drawing or a vector than a list of tags, and each element would cost an entry. */
export const likelyKeysMax = 16

/** The same for the mean of all rows. It keeps all guesses together smaller than the rows themselves. */
export const likelyMeanKeysMax = 2

/** The ID of a signed row has 83 characters. */
const likelyCharsMax = 100

/** The distance between sampled rows. It is a prime, so that rows which alternate in their fields are all seen. */
const sampleStride = 61

/** The fields that hold only a few short keys in a sample of the newest rows. A short list has none. */
export function likelyFieldsOf(list: List): string[] {
  if (list.keys.size <= shortRowsMax) return []
  const [sample, keyCounts] = [sampleOf(list), new Map<string, number>()]
  for (const row of sample) {
    for (const [field, value] of Object.entries(row)) keyCounts.set(field, (keyCounts.get(field) ?? 0) + keyCountOf(value))
  }
  return [...keyCounts].filter(([, count]) => count <= likelyMeanKeysMax * sample.length).map(([field]) => field)
}

function sampleOf(list: List): object[] {
  const rows: unknown[] = []
  let count = 0
  for (const key of list.keys.fromLast()) {
    if (count === shortRowsMax) break
    if (count % sampleStride === 0) rows.push(list.peekAt(key).merged)
    count += 1
  }
  return rows.filter(isPlainObject)
}

/** Infinity for a value that rules its field out. */
function keyCountOf(value: unknown): number {
  const keys: unknown[] = Array.isArray(value) ? value : [value]
  const areShort = keys.every((key) => isFieldKey(key) && String(key).length <= likelyCharsMax)
  return areShort && keys.length <= likelyKeysMax ? keys.length : Infinity
}
