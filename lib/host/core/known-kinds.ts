/**
 * Holds the kinds that a host knows. A kind is a replicated data type, such as a counter or a set.
 *
 * The list is fixed when the host starts. A kind validates the changes that peers send, and these
 * may arrive before the user first calls `store.counter()` or a similar method.
 */
import { misuse, shown } from '../../base/errors.js'
import { isObject } from '../../base/json.js'
import { CounterKind } from '../../protocol/kinds/counter.js'
import type { Kind } from '../../protocol/kinds/kind.js'
import { integer } from '../../protocol/kinds/numbers.js'
import type { Numbers } from '../../protocol/kinds/numbers.js'
import type { Limits } from '../../base/limits.js'
import { check, hasCalls, type Rule } from '../../base/option-rules.js'

/** An additional data type for the option `kinds`, such as `budget` from `pull-gossip/kinds`. */
export interface AddedKind {
  /** The name of the data type, such as `'budget'`. */
  readonly kind: string
  /** @internal */
  create(bounds: Limits): Kind
}

/** One counter kind for each number type (`Numbers`), such as `integer` or `bigint`. */
export type Counters = CounterKind<unknown>[]

const addedKind: Rule = ['a kind of pull-gossip/kinds, as in { kinds: [budget] }', (value) => hasCalls(value, ['create'])]

export class Kinds {
  readonly all: readonly Kind[]

  constructor(
    bounds: Limits,
    /** The counter of safe integers comes first. */
    readonly counters: Counters,
    /** The other built-in kinds: registers, sets, and perhaps events. */
    own: readonly AddedKind[],
    /** The kinds from the option `kinds`. */
    readonly added: readonly AddedKind[]
  ) {
    for (const one of added) check('each of kinds', addedKind, one)
    const byName = new Map([...own, ...added].map((one) => [one.kind, one]))
    const kinds: Kind[] = [...counters, ...[...byName.values()].map((one) => one.create(bounds))]
    this.all = [...kinds, ...kinds.flatMap(({ markers }) => markers ?? [])]
  }

  /**
   * Finds the counter kind for `numbers`.
   *
   * User-defined numbers must be the same object. The built-in `integer` and `bigint` are also
   * recognized by their fields `name` and `hint`. A program may load this package twice, by
   * `import` and by `require`, and each copy has its own objects.
   *
   * @throws GossipError `ERR_OPTION` if the store does not have these numbers.
   */
  counter<N>(numbers: Numbers<N>): CounterKind<N> {
    if (typeof numbers === 'number')
      throw misuse(
        `counter takes options after the name, not ${shown(numbers)}: for an expiry, write { expire: ${shown(numbers)} }`
      )
    const found = this.counters.find((one) =>
      one.numbers === numbers ||
      (one.constructor === CounterKind && one.numbers.hint === numbers?.hint && one.numbers.name === numbers.name)
    )
    if (found !== undefined) return found as CounterKind<N>
    const names = this.counters.map(({ numbers: { name } }) => name || 'integer').join(', ')
    const remedy = 'pass a number type of your own in createStore({ numbers }). In a page, bigint needs the part "values"'
    throw misuse(`this store counts in ${names}, not in ${shown(numbers)}; ${remedy}`)
  }
}

/** Creates only the counter of safe integers. */
export function plainCounters(): Counters {
  return [new CounterKind<unknown>(integer)]
}

/** Whether the second argument of `store.counter()` is a number type, and not an options object. */
export function isNumbers(given: Numbers<unknown> | object): given is Numbers<unknown> {
  return !isObject(given) || 'zero' in given || 'encode' in given
}
