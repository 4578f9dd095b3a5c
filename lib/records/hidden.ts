/**
 * Carries over what a schema hides inside fields, such as a newer app's keys, when an update writes them.
 */
import { isObject } from '../base/json.js'
import { idOf, originsOf, sortedText, sourcesOf, stringFieldsOf } from './pairs.js'
import { isEqual, isPlainObject, ownField } from './schema.js'

/** One place inside a field, before the update. */
type Old = {
  /** As the schema returns it. */
  before?: unknown
  /** As the caller got it. The caller may have modified it. */
  held?: unknown
  stored?: unknown
}

/** `value` is the new value as the schema returns it, and `given` as the caller passed it. */
export type Versions = Old & { value: unknown; given: unknown }

/** A shorter ID, or a number, may be unique only within its own array. */
const uniqueIdLengthMin = 16

/** What the schema hides in the fields of one update. */
export class Hidden {
  /** The old elements that the update has exactly once, in any array, by their signs. */
  readonly #kept = new Map<unknown, Old>()
  /** The IDs of unrecognised elements with hidden parts that have gone, and of those that have come; undefined for none. */
  readonly #left = new Set<unknown>()
  readonly #come = new Set<unknown>()
  #hasDropped = false

  constructor(fields: readonly Versions[]) {
    const olds = soleBySign(fields.flatMap(elementsIn))
    const news = soleBySign(fields.flatMap(({ value }) => elementsIn({ before: value })))
    for (const [sign, old] of olds) if (news.has(sign)) this.#kept.set(sign, old)
  }

  /** Whether `restore` may have lost a hidden part that the caller did not remove. */
  get isLossy(): boolean {
    const mayHaveCome = (id: unknown): boolean => id === undefined ? this.#come.size > 0 : this.#come.has(id)
    return this.#hasDropped || [...this.#left].some(mayHaveCome)
  }

  /**
   * Returns the new value with the stored keys and elements that the schema has stripped.
   *
   * With `keepsForms`, unchanged parts stay as they are stored. So an option of a newer app survives,
   * although this schema shows a fallback for it.
   */
  restore(versions: Versions, keepsForms: boolean): unknown {
    const { value, given, before, stored } = versions
    if (keepsForms && stored !== undefined && isEqual(value, before)) return stored
    if (Array.isArray(value)) return this.#restoreElements(versions, value, keepsForms)
    if (!isPlainObject(value)) return value
    const isSame = isPlainObject(before) && isPlainObject(stored) && !haveOtherIds(value, before)
    const hidden = isSame ? Object.entries(stored).filter(([key]) => !Object.hasOwn(before, key)) : []
    const shown = Object.entries(value).map(([key, one]) => {
      const old = isSame ? inside(versions, key, key) : {}
      return [key, this.restore({ ...old, value: one, given: ownField(given, key) }, keepsForms)]
    })
    return Object.fromEntries([...hidden, ...shown])
  }

  #restoreElements(versions: Versions, value: unknown[], keepsForms: boolean): unknown[] {
    const { given, held } = versions
    const [before, stored] = [arrayOf(versions.before), arrayOf(versions.stored)]
    const sources = sourcesOf(before, stored)
    const origins = originsOf(value, before, given, held)
    const olds = before.map((one, i) => this.#keptOf(one) === undefined ? inside(versions, i, sources.get(i)) : undefined)
    const gone = new Set(olds)
    const elements = value.map((element, i) => {
      const kept = this.#keptOf(element)
      const paired = olds[origins.get(i) ?? -1]
      const old = kept ?? (haveOtherIds(element, paired?.before) ? undefined : paired)
      if (!origins.guessed.has(i)) gone.delete(old)
      const isRecognised = kept !== undefined || (old !== undefined && !origins.placed.has(i))
      if (isObject(element) && !isRecognised) this.#come.add(idOf(element))
      return this.restore({ ...old, value: element, given: ownField(given, i) }, keepsForms)
    })
    for (const old of gone) if (hasHiddenParts(old)) this.#left.add(idOf(old?.before))
    // A stored element without a shown one is hidden, unless it may be the source of a shown one.
    const unshown = keepsForms && before.every((_, i) => sources.get(i) !== undefined) ? [...sources.unpaired] : []
    for (const i of unshown) elements.splice(i, 0, stored[i])
    if (unshown.length < sources.unpaired.size || sources.guessed.size > 0) this.#hasDropped = true
    return elements
  }

  #keptOf(element: unknown): Old | undefined {
    return isObject(element) ? this.#kept.get(signOf(element)) : undefined
  }
}

/** The elements of all arrays in a value that are objects, at any depth. */
function elementsIn(old: Old): Old[] {
  const { before, stored } = old
  if (isPlainObject(before)) return Object.keys(before).flatMap((key) => elementsIn(inside(old, key, key)))
  if (!Array.isArray(before)) return []
  const sources = sourcesOf(before, arrayOf(stored))
  const elements = before.map((_, i) => inside(old, i, sources.get(i))).filter((one) => isObject(one.before))
  return [...elements, ...elements.flatMap(elementsIn)]
}

/** Leaves out the elements that share a sign. */
function soleBySign(elements: readonly Old[]): Map<unknown, Old> {
  const sole = new Map<unknown, Old>()
  const seen = new Set<unknown>()
  for (const element of elements) {
    const sign = signOf(element.before)
    if (seen.has(sign)) sole.delete(sign)
    else sole.set(sign, element)
    seen.add(sign)
  }
  return sole
}

/** Says by what an element is recognised in another array. */
function signOf(element: unknown): string {
  const id = idOf(element)
  if (id === undefined) return sortedText(element)
  if (typeof id === 'string' && id.length >= uniqueIdLengthMin) return sortedText(id)
  return sortedText(element, new Set(['id', ...stringFieldsOf(element)]))
}

function inside({ before, held, stored }: Old, key: string | number, storedKey: string | number = -1): Old {
  return { before: ownField(before, key), held: ownField(held, key), stored: ownField(stored, storedKey) }
}

function hasHiddenParts({ before, stored }: Old = {}): boolean {
  return isObject(stored) && exceeds(stored, before)
}

/** Whether a stored value has anything that is not shown. A default is shown, but not stored. */
function exceeds(stored: unknown, shown: unknown): boolean {
  if (!isObject(stored) || !isObject(shown)) return stored !== shown
  return Object.entries(stored).some(([key, one]) => exceeds(one, ownField(shown, key)))
}

function haveOtherIds(a: unknown, b: unknown): boolean {
  return idOf(a) !== undefined && idOf(b) !== undefined && !isEqual(idOf(a), idOf(b))
}

function arrayOf(value: unknown): unknown[] {
  return Array.isArray(value) ? value : []
}
