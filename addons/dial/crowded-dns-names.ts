/**
 * Knows which DNS names are "crowded", and which of their addresses are worth a dial.
 *
 * In a mesh, a seeker (`target.ts`) skips the members at a name with more than `linkedAddressesMax`
 * addresses. The mesh chooses the links among members; otherwise all pairs would be linked. The name
 * is then crowded: a member gets a target only when the user needs that very host.
 *
 * A name stays crowded when it shrinks, because some pairs of hosts still have no link.
 */
import type { Dial } from './dial.js'
import type { ResolvedAddresses } from './resolved-addresses.js'
import type { Target } from './target.js'
import type { Targets } from './targets.js'

/** A member that DNS does not list is dialled this often at each of its own addresses. */
const unlistedRoundsMax = 2

export class CrowdedDnsNames {
  readonly #names = new Set<string>()

  constructor(private readonly dial: Dial, private readonly targets: Targets, private readonly resolved: ResolvedAddresses) {}

  /** The crowded names that the user still wants. */
  get names(): string[] {
    return [...this.#names].filter((name) => [...this.targets.all].some(({ uris }) => uris.has(name)))
  }

  isCrowded(uri: string): boolean {
    return this.#names.has(uri)
  }

  isThere(host: string | null): boolean {
    return this.dial.members?.there().some((member) => member.host === host) === true
  }

  /**
   * Whether a member that DNS does not list should still be dialled at its own addresses.
   * `settled()` does not wait for a member that has stopped answering and is no longer in DNS.
   */
  mayBeListedLate({ host, addresses, uris, backoff }: Target): boolean {
    return this.isThere(host) && addresses.length > uris.size && backoff.failures < unlistedRoundsMax * addresses.length
  }

  /** Whether the last dial of a target resolved to more than `linkedAddressesMax` addresses. */
  hasManyAddresses(target: Target): boolean {
    return this.dial.members !== null && target.resolvedCount > this.dial.limits.linkedAddressesMax
  }

  /** Call this after a target's dial of `uri` was resolved. */
  noteResolved(target: Target, uri: string): void {
    if (target.uris.has(uri) && this.hasManyAddresses(target)) this.#names.add(uri)
  }

  /** Whether the mesh has more than `linkedAddressesMax` members that are there. */
  get hasManyMembers(): boolean {
    return (this.dial.members?.there().length ?? 0) > this.dial.limits.linkedAddressesMax
  }

  /** Whether a target skips other members at `uri`. Before any host has answered, it skips none. */
  skipsMembers(target: Target, uri: string): boolean {
    return target.isSeeker ? this.hasManyAddresses(target) : target.host !== null && this.isCrowded(uri)
  }

  /** Leaves out the addresses of other members that are there. Those of the sought host come first. */
  withoutMembers(target: Target, resolvedUris: readonly string[]): readonly string[] {
    const others = this.dial.members?.there().filter(({ host }) => host !== target.host) ?? []
    const hosts = new Set<string | undefined>(others.map(({ host }) => host))
    const told = new Set(others.flatMap(({ uris }) => uris))
    const left = resolvedUris.filter((uri) => !told.has(uri) && !hosts.has(this.resolved.owner(uri)))
    return [...new Set([...target.advertised.filter((uri) => left.includes(uri)), ...left])]
  }
}
