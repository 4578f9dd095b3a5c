/**
 * Lets the writes of one turn survive a crash together, or not at all.
 */
import type { Name } from '../../protocol/log/names.js'
import { transactionsOf } from '../../protocol/persistence/transactions.js'
import type { BasicStore } from './basic-store.js'

/** Call it in the turn in which these names were written. */
export function commitTogether(store: BasicStore, names: readonly Pick<Name, 'kind' | 'text'>[]): void {
  for (const name of names) transactionsOf(store.replica)?.commitCells(name)
}
