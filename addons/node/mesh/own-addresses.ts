/**
 * Finds the IP addresses at which others can dial a node that listens on all interfaces.
 *
 * Peers say at which address they see the node. That address counts only while it is on an
 * interface of this machine, and if the node listens in its family.
 */
import { BoundedMap } from '../../../lib/base/bounded-map.js'
import { interfaceAddresses, withoutZone } from '../../../lib/transport/network-interfaces.js'
import { scopeOf } from './addresses.js'

/** Above this many seen addresses, the oldest is evicted. */
const seenMax = 32

export class OwnAddresses {
  /** Oldest first. An address stays while its interface is down, because links may outlast that. */
  readonly #seen = new BoundedMap<string, null>(seenMax)

  /** `urisAt` returns the addresses at which the node listens on an IP address. */
  constructor(private readonly urisAt: (address: string) => string[]) {}

  /**
   * Records that a peer sees this node at `seen`. `peer` is where this node sees that peer. Returns
   * false if that shows no address to tell, as behind NAT.
   */
  learn(seen: string, peer: string | null): boolean {
    const found = candidatesFor(withoutZone(seen), peer).map((all) => all.filter((one) => this.urisAt(one).length > 0))
    const addresses = found.find((all) => all.length > 0) ?? []
    for (const address of addresses) this.#seen.set(address, null)
    return addresses.length > 0
  }

  /** Returns the addresses to tell now, in a stable order. Loopback addresses come last. */
  uris(): string[] {
    if (this.#seen.size === 0) return []
    const present = interfaceAddresses().flat().filter((address) => this.#seen.has(address) && !isLoopback(address))
    return [...present, ...[...this.#seen.keys()].filter(isLoopback).sort()].flatMap(this.urisAt)
  }
}

function isLoopback(address: string): boolean {
  return scopeOf(address) === 'loopback'
}

/** Returns groups of this machine's addresses that a seen address points to, the best first. */
function candidatesFor(seen: string, peer: string | null): string[][] {
  const interfaces = interfaceAddresses()
  const routable = (all: readonly string[]): string[] => all.filter((one) => ['private', 'public'].includes(scopeOf(one)))
  if (!isLoopback(seen)) {
    const same = interfaces.find((all) => all.includes(seen))
    // The node may listen only in the other family.
    return same === undefined ? [] : [[seen], routable(same)]
  }
  if (peer === null || isLoopback(peer) || interfaces.flat().includes(withoutZone(peer))) return [[seen]]
  // The peer is on another machine, and sees its own proxy. With one interface, there is no choice.
  const outer = interfaces.map(routable).filter((all) => all.length > 0)
  return outer.length === 1 ? outer : []
}
