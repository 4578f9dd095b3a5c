/**
 * Implements a bus that listens and dials: a `Bus` that uses the links of its own node. The API
 * follows the npm package `verbose`.
 */
import { Bus } from '../../lib/host/bus/bus.js'
import type { AnyEvents, EventMap } from '../../lib/host/bus/bus.js'
import { acknowledgeSoonerInMeshes, busFactory, coreOptions } from '../../lib/host/bus/options.js'
import type { BusOptions, HearOptions } from '../../lib/host/bus/options.js'
import { anyGuard, checkOptions, type Rules } from '../../lib/base/option-rules.js'
import { hostOf } from '../../lib/host/core/options.js'
import { GossipError, misuse, shown } from '../../lib/base/errors.js'
import { tooManyStreams } from '../../lib/base/connection-failures.js'
import { warnOfFailure } from '../../lib/base/failure-warnings.js'
import { isObject } from '../../lib/base/json.js'
import { limits as defaults } from '../../lib/base/limits.js'
import { warnOnce, warnOfCallback } from '../../lib/base/warn.js'
import { tcp } from '../../lib/transport/tcp.js'
import type { OwnTransport, Transport } from '../../lib/transport/transport.js'
import { writeIp } from '../../lib/transport/uri.js'
import { nodePlatform } from './create.js'
import { warnOfBackoff, warnOfDisconnect, type WarningNode } from './links/link-warnings.js'
import { GossipNode } from './node.js'
import type { NodeOptions } from './options.js'
import type { NodePeer } from './links/peers.js'
import { refuseUnsetKey } from './protected-mode.js'

/** The options of `createBus` from `pull-gossip/node`: those of a bus, and its transport. */
export type NodeBusOptions = Omit<BusOptions, 'journal'> & Pick<NodeOptions, 'journal'> & {
  /** The transport: `'tcp'` (the default), `tls({ … })`, or a custom one. */
  transport?: 'tcp' | OwnTransport | undefined
}

/** The table of options. The node validates `journal`, and `schemeOf` validates `transport`. */
const nodeBusRules: Rules<NodeBusOptions> = { ...busFactory.own, key: anyGuard, journal: null, transport: null }

/** A peer that a bus dials. */
export type BusPeer = {
  readonly uri: string
  /** The host at that address; null until it has answered. */
  readonly host: string | null
  /** Stops dialling the peer, and closes its link. */
  end(): void
}

/**
 * Creates a bus that listens and dials.
 *
 * @throws GossipError `ERR_OPTION` for an unknown or invalid option.
 * @example
 * ```ts
 * import { createBus } from 'pull-gossip/node'
 *
 * const shop = createBus({ host: 'shop' }).listen(4000, '127.0.0.1')
 * const mailer = createBus({ host: 'mailer', replay: true })
 * mailer.connect(4000, '127.0.0.1')
 * const heard = new Promise((resolve) => mailer.once('order', resolve))
 * shop.emit('order', { id: 1 })
 * console.log(await heard) // prints: { id: 1 }
 * await Promise.all([shop.end(), mailer.end()])
 * ```
 */
export function createBus<E extends EventMap<E> = AnyEvents>(options: NodeBusOptions = {}): NodeBus<E> {
  checkOptions(options, nodeBusRules, 'createBus')
  const { transport = 'tcp', journal, bufferMax, bufferTimeout, replay, echo, ...bus } = options
  const { limits, ...core } = coreOptions({ ...bus, host: hostOf(options) })
  // The bus option `maxPeers` (here `peersMax`) is one limit for links in both directions. So each
  // direction may use all of it. The node still reserves space for the peers that it dials.
  const { peersMax } = { ...defaults, ...limits }
  // Like pull-net's server, a bus needs no guard to listen at an address that it is given.
  const node = new GossipNode(
    {
      ...core,
      journal,
      transports: { [schemeOf(transport)]: transport === 'tcp' ? tcp() : transport },
      limits: { inboundMax: peersMax, outboundMax: peersMax, ...limits }
    },
    { ...nodePlatform, checkListener: refuseUnsetKey }
  )
  acknowledgeSoonerInMeshes(node.core, options)
  return new NodeBus<E>(node, schemeOf(transport), { bufferMax, bufferTimeout, replay, echo })
}

/**
 * Returns the URI scheme for a transport's addresses: the first one that its `check` accepts. A
 * built-in transport accepts only its own scheme. A custom one usually gets `own`.
 */
function schemeOf(transport: unknown): string {
  if (transport === 'tcp') return transport
  if (typeof transport === 'object' && transport !== null) {
    const known = ['own', 'tcp', 'tls'].find((scheme) => acceptsAddress(transport, `${scheme}://localhost`))
    if (known !== undefined) return known
    const advice = 'for WebSockets and Unix sockets, use createNode({ … }).bus'
    throw new GossipError('ERR_OPTION', `the transport of a bus must accept a host and a port; ${advice}; no bus was made.`)
  }
  const problem = `transport must be 'tcp', or an object with listen and connect, not ${shown(transport)}`
  throw new GossipError('ERR_OPTION', `${problem}; no bus was made.`)
}

