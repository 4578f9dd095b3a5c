/**
 * Creates buses, with their own core or on a shared core.
 *
 * This is a separate file so that pages with a node, which already has a core, do not load it.
 */
import { createCore } from '../core/create.js'
import { sharedCoreOf, type OwnOrShared } from '../core/shared-core.js'
import { Bus, type AnyEvents, type EventMap } from './bus.js'
import { acknowledgeSoonerInMeshes, busFactory, coreOptions } from './options.js'
import type { BusOptions, SharedBusOptions } from './options.js'

/**
 * Creates a bus: an event emitter whose events reach all other hosts, once and in the order of
 * their sender. To connect a peer, pipe `createStream()` to it. For a bus that opens its own
 * connections, use `createBus` from `pull-gossip/node`.
 *
 * @throws GossipError `ERR_OPTION` if an option is unknown or not valid.
 * @example
 * ```ts
 * import { createBus, link } from 'pull-gossip'
 *
 * const [shop, mailer] = [createBus({ host: 'shop' }), createBus({ host: 'mailer' })]
 * link(shop, mailer)
 * const heard = new Promise((resolve) => mailer.once('order', resolve))
 * shop.emit('order', { id: 1 })
 * console.log(await heard) // prints: { id: 1 }
 * await Promise.all([shop.end(), mailer.end()])
 * ```
 */
export function createBus<E extends EventMap<E> = AnyEvents>(options: OwnOrShared<BusOptions, SharedBusOptions> = {}): Bus<E> {
  const shared = sharedCoreOf(options, busFactory)
  if (shared !== undefined) return new Bus<E>(shared, options, false)
  const core = createCore(coreOptions(options))
  acknowledgeSoonerInMeshes(core, options)
  return new Bus<E>(core, options, true)
}
