/**
 * Creates the counter kinds for `bigint` and for user-defined numbers.
 */
import { GossipError, misuse } from '../../base/errors.js'
import { textOf } from '../../base/json.js'
import { parseJson } from '../../base/parse-json.js'
import { CounterKind } from '../../protocol/kinds/counter.js'
import { CustomNumberCounterKind } from '../../protocol/kinds/custom-number-counter.js'
import { bigint, bigintOf } from '../../protocol/kinds/bigint.js'
import type { Numbers } from '../../protocol/kinds/numbers.js'
import { limits } from '../../base/limits.js'
import type { Limits } from '../../base/limits.js'
import { plainCounters, type Counters } from './known-kinds.js'
import { call, check, type Rule } from '../../base/option-rules.js'

/** Creates a host's counter kinds: `integer`, `bigint`, and one for each entry of `numbers`. */
export function countersOf(bounds: Limits, numbers: readonly Numbers<unknown>[]): Counters {
  const large = bounds.digitsMax === limits.digitsMax ? bigint : bigintOf(bounds.digitsMax)
  const counters = [...plainCounters(), new CounterKind<unknown>(large)]
  for (const one of numbers) {
    checkNumbers(one)
    if (counters.some(({ numbers: { name } }) => name === one.name))
      throw misuse(`two number types in the option numbers are called "${one.name}": rename one`)
    counters.push(new CustomNumberCounterKind(one, bounds))
  }
  return counters
}

const name: Rule = [
  '1–32 of a–z, 0–9, ".", "_" and "-"',
  (value) => typeof value === 'string' && /^[a-z0-9][a-z0-9._-]{0,31}$/.test(value)
]

/** Validates user-defined numbers: they must have all methods, and encode their zero correctly. */
function checkNumbers(numbers: Numbers<unknown>): void {
  check('the name of numbers', name, (numbers as Partial<Numbers<unknown>> | null)?.name)
  const of = `of the numbers "${numbers.name}"`
  for (const one of ['add', 'subtract', 'compare', 'encode', 'decode'] as const) check(`${one} ${of}`, call, numbers[one])
  for (const one of ['accepts', 'fits', 'sum'] as const) if (numbers[one] !== undefined) check(`${one} ${of}`, call, numbers[one])
  const problem = `the zero ${of} does not survive encode, JSON and decode`
  let isValid: boolean
  try {
    isValid = hasValidZero(numbers)
  } catch (cause) {
    throw new GossipError('ERR_OPTION', `${problem}, because a method threw (see cause); nothing was changed.`, { cause })
  }
  if (!isValid) throw misuse(problem)
}

/** Whether zero survives `encode`, JSON and `decode`. */
function hasValidZero(numbers: Numbers<unknown>): boolean {
  const text = textOf(numbers.encode(numbers.zero), limits.bodyBytesMax, limits.depthMax)
  const back = text === undefined ? undefined : numbers.decode(parseJson(text))
  return back !== undefined && numbers.compare(back, numbers.zero) === 0
}
