/**
 * Measures work without a clock, so that a test of growth gives the same result on every machine.
 */
import { Cells } from '../../lib/protocol/log/cells.js'
import { RankEntries } from '../../lib/protocol/log/rank-index.js'

type Counted = [owner: object, method: PropertyKey, stepsOf: (self: unknown) => number]

const one = (): number => 1
const length = (array: unknown): number => (array as unknown[]).length

/** Counts the lookups in maps and sets, additions to sets, steps of their iterators, and items that arrays filter, in `run`. */
export function workOf(run: () => void): number {
  return count(run, [
    [Map.prototype, 'get', one],
    [Set.prototype, 'has', one],
    [Set.prototype, 'add', one],
    [Object.getPrototypeOf(new Map().keys()) as object, 'next', one],
    [Object.getPrototypeOf(new Set().keys()) as object, 'next', one],
    [Array.prototype, 'filter', length]
  ])
}

/** Counts the items that arrays may move or copy, the calls of `push`, and those of `Math.min` and `Math.max`, in `run`. */
export function listWorkOf(run: () => void): number {
  const moves = ['splice', 'slice', 'shift', 'unshift'].map((method): Counted => [Array.prototype, method, length])
  return count(run, [...moves, [Array.prototype, 'push', one], [Math, 'min', one], [Math, 'max', one]])
}

/** Counts the steps of all iterators, the items that arrays pass to callbacks, lookups, and visits of the log's rows, in `run`. */
export function visitsOf(run: () => void): number {
  const iterators = [[], new Map(), new Set()].map((all): Counted => [Object.getPrototypeOf(all.keys()) as object, 'next', one])
  const scans = ['filter', 'map', 'flatMap', 'forEach', 'reduce', 'findIndex', 'some', 'every', 'indexOf', 'includes', 'sort']
  return count(run, [
    ...iterators,
    ...scans.map((method): Counted => [Array.prototype, method, length]),
    [Map.prototype, 'get', one],
    [Set.prototype, 'has', one],
    [Cells.prototype, 'at', one],
    [RankEntries.prototype, 'rankAt', one]
  ])
}

function count(run: () => void, counted: readonly Counted[]): number {
  let work = 0
  const undo = counted.map(([owner, method, stepsOf]) => {
    const real = Reflect.get(owner, method) as () => unknown
    Reflect.set(owner, method, function(this: unknown, ...args: unknown[]): unknown {
      work += stepsOf(this)
      return Reflect.apply(real, this, args)
    })
    return () => Reflect.set(owner, method, real)
  })
  try {
    run()
    return work
  } finally {
    for (const restore of undo) restore()
  }
}
