/**
 * Limits the number of inbound links, in total and for each remote address. Separate limits apply
 * to "pending" links, whose peer has not sent its hello yet.
 *
 * Also bans an address for `shunMs` after too many "faults": protocol errors, such as a wrong key.
 */
import type { Limits } from '../../lib/base/limits.js'

/** The name of the limit that refuses a link. */
export type InboundLimit = 'inboundMax' | 'inboundAddressMax' | 'pendingMax' | 'pendingAddressMax' | 'faultsMax'

/** An inbound link. `peer` is null until its hello. */
type Link = { readonly address: string | null; readonly peer: unknown }

/** The counts of one address: its links, its pending links, and its faults since `windowAt`. */
type AddressState = { links: number; pending: number; faults: number; windowAt: number }

/** Above this many addresses, the oldest one without links is forgotten. That also ends its ban. */
const addressesMax = 1_000

export class InboundLimits {
  readonly #links = new Set<Link>()
  readonly #addresses = new Map<string, AddressState>()
  #pending = 0

  constructor(private readonly limits: Pick<Limits, InboundLimit | 'shunMs'>) {}

  /** The number of inbound links. */
  get size(): number {
    return this.#links.size
  }

  /** Returns the limit that one more link from an address would exceed, or null. */
  exceededBy(address: string | null, now: number): InboundLimit | null {
    const { inboundMax, inboundAddressMax, pendingMax, pendingAddressMax } = this.limits
    const state = address === null ? undefined : this.#addresses.get(address)
    if (state !== undefined && this.#isBanned(state, now)) return 'faultsMax'
    if (this.#links.size >= inboundMax) return 'inboundMax'
    if (state !== undefined && state.links >= inboundAddressMax) return 'inboundAddressMax'
    if (this.#pending >= pendingMax) return 'pendingMax'
    return state !== undefined && state.pending >= pendingAddressMax ? 'pendingAddressMax' : null
  }

  /** Returns the limit that this address has used by half or more, or null. */
  nearedBy(address: string): 'inboundAddressMax' | 'pendingAddressMax' | null {
    const { links, pending } = this.#stateOf(address)
    if (2 * links >= this.limits.inboundAddressMax) return 'inboundAddressMax'
    return 2 * pending >= this.limits.pendingAddressMax ? 'pendingAddressMax' : null
  }

  add(link: Link): void {
    this.#links.add(link)
    this.#count(link, 1, 1)
  }

  /** Stops counting a link as pending. Must be called before `link.peer` is set. */
  countHello(link: Link): void {
    if (link.peer === null && this.#links.has(link)) this.#count(link, 0, -1)
  }

  delete(link: Link): void {
    if (this.#links.delete(link)) this.#count(link, -1, link.peer === null ? -1 : 0)
  }

  /** Counts a session that ended by a fault of the peer. */
  countFault(address: string | null, now: number): void {
    if (address === null) return
    const state = this.#stateOf(address)
    if (now >= state.windowAt + this.limits.shunMs) Object.assign(state, { faults: 0, windowAt: now })
    state.faults += 1
    // The ban starts at the last fault, not at the first.
    if (state.faults > this.limits.faultsMax) state.windowAt = now
    this.#addresses.delete(address)
    this.#addresses.set(address, state)
    if (this.#addresses.size > addressesMax) this.#evict()
  }

  #isBanned({ faults, windowAt }: AddressState, now: number): boolean {
    return faults > this.limits.faultsMax && now < windowAt + this.limits.shunMs
  }

  #count({ address }: Link, links: number, pending: number): void {
    this.#pending += pending
    if (address === null) return
    const state = this.#stateOf(address)
    state.links += links
    state.pending += pending
    if (state.links === 0 && state.faults === 0) this.#addresses.delete(address)
    else this.#addresses.set(address, state)
  }

  #stateOf(address: string): AddressState {
    return this.#addresses.get(address) ?? { links: 0, pending: 0, faults: 0, windowAt: -Infinity }
  }

  /** Removes the address with the oldest last fault, among those without links. */
  #evict(): void {
    for (const [address, { links }] of this.#addresses) {
      if (links === 0) return void this.#addresses.delete(address)
    }
  }
}
