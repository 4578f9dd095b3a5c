/**
 * Defines the options of a store.
 */
import type { Core } from '../core/core.js'
import type { Rules } from '../../base/option-rules.js'
import { coreRules, type CoreOptions } from '../core/options.js'
import type { Factory, OwnOrShared } from '../core/shared-core.js'
import type { WithSigned } from '../core/signed-part.js'

/** The options of `createStore` that you can pass both with and without `gossip`. */
export type NameOptions = {
  /**
   * Milliseconds after which a new name expires, if you write it without the option `expire`.
   * Default: names never expire.
   */
  expireDefault?: number | undefined
}

/** The options of `createStore`, unless you pass `gossip`. */
export type StoreOptions = CoreOptions & NameOptions

/** The options of `createStore` for a store that uses the result of `createGossip`. */
export type SharedStoreOptions = NameOptions & {
  /**
   * The result of `createGossip`, whose host name, journal and streams are then used. Pass options
   * such as `host` and `journal` to `createGossip` instead.
   */
  gossip: Core
}

/** The options of `createStore`. Pass one of `host`, `signed` with `net`, or `gossip`. */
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
