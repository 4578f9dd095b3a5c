/**
 * Defines the options of a store.
 */
import type { Core } from '../core/core.js'
import type { Rules } from '../../base/option-rules.js'
import { coreRules, type CoreOptions } from '../core/options.js'
import type { Factory, OwnOrShared } from '../core/shared-core.js'
import type { WithSigned } from '../core/signed-part.js'

/** The options for a store's names. */
export type NameOptions = {
  /** The default time until a new name expires, in milliseconds. Default: never. */
  expireDefault?: number | undefined
}

/** The options of `createStore` for a store with its own core. */
export type StoreOptions = CoreOptions & NameOptions

/** The options of `createStore` for a store on a shared core. */
export type SharedStoreOptions = NameOptions & {
  /** The shared core, created by `createGossip`. */
  gossip: Core
}

/** The argument of `createStore`. */
export type AnyStoreOptions = OwnOrShared<StoreOptions, SharedStoreOptions> | (WithSigned<StoreOptions> & { gossip?: undefined })

export const nameRules = { expireDefault: ['a span of milliseconds', isUntil] } as const satisfies Rules<NameOptions>

/**
 * The rules that validate the options of `createStore`, with its own core and with a shared one.
 */
export const storeFactory: Factory<StoreOptions, SharedStoreOptions> = {
  name: 'createStore',
  own: { ...nameRules, ...coreRules },
  shared: nameRules
}

/** Whether a value is a valid time or duration in milliseconds. */
export function isUntil(ms: unknown): ms is number {
  return typeof ms === 'number' && ms >= 1 && ms <= Number.MAX_SAFE_INTEGER
}
