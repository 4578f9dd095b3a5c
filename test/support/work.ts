/**
 * Measures work without a clock, so that a test of growth gives the same result on every machine.
 */

/** Counts the lookups in maps and sets, additions to sets, steps of their iterators, and items that arrays filter, in `run`. */
export function workOf(run: () => void): number {
  let work = 0
  const one = (): number => 1
  const length = (array: unknown): number => (array as unknown[]).length
  const counted: [owner: object, method: PropertyKey, stepsOf: (self: unknown) => number][] = [
    [Map.prototype, 'get', one],
    [Set.prototype, 'has', one],
    [Set.prototype, 'add', one],
    [Object.getPrototypeOf(new Map().keys()) as object, 'next', one],
    [Object.getPrototypeOf(new Set().keys()) as object, 'next', one],
    [Array.prototype, 'filter', length]
  ]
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
