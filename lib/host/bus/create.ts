/**
 * Creates buses, with their own core or on a shared core.
 *
 * This is a separate file so that pages with a node, which already has a core, do not load it.
 */
import { createCore } from '../core/create.js'
import { sharedCoreOf, type OwnOrShared } from '../core/shared-core.js'
import { Bus, type AnyEvents, type EventMap } from './bus.js'
import { busFactory, coreOptions } from './options.js'
import type { BusOptions, SharedBusOptions } from './options.js'

/**
 * Creates a bus. With the option `gossip`, it shares a log and streams with other readers. The
 * caller pipes its streams. For a bus that listens and dials, use `createBus` of
 * `pull-gossip/node`.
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
  return new Bus<E>(shared ?? createCore(coreOptions(options)), options, shared === undefined)
}
