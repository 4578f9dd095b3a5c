/**
 * Recognises the elements of an array in another version of it. The surest signs come first.
 */
import { isObject } from '../../lib/base/json.js'
import { isEqual, isPlainObject, ownField } from './schema.js'

/** Says by what an element is recognised; undefined if it is not. */
type SignOf = (index: number) => unknown

/**
 * Finds the old index of each new element.
 *
 * `given` and `held` are the two arrays as the caller has them. The same object tells equal elements apart.
 */
export function originsOf(value: unknown[], before: unknown[], given: unknown, held: unknown): ElementPairs {
  const pairs = new ElementPairs(value, before)
  // The schema may have sorted the given elements.
  const objectAt = (objects: unknown, shown: unknown[], i: number): unknown => {
    return isEqual(ownField(objects, i), shown[i]) ? ownField(objects, i) : undefined
  }
  pairs.addBy((i) => objectAt(given, value, i), (i) => objectAt(held, before, i))
  return pairs.complete((element) => sortedText(element))
}

/** Finds the stored index of each shown element. The schema may have sorted or filtered the elements. */
export function sourcesOf(shown: unknown[], stored: unknown[]): ElementPairs {
  // A default is only shown, and a hidden key is only stored.
  const storedKeys = new Set(keysIn(stored))
  const sharedKeys = new Set(keysIn(shown).filter((key) => storedKeys.has(key)))
  return new ElementPairs(shown, stored).complete((element) => sortedText(element, sharedKeys))
}

export function idOf(value: unknown): unknown {
  return ownField(value, 'id') ?? undefined
}

/** Equal values have the same text, whatever the order of their keys. With `only`, other keys do not count. */
export function sortedText(value: unknown, only?: ReadonlySet<string>): string {
  return JSON.stringify(value, (_, one: unknown) => {
    if (!isPlainObject(one)) return one
    const keys = Object.keys(one).filter((key) => only?.has(key) ?? true)
    return Object.fromEntries(keys.sort().map((key) => [key, one[key]]))
  })
}

/** Pairs the indexes of a left array with those of a right one, each at most once. */
export class ElementPairs {
  /** The right indexes without a partner, in rising order. */
  readonly unpaired: Set<number>
  /** The indexes that only their place has paired. */
  readonly placed = new Set<number>()
  /** Like `placed`, but empty unless other elements have moved. */
  readonly guessed = new Set<number>()
  /** The right indexes of equal elements that nothing tells apart, if only some of them have a partner. */
  twins: number[] = []
  readonly #partners: (number | undefined)[]

  constructor(private readonly left: unknown[], private readonly right: unknown[]) {
    this.#partners = Array.from({ length: left.length })
    this.unpaired = new Set(right.keys())
    this.addBy(soleSigns(left.map(idOf)), soleSigns(right.map(idOf)))
  }

  get(left: number): number | undefined {
    return this.#partners[left]
  }

  /** Pairs the remaining indexes whose signs are the same, in their order. */
  addBy(leftSign: SignOf, rightSign: SignOf): void {
    const waiting = new Map<unknown, number[]>()
    for (const right of [...this.unpaired].reverse()) {
      const sign = rightSign(right)
      const indexes = waiting.get(sign) ?? []
      indexes.push(right)
      if (sign !== undefined) waiting.set(sign, indexes)
    }
    for (const [left, partner] of this.#partners.entries()) {
      const right = partner === undefined ? waiting.get(leftSign(left))?.pop() : undefined
      if (right === undefined) continue
      this.#partners[left] = right
      this.unpaired.delete(right)
    }
  }

  /** Pairs the rest: by equal texts, then by a natural key, and then by their place if the length is the same. */
  complete(textOf: (element: unknown) => string): this {
    const { left, right } = this
    const isSameLength = left.length === right.length
    if (this.unpaired.size === 0) return this
    const [leftTexts, rightTexts] = [left.map(textOf), right.map(textOf)]
    const open = [...this.unpaired]
    if (isSameLength) this.addBy((i) => leftTexts[i] === rightTexts[i] ? i : undefined, (i) => i)
    this.addBy((i) => leftTexts[i], (i) => rightTexts[i])
    const fields = this.unpaired.size === 0 ? [] : naturalKeyOf(left, right)
    if (fields.length > 0) this.addBy(soleKeysOf(left, fields), soleKeysOf(right, fields))
    if (isSameLength) this.#addByPlace()
    const goneTexts = new Set([...this.unpaired].map((i) => rightTexts[i]))
    const twinTexts = new Set(open.filter((i) => !this.unpaired.has(i) && goneTexts.has(rightTexts[i])).map((i) => rightTexts[i]))
    this.twins = open.filter((i) => twinTexts.has(rightTexts[i]))
    return this
  }

  #addByPlace(): void {
    const hasMoves = this.#partners.some((partner, i) => partner !== undefined && partner !== i)
    for (const i of this.unpaired) if (this.get(i) === undefined) this.placed.add(i)
    if (hasMoves) { for (const i of this.placed) this.guessed.add(i) }
    this.addBy((i) => i, (i) => i)
  }
}

/** The fields of an element that hold strings. Numbers identify nothing, because they often hold a place or an amount. */
export function stringFieldsOf(element: unknown): string[] {
  return isObject(element) ? Object.keys(element).filter((field) => typeof element[field] === 'string') : []
}

/** The strings that tell all elements of each array apart, such as the text of a checklist's steps; or else all strings. */
function naturalKeyOf(left: unknown[], right: unknown[]): string[] {
  const fields = stringFieldsOf(left[0])
  const unique = fields.filter((field) => isUnique(left, field) && isUnique(right, field))
  return unique.length > 0 ? unique : fields
}

function isUnique(elements: unknown[], field: string): boolean {
  const values = elements.map((element) => ownField(element, field))
  return values.every((value) => typeof value === 'string') && new Set(values).size === values.length
}

function soleKeysOf(elements: unknown[], fields: readonly string[]): SignOf {
  return soleSigns(elements.map((element) => sortedText(fields.map((field) => ownField(element, field)))))
}

/** Recognises an element by its sign, unless another element has the same. */
function soleSigns(signs: readonly unknown[]): SignOf {
  const counts = new Map<unknown, number>()
  for (const sign of signs) counts.set(sign, (counts.get(sign) ?? 0) + 1)
  return (i) => counts.get(signs[i]) === 1 ? signs[i] : undefined
}

export function keysIn(value: unknown): string[] {
  return isObject(value) ? Object.entries(value).flatMap(([key, one]) => [key, ...keysIn(one)]) : []
}
