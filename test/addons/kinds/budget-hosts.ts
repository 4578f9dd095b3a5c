/**
 * Creates stores with budgets in virtual time.
 */
import type { Store } from '../../../index.js'
import { budget, type Budget } from '../../../addons/entries/kinds.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'

type Each<Names extends string[], What> = { [I in keyof Names]: What }

export function hosts<Names extends string[]>(
  ...names: Names
): { clock: Clock; stores: Each<Names, Store>; budgets: Each<Names, Budget> } {
  const clock = new Clock()
  const stores = names.map((name) => storeAt(clock, name, { kinds: [budget] }))
  return {
    clock,
    stores: stores as Each<Names, Store>,
    budgets: stores.map((store) => store.use(budget, 'calls')) as Each<Names, Budget>
  }
}
