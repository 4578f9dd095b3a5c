/**
 * Carries over what a schema hides inside fields, such as a newer app's keys, when an update writes them.
 *
 * Add no further way to recognise an object. Where an `id` is missing, the answer is a warning or an error.
 */
import { isObject } from '../../lib/base/json.js'
import { idOf, originsOf, sortedText, sourcesOf, stringFieldsOf } from './element-pairs.js'
import { givenElementsOf, isRemoved, removesInside } from './removed-keys.js'
import { isEqual, isPlainObject, ownField } from './schema.js'

/** One place inside a field, before the update. */
type Old = {
  /** As the schema returns it. */
  before?: unknown
  /** The very object that the caller got. */
  held?: unknown
  stored?: unknown
}

/** `value` is the new value as the schema returns it, and `given` as the caller passed it. */
export type Versions = Old & { value: unknown; given: unknown }

/**
 * What `restore` adds to a new value.
 *
 * - `keys`: the stored keys that the schema has stripped.
 * - `forms`: unchanged parts as they are stored, and filtered elements. So an option of a newer app
 *   survives, although this schema shows a fallback for it.
 */
export type Keeps = 'keys' | 'forms' | 'both'

/** A shorter ID, or a number, may be unique only within its own array. */
const uniqueIdLengthMin = 16

/** What the schema hides in the fields of one update. */
export class HiddenFields {
  /** The old objects that the update has exactly once, in any place, by their signs. */
  readonly #kept = new Map<unknown, Old>()
  /** The IDs of unrecognised elements with hidden parts that have gone, and of those that have come; undefined for none. */
  readonly #left = new Set<unknown>()
  readonly #come = new Set<unknown>()
  #hasDropped = false
  #hasPassedOn = false
  /** Whether `restore` has had to guess which of several elements a hidden part belongs to. */
  hasGuessed = false
  /** Whether an array that the caller has emptied still holds hidden elements. */
  hasLeftovers = false

  constructor(fields: readonly Versions[]) {
    const olds = fields.flatMap((field) => movablesIn(field))
    const news = fields.flatMap(({ value }) => movablesIn({ before: value }))
    this.#keepSole(olds, news)
    // A field may repeat an element, as an assignee repeats a member. That element is still recognised.
    this.#keepSole(olds.filter(({ isElement }) => isElement), news.filter(({ isElement }) => isElement))
  }

  /** Whether `restore` may have lost a hidden part that the caller did not remove, or given it to another object. */
  get isUnsure(): boolean {
    const mayHaveCome = (id: unknown): boolean => id === undefined ? this.#come.size > 0 : this.#come.has(id)
    return this.#hasDropped || this.#hasPassedOn || [...this.#left].some(mayHaveCome)
  }

  /** Returns the new value with the stored parts that the schema hides. */
  restore(versions: Versions, keeps: Keeps): unknown {
    const { value, given, before, stored } = versions
    const moved = hasUniqueId(value) ? this.#keptOf(value) : undefined
    if (moved !== undefined && idOf(before) !== idOf(value)) return this.restore({ ...moved, value, given }, keeps)
    if (keeps !== 'keys' && stored !== undefined && isEqual(value, before) && !removesInside(versions)) return stored
    if (Array.isArray(value)) return this.#restoreElements(versions, value, keeps)
    if (!isPlainObject(value)) return value
    const isSame = isPlainObject(before) && isPlainObject(stored) && !haveOtherIds(value, before)
    const entries = isSame && keeps !== 'forms' ? Object.entries(stored) : []
    const hidden = entries.filter(([key]) => !Object.hasOwn(before as object, key) && !isRemoved(given, key))
    const shown = Object.entries(value).map(([key, one]) => {
      const old = isSame && !isRemoved(given, key) ? inside(versions, key, key) : {}
      return [key, this.restore({ ...old, value: one, given: ownField(given, key) }, keeps)]
    })
    const restored: unknown = Object.fromEntries([...hidden, ...shown])
    if (isSame && hasOtherStrings(value, before) && !isEqual(restored, value)) this.#hasPassedOn = true
    return restored
  }

