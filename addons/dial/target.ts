/**
 * Holds the state of one "target": a host that the node keeps, that is, dials whenever it has no
 * link. A target has the host's addresses and its backoff.
 *
 * `connect(address)` creates a target without a host. The host is filled in when one answers.
 */
import type { Patience } from '../../lib/base/patience.js'
import { isGossipError } from '../../lib/base/errors.js'
import { workedMs, type ExtraDials } from './extra-dials.js'
import type { Backoff } from './backoff.js'
import type { Link } from './link.js'

/** A dial in progress. */
export type DialAttempt = { target: Target; uri: string; wait: Patience }

export class Target {
  /** The addresses that the user gave. */
  readonly uris: Set<string>
  /** The addresses that the host advertised in its link message. */
  advertised: readonly string[] = []
  /** Whether the user called `keep(host)`. The target then stays even if it has no address. */
  isNamed = false
  /**
   * Whether this target is a "seeker". A seeker dials an address where a host has already answered,
   * to find more hosts behind the same DNS name. `coherent` does not wait for a seeker, and its
   * failures are not reported.
   */
  isSeeker = false
  /** Whether the host closed with `leave`. It is still dialled, but neither kept nor expected. */
  hasLeft = false
  /** For each address, how many dials in a row have reached this node itself. */
  readonly #selfDials = new Map<string, number>()
  /** When to dial next. */
  dialAt: number
  /** When the last dial started. */
  dialledAt = -Infinity
  /** To how many addresses the name of the last dial resolved. */
  resolvedCount = 0
  attempt: DialAttempt | null = null
  /** A dialled link that waits for the peer's hello. */
  link: Link | null = null
  #addressIndex = -1
  /** When the backoff ends, if the next or the running dial is an extra one. */
  #backoffAt: number | null = null

  constructor(
    /** Null until a host has answered. */
    public host: string | null,
    uris: Iterable<string>,
    readonly backoff: Backoff,
    private readonly extraDials: ExtraDials,
    now: number
  ) {
    this.uris = new Set(uris)
    this.dialAt = now
  }

  /** The host, or the first address while the host is unknown. */
  get name(): string {
    return this.host ?? [...this.uris][0] ?? ''
  }

  /**
   * The addresses to dial. If the user gave any, an advertised address is used only if it has the
   * same scheme as one of the user's.
   *
   * Otherwise a failed dial of `tls://` could fall back to unencrypted `tcp://`.
   */
  get addresses(): string[] {
    const uris = [...this.uris]
    const isAllowed = (uri: string): boolean => uris.some((given) => given.split(':')[0] === uri.split(':')[0])
    return [...new Set([...uris, ...this.advertised.filter((uri) => uris.length === 0 || isAllowed(uri))])]
  }