function acceptsAddress(transport: Partial<Transport>, uri: string): boolean {
  try {
    transport.check?.(uri)
    return true
  } catch {
    return false
  }
}

/** A bus that listens and dials, created by `createBus` from `pull-gossip/node`. */
export class NodeBus<E extends EventMap<E> = AnyEvents> extends Bus<E> {
  /** The addresses that are dialled until `end` is called on their peers. */
  private readonly dialled = new Set<string>()

  /** @internal */
  constructor(
    private readonly node: GossipNode,
    private readonly scheme: string,
    options: HearOptions
  ) {
    super(node.core, options)
    const { host, core } = node
    // The user cannot listen to the node, so the listeners of `stream` count.
    const hasListeners = (event: 'backoff' | 'disconnect'): boolean => this.stream.hasListeners(event)
    const listened = (): WarningNode => ({ host, core, closing: node.closing, hasListeners })
    node.on('refused', (limit, address, error) => {
      const subject = `${host} refused ${address ?? 'a connection'}`
      if (error === undefined) warnOnce(core, 'full', `${subject}: ${tooManyStreams({ limit }).message}`)
      else warnOfFailure(error, { host: core, subject, hint: 'listen to the event error of its stream' })
    })
    node.on('disconnect', (peer, error) => {
      if (!hasListeners('disconnect')) warnOfDisconnect(listened(), peer, error)
    })
    node.on('backoff', (hostOrUri, wait) => {
      if (!hasListeners('backoff')) warnOfBackoff(listened(), hostOrUri, wait)
      this.stream.emit('backoff', hostOrUri, wait)
    })
    node.on('error', (error) => this.stream.reportError(error))
  }

  /** The first address that this bus listens at, or null. */
  get uri(): string | null {
    return this.node.info()
  }

  /**
   * Listens at a port (0 for any free one), and then calls `cb`. If that fails, `stream` emits `error`.
   * Without `host`, only this machine can connect. Pass `'0.0.0.0'` to accept others too.
   *
   * @throws GossipError `ERR_OPTION` for an invalid address, `ERR_CLOSED`.
   */
  listen(port: number, cb?: (uri: string) => void): this
  listen(port: number, host: string, cb?: (uri: string) => void): this
  listen(port: number, second: string | ((uri: string) => void) = 'localhost', third?: (uri: string) => void): this {
    const [host, cb] = typeof second === 'function' ? ['localhost', second] : [second, third]
    this.node.listen(this.address(port, host), (uri) => this.stream.call(() => cb?.(uri)))
    return this
  }

  /**
   * Dials a port of a host (default: this machine). Dials again, with backoff, whenever the link is
   * lost.
   *
   * @throws GossipError `ERR_OPTION` for an invalid address, `ERR_PEERS`, `ERR_CLOSED`.
   */
  connect(port: number, host?: string): BusPeer
  connect(address: { port: number; host?: string | undefined }): BusPeer
  connect(first: number | { port: number; host?: string | undefined }, second?: string): BusPeer {
    const { node } = this
    const { port, host = 'localhost' } = isObject(first) ? first : { port: first, host: second }
    const uri = this.address(port, host)
    node.connect(uri)
    this.dialled.add(uri)
    const { links: { dial } } = node
    const hostAt = (address: string): string | null => dial.hosts().find((one) => dial.addresses(one).includes(address)) ?? null
    return {
      uri,
      get host() {
        return hostAt(uri)
      },
      end: () => {
        if (!this.dialled.delete(uri)) return
        const host = hostAt(uri)
        // `disconnect` drops all of the host's addresses, so the others are added again.
        const others = [...this.dialled].filter((other) => host !== null && hostAt(other) === host)
        node.disconnect(host ?? uri)
        for (const other of others) node.connect(other)
      }
    }
  }

  /** Returns the peers that are connected or dialled. */
  override peers(): NodePeer[] {
    return this.node.peers()
  }

  /** Ends this bus. Sends a bye to all peers, and resolves when their links are closed. */
  override end({ leave = false }: { leave?: boolean | undefined } = {}): Promise<void> {
    warnOfCallback('end', arguments)
    this.finish()
    return this.node.close({ leave })
  }

  private address(port: number, host: string): string {
    if (!Number.isInteger(port) || port < 0 || port > 65_535 || typeof host !== 'string') {
      throw misuse(`a bus needs a port and an optional host, not ${shown(port)} and ${shown(host)}`)
    }
    return writeIp(this.scheme, host, port)
  }
}
