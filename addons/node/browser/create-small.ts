/**
 * Creates stores for small bundles. Optional features (parts), such as journals, are included only
 * if the caller passes them.
 */
import { Core } from '../../../lib/host/core/core.js'
import type { Parts } from '../../../lib/host/core/parts.js'
import { BasicStore } from '../../../lib/host/store/basic-store.js'
import type { AnyStoreOptions } from '../../../lib/host/store/options.js'

/**
 * Creates a store with only some parts: `createSmallStore({ host, journal }, { journals })`.
 *
 * @throws GossipError `ERR_OPTION` if an option is unknown, not valid, or needs a missing part.
 */
export function createSmallStore(options: AnyStoreOptions, parts: Parts = {}): BasicStore {
  return new BasicStore(options, (own) => new Core(own, parts))
}