  /** The addresses that did not lead to this node itself. */
  get foreignAddresses(): string[] {
    return this.addresses.filter((uri) => !this.#selfDials.has(uri))
  }

  /** Whether a dial or its handshake is in progress. */
  get isDialling(): boolean {
    return this.attempt !== null || this.link !== null
  }

  get canDial(): boolean {
    return !this.isDialling && this.addresses.length > 0
  }

  /** Whether the user still keeps this target, by an address or by name. */
  get isWanted(): boolean {
    return this.uris.size > 0 || this.isNamed
  }

  /** How many dials in a row reached this node itself: the minimum over the user's addresses. */
  get selfDials(): number {
    return Math.min(...[...this.uris].map((uri) => this.#selfDials.get(uri) ?? 0))
  }

  /** Whether no host is known here, and so many dials of an address in a row have reached this node itself. */
  isAloneAt(uri: string, dials: number): boolean {
    return this.host === null && (this.#selfDials.get(uri) ?? 0) >= dials
  }

  /** Whether the kept host has been sought for so many rounds at a user's address, and at all its others. */
  isMissingAt(uri: string, rounds: number): boolean {
    return this.host !== null && !this.hasLeft && this.uris.has(uri) && this.backoff.failures >= rounds * this.addresses.length
  }

  /** Records the host that has answered. A seeker becomes the target of that host. */
  identify(host: string): void {
    this.host = host
    this.isSeeker = this.hasLeft = false
  }

  keepByName(): void {
    this.isNamed = true
  }

  markSeeker(): void {
    this.isSeeker = true
  }

  markLeft(): void {
    this.hasLeft = true
    this.advertised = []
  }

  markBack(): void {
    this.hasLeft = false
  }

  setAdvertised(uris: readonly string[]): void {
    this.advertised = uris
  }

  schedule(dialAt: number): void {
    this.#backoffAt = null
    this.dialAt = dialAt
  }

  /** Schedules a further dial of the address that was dialled last. */
  repeat(dialAt: number): void {
    this.#addressIndex -= 1
    this.dialAt = dialAt
  }

  startAttempt(attempt: DialAttempt, now: number): void {
    this.attempt = attempt
    this.dialledAt = now
  }

  /** Records to how many addresses the name of the running dial has resolved. */
  noteResolved(count: number): void {
    this.resolvedCount = count
  }

  endAttempt(): void {
    this.attempt = null
  }

  startHandshake(link: Link): void {
    this.link = link
  }

  endHandshake(): void {
    this.link = null
  }

  countSelfDial(uri: string): void {
    this.#selfDials.set(uri, (this.#selfDials.get(uri) ?? 0) + 1)
  }

  resetSelfDials(uri: string): void {
    this.#selfDials.delete(uri)
  }

  /**
   * Lowers the count of failures after a link has ended, if the link showed that the host works.
   *
   * A stable link resets the count. A short link caps it at 3 or 4 rounds, which means a wait of a
   * few seconds. A round is one dial of each address. `heldMs` is how long the link was the one in
   * use for its host; null if it never was.
   */
  lowerBackoff(heldMs: number | null, stableMs: number, error: Error | null): void {
    let rounds: number
    if (heldMs !== null && heldMs >= stableMs) rounds = 0
    else if (heldMs !== null && (heldMs >= workedMs || error === null)) rounds = 3
    // The peer is connected to another process with this node's name. That may be this node's
    // previous process, which will end soon.
    else if (isGossipError(error) && error.code === 'ERR_NAME') rounds = 4
    else return
    this.backoff.cap(rounds * this.addresses.length)
  }

  /** Call when the link that was in use has ended. */
  noteLink({ peer, chosenAt }: Link, now: number): void {
    this.extraDials.noteLink(this.dialledAt, peer?.isAmongFew === true ? chosenAt : null, now)
    this.#backoffAt = null
  }

  removeAddress(uri: string): void {
    this.advertised = this.advertised.filter((one) => one !== uri)
    this.uris.delete(uri)
  }

  /** Returns the addresses in rotation. For a known host, it prefers `foreignAddresses`. */
  nextAddress(): string | undefined {
    const foreign = this.foreignAddresses
    const addresses = this.host !== null && foreign.length > 0 ? foreign : this.addresses
    this.#addressIndex += 1
    return addresses[this.#addressIndex % addresses.length]
  }

  /**
   * Delays the next dial and returns the wait. The wait grows once each address has failed `tries`
   * times.
   *
   * If the host is down, an extra dial may come before the backoff ends. Its failure is not counted.
   */
  postpone(now: number, tries = 1, { isDown = false, isHidden = false } = {}): number {
    const backoffAt = this.#backoffAt ?? now + this.backoff.next(Math.max(1, this.addresses.length * tries))
    const extraAt = isDown && !this.hasLeft ? now + this.extraDials.gapMs(now, isHidden) : Infinity
    this.#backoffAt = extraAt < backoffAt ? backoffAt : null
    this.dialAt = Math.max(now, Math.min(extraAt, backoffAt))
    return Math.round(this.dialAt - now)
  }
}
