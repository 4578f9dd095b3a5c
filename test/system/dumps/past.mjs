/**
 * Sets the clock of this process back by three years. Dumps are written that way, so that every test
 * opens them with a clock that is years ahead.
 */
import { runInThisContext } from 'node:vm'

export const backMs = 3 * 365 * 86_400_000

/** A script that does the same in a page. */
export const setBack = `{
  const { now } = Date
  Date.now = () => now() - ${backMs}
  globalThis.Date = new Proxy(Date, {
    construct: (real, args, target) => Reflect.construct(real, args.length > 0 ? args : [Date.now()], target)
  })
}`

runInThisContext(setBack)