  #restoreElements(versions: Versions, value: unknown[], keeps: Keeps): unknown[] {
    const { given, held } = versions
    const before = arrayOf(versions.before)
    // An array that was not shown at all, as in another branch of a union, is overwritten like any other value.
    const stored = Array.isArray(versions.before) ? arrayOf(versions.stored) : []
    const givenElements = givenElementsOf(value, given)
    const sources = sourcesOf(before, stored)
    const origins = originsOf(value, before, given, held)
    const olds = before.map((one, i) => this.#keptOf(one) === undefined ? inside(versions, i, sources.get(i)) : undefined)
    const gone = new Set(olds)
    /** For each element that is like its old one only by its place: whether it gets hidden parts. */
    const strangers: boolean[] = []
    const elements = value.map((element, i) => {
      const kept = this.#keptOf(element)
      const paired = olds[origins.get(i) ?? -1]
      const old = kept ?? (haveOtherIds(element, paired?.before) ? undefined : paired)
      if (!origins.guessed.has(i)) gone.delete(old)
      const isRecognised = kept !== undefined || (old !== undefined && !origins.placed.has(i))
      if (isObject(element) && !isRecognised) this.#come.add(idOf(element))
      const restored = this.restore({ ...old, value: element, given: givenElements[i] }, keeps)
      if (!isRecognised && old !== undefined && (origins.guessed.has(i) || hasOtherStrings(element, old.before)))
        strangers.push(isObject(restored) && exceeds(restored, element))
      return restored
    })
    // A sole new text in an array that has kept its order is a correction.
    if (strangers.includes(true) && (strangers.length > 1 || origins.guessed.size > 0)) this.hasGuessed = true
    for (const old of gone) if (hasHiddenParts(old)) this.#left.add(idOf(old?.before))
    if (sources.guessed.size > 0 || origins.twins.some((i) => hasHiddenParts(olds[i]))) this.#hasDropped = true
    if (sources.unpaired.size === 0) return elements
    // A stored element without a shown one is hidden, unless it may be the source of a shown one.
    if (keeps !== 'keys' && before.every((_, i) => sources.get(i) !== undefined)) {
      if (value.length === 0) this.hasLeftovers = true
      return withUnshown(elements, value.map((_, i) => sources.get(origins.get(i) ?? -1)), stored, sources.unpaired)
    }
    this.#hasDropped = true
    return elements
  }

  #keepSole(olds: readonly Old[], news: readonly Old[]): void {
    const soleNews = soleBySign(news)
    for (const [sign, old] of soleBySign(olds)) if (soleNews.has(sign)) this.#kept.set(sign, old)
  }

  #keptOf(element: unknown): Old | undefined {
    return isObject(element) ? this.#kept.get(signOf(element)) : undefined
  }
}

/**
 * Puts each unshown element behind the last stored element before it that has stayed.
 * `indexes` has the stored index of each new element.
 */
function withUnshown(elements: unknown[], indexes: (number | undefined)[], stored: unknown[], unshown: Set<number>): unknown[] {
  const front: unknown[] = []
  const runs = elements.map((element) => [element])
  const runsByIndex = new Map(indexes.map((index, i) => [index, runs[i]]))
  let run = front
  for (const [index, element] of stored.entries()) {
    run = runsByIndex.get(index) ?? run
    if (unshown.has(index)) run.push(element)
  }
  return [front, ...runs].flat()
}

/** The objects that are recognised in another place, at any depth: elements of arrays, and objects with a unique ID. */
function movablesIn(old: Old, isElement = false): (Old & { isElement: boolean })[] {
  const { before, stored } = old
  if (!isObject(before)) return []
  const own = isElement || hasUniqueId(before) ? [{ ...old, isElement }] : []
  if (!Array.isArray(before)) return [...own, ...Object.keys(before).flatMap((key) => movablesIn(inside(old, key, key)))]
  const sources = sourcesOf(before, arrayOf(stored))
  return [...own, ...before.flatMap((_, i) => movablesIn(inside(old, i, sources.get(i)), true))]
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

/** Says by what an element is recognised in another place. */
function signOf(element: unknown): string {
  const id = idOf(element)
  if (id === undefined) return sortedText(element)
  if (hasUniqueId(element)) return sortedText(id)
  return sortedText(element, new Set(['id', ...stringFieldsOf(element)]))
}

function hasUniqueId(value: unknown): boolean {
  const id = idOf(value)
  return typeof id === 'string' && id.length >= uniqueIdLengthMin
}

function inside({ before, held, stored }: Old, key: string | number, storedKey: string | number = -1): Old {
  return {
    before: ownField(before, key),
    held: ownField(held, key),
    stored: ownField(stored, storedKey)
  }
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

/** Whether a string of an object has changed or gone, at any depth outside arrays, and no `id` says that it is the same object. */
function hasOtherStrings(value: unknown, before: unknown): boolean {
  if (typeof before === 'string') return value == null || (typeof value === 'string' && value !== before)
  if (!isPlainObject(before)) return false
  if (idOf(before) !== undefined && idOf(value) !== undefined) return haveOtherIds(value, before)
  return Object.entries(before).some(([key, one]) => hasOtherStrings(ownField(value, key), one))
}

function arrayOf(value: unknown): unknown[] {
  return Array.isArray(value) ? value : []
}
