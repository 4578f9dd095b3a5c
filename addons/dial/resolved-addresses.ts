/**
 * Remembers which host answered at each resolved address, to find all hosts behind one DNS name.
 * For example, `tcp://db:4000` may resolve to `tcp://10.0.0.7:4000` and `tcp://10.0.0.8:4000`.
 *
 * A resolved address normally leads to one host. It is "shared" if it leads to several, as a load
 * balancer does. That shows when a second host answers there while the first is still connected,
 * or when both this node and another host have answered there.
 */
import { BoundedMap } from '../../lib/base/bounded-map.js'
import type { Dial } from './dial.js'
import type { PeerIdentity } from './link.js'

/** Above this many addresses, the oldest is evicted. That costs one extra dial. */
const addressesMax = 1_000

/** The host that last answered at an address. `life` identifies its process; null means this node. */
type KnownHost = { host: string; life: string | null; isNode: boolean; isShared: boolean }

export class ResolvedAddresses {
  /** Whether a node has dialled this one. That includes this node itself. */
  isDialledByNode = false
  readonly #entries = new BoundedMap<string, KnownHost>(addressesMax)
  /** The names that have led to several hosts at one time. */
  readonly #services = new BoundedMap<string, null>(addressesMax)

  constructor(private readonly dial: Dial) {}

  markDialledByNode(): void {
    this.isDialledByNode = true
  }

  /** Records that a host answered at an address; by default this node itself. */
  record(uri: string, peer?: PeerIdentity): void {
    const { host, life, isNode } = peer ?? { host: this.dial.host, life: null, isNode: true }
    // This node listens at this address, but another host answered. So several processes listen on
    // the same port. Record this node first, so that the code below marks the address as shared.
    if (life !== null && this.dial.uris.includes(uri)) this.record(uri)
    const before = this.#entries.get(uri)
    const isShared = before !== undefined &&
      (before.isShared || (before.host !== host && (life === null || this.isOccupied(uri))))
    this.#entries.set(uri, { host, life, isNode, isShared })
  }

  /** Forgets where a host has answered, unless that process still has a link. */
  forget(host: string): void {
    for (const [uri, entry] of this.#entries) if (entry.host === host && !this.isOccupied(uri)) this.#entries.delete(uri)
  }

  /** Records what a name resolves to. `isService` says that it is known to have several hosts. */
  noteName(name: string, resolvedUris: readonly string[], isService: boolean): void {
    const hosts = new Set(resolvedUris.filter((uri) => this.isOccupied(uri)).map((uri) => this.owner(uri)))
    if (isService || hosts.size > 1 || resolvedUris.some((uri) => this.isShared(uri))) this.#services.set(name, null)
  }

  /** Whether a name has led to several hosts at one time. */
  isService(name: string): boolean {
    return this.#services.has(name)
  }

  /** Returns the only host at an address; undefined if the address is unknown or shared. */
  owner(uri: string): string | undefined {
    const entry = this.#entries.get(uri)
    return entry?.isShared === false ? entry.host : undefined
  }

  /**
   * Whether the last process that answered at an address is this node, or is connected.
   *
   * If that host has restarted since, its link does not count. It may now run on another machine,
   * and another host may have taken over the address.
   */
  isOccupied(uri: string): boolean {
    const entry = this.#entries.get(uri)
    return entry !== undefined && (entry.life === null || this.dial.link(entry.host)?.peer?.life === entry.life)
  }

  /**
   * Whether an address may be the load balancer of this node and its replicas: a node has answered
   * there, and a node has dialled this one. Every replica dials, so each part of a split fleet has
   * a replica that was dialled. A shared address is a balancer in any case.
   *
   * So a node that dials another service's balancer, and is itself dialled by other nodes, connects
   * to every replica behind that balancer.
   */
  mayBeOwnBalancer(uri: string): boolean {
    const mayBeReplica = this.isDialledByNode || this.isShared(uri)
    return mayBeReplica && this.dial.uris.length > 0 && this.#entries.get(uri)?.isNode === true
  }

  /** Whether a hello of this host at an address would be no news. After the host's restart, it is news. */
  isKnownAt(uri: string, host: string): boolean {
    return this.isShared(uri) || (this.owner(uri) === host && this.isOccupied(uri))
  }

  isShared(uri: string): boolean {
    return this.#entries.get(uri)?.isShared === true
  }
}
