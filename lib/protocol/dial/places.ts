/**
 * Remembers which host answered at each place, so that all hosts behind one DNS name are found.
 *
 * A "place" is one result of resolving an address. For example, `tcp://db:4000` may have the places
 * `tcp://10.0.0.7:4000` and `tcp://10.0.0.8:4000`.
 *
 * A place normally leads to one host. It is "shared" if it leads to several, as a load balancer
 * does. That shows when a second host answers there while the first is still connected.
 */
import { BoundedMap } from '../../base/bounded-map.js'
import type { Dial } from './dial.js'

/** Above this many places, the oldest is evicted. That costs one extra dial. */
const placesMax = 1_000

/** The host that last answered at a place. `life` identifies its process; null means this node. */
type KnownHost = { host: string; life: string | null; isShared: boolean }

export class Places {
  readonly #entries = new BoundedMap<string, KnownHost>(placesMax)

  constructor(private readonly dial: Dial) {}

  /** Records that a host answered at a place; by default this node itself. */
  record(place: string, host = this.dial.host, life: string | null = null): void {
    // This node listens at this place, but another host answered. So several processes listen on
    // the same port. Record this node first, so that the code below marks the place as shared.
    if (life !== null && this.dial.uris.includes(place)) this.record(place)
    const before = this.#entries.get(place)
    const isShared = before !== undefined && (before.isShared || (before.host !== host && this.isOccupied(place)))
    this.#entries.set(place, { host, life, isShared })
  }

  /** Returns the only host at a place; undefined if the place is unknown or shared. */
  owner(place: string): string | undefined {
    const entry = this.#entries.get(place)
    return entry?.isShared === false ? entry.host : undefined
  }

  /**
   * Whether the last process that answered at a place is this node, or is connected.
   *
   * If that host has restarted since, its link does not count. It may now run on another machine,
   * and another host may have taken over the place.
   */
  isOccupied(place: string): boolean {
    const entry = this.#entries.get(place)
    return entry !== undefined && (entry.life === null || this.dial.link(entry.host)?.peer?.life === entry.life)
  }

  isShared(place: string): boolean {
    return this.#entries.get(place)?.isShared === true
  }
}
