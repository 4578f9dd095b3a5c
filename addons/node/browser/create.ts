/**
 * Creates the stores and nodes of pages and workers.
 */
import { checkOptions } from '../../../lib/base/option-rules.js'
import { refuseGroup } from '../../../lib/host/core/group-part.js'
import { withoutUnsetKey } from '../../../lib/host/core/options.js'
import { misuse } from '../../../lib/base/errors.js'
import type { Schema } from '../../../lib/base/schema.js'
import type { AnyEvents } from '../../../lib/host/bus/bus.js'
import type { BasicStore } from '../../../lib/host/store/basic-store.js'
import { createSmallStore } from './create-small.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { pageAddress, pageSocket } from '../../transports/browser-websocket.js'
import { GossipNode } from '../node.js'
import type { NodeOptions } from '../options.js'
import type { Platform } from '../platform.js'
import { checkNodeOptions, hostOf, nodeOf, onWake, splitParts, storeRules } from './page-node.js'
import type { BrowserNodeOptions, BrowserStoreOptions, PageOptions } from './page-node.js'
import { probe } from './link-probe.js'
import { SmallNode } from './small-node.js'
import { portConnection, type Port } from './shared-worker-link.js'

/** Options of `createFullNode`: as in Node, but without `listen`, and with an opened journal. */
export type FullNodeOptions = Omit<NodeOptions, 'listen' | keyof PageOptions> & PageOptions

/**
 * Creates a store without links. Use `createStream` to connect it.
 *
 * @throws GossipError `ERR_OPTION` if an option is unknown, invalid, or needs a missing part.
 * @example
 * ```ts
 * import { createStore } from 'pull-gossip/browser'
 * import { register } from 'pull-gossip/kinds'
 *
 * const store = createStore({ kinds: [register] }) // Without `kinds`, it has only counters.
 * store.register('theme').write('dark')
 * console.log(store.register('theme').value) // prints: dark
 * ```
 */
export function createStore<S extends Schema = Schema>(options: BrowserStoreOptions = {}): BasicStore<S> {
  checkOptions(options, storeRules(), 'createStore')
  return createSmallStore(...splitParts(options))
}

/**
 * Creates a node that dials immediately, and redials whenever a link is lost.
 *
 * @throws GossipError `ERR_OPTION` as `createStore` does, or for an invalid address.
 * @example
 * ```ts
 * import { createNode } from 'pull-gossip/browser'
 *
 * const node = createNode({ connect: '/gossip' })
 * const clicks = node.store.counter('clicks')
 * clicks.increment()
 * console.log(clicks.value) // prints: 1
 * ```
 */
export function createNode<S extends Schema = Schema>(options: BrowserNodeOptions = {}): SmallNode<S> {
  checkNodeOptions(options, 'createNode')
  const { connect, ...own } = withoutUnsetKey(options)
  return nodeOf(createStore<S>(own), connect)
}

/**
 * Creates a tab's node, which connects through a shared worker: `createTab(() => new
 * SharedWorker(…).port)`. The node calls `worker` again whenever the link is lost.
 *
 * The worker passes the port to `joinTab`. The tab uses the worker's clock, unless `now` is given.
 *
 * @throws GossipError `ERR_OPTION` as `createStore` does.
 * @example
 * ```ts
 * import { createTab } from 'pull-gossip/browser'
 *
 * const node = createTab(() => new SharedWorker('/worker.js', { type: 'module' }).port)
 * const clicks = node.store.counter('clicks')
 * clicks.increment()
 * console.log(clicks.value) // prints: 1
 * ```
 */
export function createTab<S extends Schema = Schema>(worker: () => Port, options: BrowserStoreOptions = {}): SmallNode<S> {
  const address = (given: unknown): string => {
    if (given === 'worker') return given
    throw misuse('a tab connects only to its "worker"')
  }
  refuseGroup(options, 'a node')
  let aheadMs = 0
  const store = createStore<S>({ ...withoutUnsetKey(options), now: options.now ?? (() => Date.now() + aheadMs) })
  let wakeWorker = (): void => {}
  const dial = async (): Promise<Connection> => {
    const port = worker()
    wakeWorker = () => port.postMessage(0)
    wakeWorker()
    return portConnection(port, (ms) => {
      aheadMs = ms
    })
  }
  const node = new SmallNode(store, address, dial, (wake) => onWake(() => {
    wakeWorker()
    wake()
  }))
  node.connect('worker')
  return node
}

/**
 * Creates a node with all features of a Node process except listening: packets, requests, a bus,
 * and custom transports.
 *
 * @throws GossipError `ERR_OPTION` if an option is unknown or invalid; `ERR_PEERS` if `connect` has
 * more addresses than `outboundMax`.
 * @example
 * ```ts
 * import { createFullNode } from 'pull-gossip/browser'
 *
 * const node = createFullNode({ connect: '/gossip' })
 * node.bus.emit('visit', location.pathname)
 * console.log(node.store.counter('visits').increment().value) // prints: 1
 * ```
 */
export function createFullNode<S extends Schema = Schema>(options: FullNodeOptions): GossipNode<AnyEvents, S> {
  const platform: Platform = {
    transports: () => ({ ws: pageSocket(), wss: pageSocket() }),
    onWake: (wake) => onWake(() => {
      for (const { session } of node.links.open.byHost().values()) probe(session, node.core.time)
      wake()
    }),
    // Addresses of custom transports stay unchanged.
    address: (given) => (/^(?!(http|ws)s?:)[\w+.-]+:\/\//i.test(given as string) ? `${given as string}` : pageAddress(given)),
    // The browser logs an unhandled rejection, and the page keeps running.
    warn: (error) => {
      void Promise.reject(error)
    },
    journal: () => {
      throw misuse('open a journal first: await openJournal(name)')
    }
  }
  const node: GossipNode<AnyEvents, S> = new GossipNode({ ...options, host: hostOf(options) }, platform)
  return node
}
