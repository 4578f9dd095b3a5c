/**
 * Builds the answer about one name: its value, its expiry, and whether the host is coherent.
 */
import type { Doubt } from '../../../lib/host/core/coherence.js'
import type { Until } from '../../../lib/host/store/handles/handle.js'
import type { Store } from '../../../lib/host/store/store.js'

/** The answer about one name. */
export type Answered<Value> = { name: string; value: Value; coherent: boolean; doubts?: Doubt[] }

/** Returns a value with the state of coherence. */
export function reading<Value>(store: Store, name: string, value: Value): Answered<Value> {
  return { name, value, ...doubted(store) }
}

/** Returns whether the store is coherent, and otherwise the hosts in doubt. */
export function doubted(store: Store): Pick<Answered<never>, 'coherent' | 'doubts'> {
  const { coherent } = store
  return { coherent, ...(coherent ? {} : { doubts: store.doubts() }) }
}

/** Returns the field `expire` for a name that will expire, and no field for any other. */
export function expiryOf({ expire }: { expire: Until | null }): { expire?: number } {
  return typeof expire === 'number' ? { expire } : {}
}
