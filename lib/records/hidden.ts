/**
 * Carries over what a schema hides inside a field, such as a newer app's keys, when the field is written.
 */
import { isPlainObject } from '../base/plain.js'
import { isEqual, ownField } from './schema.js'

/** One place inside a field, in each version of the row. */
export type Versions = {
  /** The new value, as the schema returns it. */
  value: unknown
  /** The new value, as the caller passed it. */
  given: unknown
  /** The old value, as the schema returns it. */
  before: unknown
  /** The old value, as the caller got it. The caller may have modified it. */
  held: unknown
  stored: unknown
}

/** Says by what an element is recognised; undefined if it is not. */
type KeyOf = (index: number) => unknown

/**
 * Returns the new value with the stored keys and elements that the schema has stripped.
 *
 * With `keepsForms`, unchanged parts stay as they are stored. So an option of a newer app survives,
 * although this schema shows a fallback for it.
 */
export function withHidden(versions: Versions, keepsForms: boolean): unknown {
  const { value, before, stored } = versions
  if (stored === undefined || isEqual(stored, before)) return value
  if (keepsForms && isEqual(value, before)) return stored
  if (Array.isArray(value) && Array.isArray(before) && Array.isArray(stored)) {
    return withHiddenElements({ ...versions, value, before, stored }, keepsForms)
  }
  if (!isPlainObject(value) || !isPlainObject(before) || !isPlainObject(stored)) return value
  if (!isEqual(idOf(value), idOf(before))) return value
  const hidden = Object.entries(stored).filter(([key]) => !Object.hasOwn(before, key))
  const shown = Object.keys(value).map((key) => [key, withHidden(inside(versions, key, key, key), keepsForms)])
  return Object.fromEntries([...hidden, ...shown])
}

type Arrays = Versions & Record<'value' | 'before' | 'stored', unknown[]>

function withHiddenElements(arrays: Arrays, keepsForms: boolean): unknown[] {
  const { value, before, stored } = arrays
  const origins = originsOf(arrays)
  // The schema may have sorted or filtered the elements.
  const sources = new Pairs(before.length, stored.length)
  sources.addBy((i) => idOf(before[i]), (i) => idOf(stored[i]))
  if (before.length === stored.length) sources.addBy((i) => i, (i) => i)
  const elements = value.map((element, to) => {
    const from = origins.get(to)
    const source = from === undefined ? undefined : sources.get(from)
    return from === undefined || source === undefined ? element : withHidden(inside(arrays, to, from, source), keepsForms)
  })
  if (!keepsForms || !before.every((element) => idOf(element) !== undefined)) return elements
  for (const i of sources.unpaired) elements.splice(i, 0, stored[i])
  return elements
}

/** Finds the old index of each new element. The surest signs come first. */
function originsOf({ value, given, before, held }: Arrays): Pairs {
  const pairs = new Pairs(value.length, before.length)
  const [texts, oldTexts] = [value.map(sortedText), before.map(sortedText)]
  const isSameLength = value.length === before.length
  pairs.addBy((i) => idOf(value[i]), (i) => idOf(before[i]))
  // The same object tells equal elements apart, unless the caller has reordered its array in place.
  if (isEqual(held, before)) pairs.addBy((i) => ownField(given, i), (i) => ownField(held, i))
  if (isSameLength) pairs.addBy((i) => `${i} ${texts[i]}`, (i) => `${i} ${oldTexts[i]}`)
  pairs.addBy((i) => texts[i], (i) => oldTexts[i])
  if (isSameLength) pairs.addBy((i) => i, (i) => i)
  return pairs
}

/** Pairs the indexes of a left array with those of a right one, each at most once. */
class Pairs {
  /** The right indexes without a partner, in rising order. */
  readonly unpaired: Set<number>
  readonly #partners: (number | undefined)[]

  constructor(leftLength: number, rightLength: number) {
    this.#partners = Array.from({ length: leftLength })
    this.unpaired = new Set(Array.from({ length: rightLength }, (_, i) => i))
  }

  get(left: number): number | undefined {
    return this.#partners[left]
  }

  /** Pairs the remaining indexes whose keys are the same, in their order. */
  addBy(leftKey: KeyOf, rightKey: KeyOf): void {
    const waiting = new Map<unknown, number[]>()
    for (const right of [...this.unpaired].reverse()) {
      const key = rightKey(right)
      const indexes = waiting.get(key) ?? []
      indexes.push(right)
      if (key !== undefined) waiting.set(key, indexes)
    }
    for (const [left, partner] of this.#partners.entries()) {
      const right = partner === undefined ? waiting.get(leftKey(left))?.pop() : undefined
      if (right === undefined) continue
      this.#partners[left] = right
      this.unpaired.delete(right)
    }
  }
}

type Key = string | number

function inside({ value, given, before, held, stored }: Versions, newKey: Key, oldKey: Key, storedKey: Key): Versions {
  return {
    value: ownField(value, newKey),
    given: ownField(given, newKey),
    before: ownField(before, oldKey),
    held: ownField(held, oldKey),
    stored: ownField(stored, storedKey)
  }
}

function idOf(value: unknown): unknown {
  return ownField(value, 'id') ?? undefined
}

/** Equal values have the same text, whatever the order of their keys. */
function sortedText(value: unknown): string {
  return JSON.stringify(value, (_, one: unknown) => {
    return isPlainObject(one) ? Object.fromEntries(Object.keys(one).sort().map((key) => [key, one[key]])) : one
  })
}
