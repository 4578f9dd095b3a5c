/**
 * Decides which address to dial when. Failed dials are repeated with backoff.
 *
 * A "target" (`target.ts`) is a host or an address that the node should stay connected to. An
 * address may lead to one host, to this node itself, or to several hosts (a service name in DNS).
 * That can change between two dials.
 *
 * A "seeker" is an extra target that dials an address again after a host has answered there, to
 * find more hosts. `resolved-addresses.ts` remembers which host answered where. A DNS name always has
 * a seeker. Any other address has one only if it may be the load balancer of this node's replicas,
 * because those could otherwise pair up, and never meet the rest.
 *
 * An address that has led only to this node is no longer dialled while the node listens there. A name
 * is still resolved, and a possible load balancer is still dialled, both without a report.
 *
 * A mesh does not keep every host at a name that is "crowded" (`crowded-dns-names.ts`).
 */
import { unansweredDial, ungreetedDial } from '../../lib/base/connection-failures.js'
import { isGossipError } from '../../lib/base/errors.js'
import { Patience } from '../../lib/base/patience.js'
import { CrowdedDnsNames } from './crowded-dns-names.js'
import type { Dial } from './dial.js'
import type { Link, LinkEnd, PeerIdentity } from './link.js'
import { ResolvedAddresses } from './resolved-addresses.js'
import type { DialAttempt, Target } from './target.js'
import { Targets } from './targets.js'

/**
 * A host that has answered a dial of `uri`. `mayLeadToMore`: `uri` may lead to other hosts too.
 * `isKnown`: this host has answered at that resolved address before, or the address is shared.
 */
type Answer = { host: string; uri: string; mayLeadToMore: boolean; isKnown: boolean }

/** After this many dials in a row reached this node, `coherent` stops waiting for the address, and its reports end. */
const selfDialsMax = 4

/** The delay before a seeker looks for more hosts at an address. */
const seekMs = 1_000

/**
 * A seeker dials an address with a known host this many times. A different host may answer, which
 * shows that the address is a load balancer.
 */
const rechecksMax = 3

/**
 * The same for an address that may be this node's own balancer. Replicas that dial in a fixed order
 * get the same partner from round robin each time. Only the later waits differ enough to mix them.
 */
const ownRechecksMax = 8

/** `dialSoon` leaves at least this time between two dials of one target. */
const soonIntervalMs = 1_000

export class DialScheduler {
  readonly targets: Targets
  readonly crowded: CrowdedDnsNames
  /** The dialled links that wait for a hello. */
  readonly #handshakes = new Map<Link, Target>()
  readonly #attempts = new Set<DialAttempt>()
  readonly #resolved: ResolvedAddresses
  /** How many more dials each target gets, without a backoff; null until the node closes. */
  #dialsLeft: Map<Target, number> | null = null

  constructor(private readonly dial: Dial) {
    this.targets = new Targets(dial)
    this.#resolved = new ResolvedAddresses(dial)
    this.crowded = new CrowdedDnsNames(dial, this.targets, this.#resolved)
  }

  /** Whether `outboundMax` targets are kept. */
  get isFull(): boolean {
    return this.targets.keptCount >= this.dial.limits.outboundMax
  }

  get isDialling(): boolean {
    return this.#attempts.size > 0
  }

  /** The number of targets that have an outbound link, or need one. */
  get outboundCount(): number {
    return [...this.targets.all].filter(({ host, isSeeker, hasLeft, addresses }) => {
      const hasInboundLink = host !== null && this.dial.link(host)?.uri === null
      return !isSeeker && !hasLeft && addresses.length > 0 && !hasInboundLink
    }).length
  }

  /** When the next dial is due or times out. */
  get deadlineAt(): number {
    let at = Infinity
    for (const attempt of this.#attempts) at = Math.min(at, attempt.wait.checkAt)
    if (this.#attempts.size >= this.dial.limits.dialsMax) return at
    for (const target of this.targets.all) if (this.#needsDial(target)) at = Math.min(at, target.dialAt)
    return at
  }

  /** Keeps the host that answers at one of these addresses. */
  connect(uris: readonly string[], now: number): void {
    const known = this.targets.at(uris)
    if (known === undefined) {
      this.targets.add(null, uris, now)
      return
    }
    this.targets.markBack(known)
    for (const uri of uris) known.uris.add(uri)
    known.backoff.reset()
    known.schedule(now)
  }

  /**
   * Removes a target at the user's request, and the seekers of its addresses. They would find its
   * host again.
   */
  abandon(target: Target): void {
    for (const uri of target.uris) {
      const seeker = this.targets.seeker(uri)
      if (seeker !== undefined) this.#remove(seeker)
    }
    this.#remove(target)
  }

  /** Removes all targets but those in `owed`, which get one last dial at each of their addresses. */
  close(owed: readonly string[]): void {
    this.#dialsLeft = new Map()
    for (const target of [...this.targets.all]) {
      if (target.isSeeker || !owed.includes(target.name)) this.#remove(target)
      else this.#dialsLeft.set(target, target.addresses.length - (target.isDialling ? 1 : 0))
    }
  }

  /** See `Dial.resolvedToTry`. */
  resolvedToTry({ target, uri }: DialAttempt, resolvedUris: readonly string[]): readonly string[] {
    target.noteResolved(resolvedUris.length)
    this.crowded.noteResolved(target, uri)
    this.#resolved.noteName(uri, resolvedUris, this.crowded.hasManyAddresses(target))
    const wanted = this.crowded.skipsMembers(target, uri) ? this.crowded.withoutMembers(target, resolvedUris) : resolvedUris
    const free = wanted.filter((resolved) => {
      const owner = this.#resolved.owner(resolved)
      if (owner === undefined || owner === target.host) return true
      // Another host answered here before. Skip the address if that is this node, or is still
      // connected. But an address from `connect` that has no host yet may lead to a connected host.
      return owner !== this.dial.host && (!this.#resolved.isOccupied(resolved) || (target.host === null && !target.isSeeker))
    })
    if (target.isSeeker) return [...new Set([...free, ...this.#toRecheck(target, resolvedUris)])]
    if (free.length > 0 || target.host !== null) return free
    return resolvedUris.filter((resolved) => !this.#isOwn(target, uri, resolved))
  }

  /** See `Dial.hostsToSkip`. */
  hostsToSkip({ target }: DialAttempt, resolved: string | null): string[] {
    if (!target.isSeeker || resolved === null || !this.#resolved.mayBeOwnBalancer(resolved)) return []
    return this.targets.keptHosts().filter((host) => this.#resolved.isKnownAt(resolved, host) && !this.dial.needsLink(host))
  }

  /** The first time that a node dials this one, looks for replicas wherever a node has answered. */
  dialledByNode(now: number): void {
    if (this.#resolved.isDialledByNode) return
    this.#resolved.markDialledByNode()
    for (const uri of [...this.targets.all].flatMap(({ host, uris }) => (host === null ? [] : [...uris]))) {
      if (this.#resolved.mayBeOwnBalancer(uri)) this.targets.addSeeker(uri, now + seekMs)
    }
  }

  /** Keeps a member as if a crowded name had led to it. `uris` are the addresses that it tells. */
  keepMember(host: string, uris: readonly string[], now: number): void {
    const target = this.targets.of(host) ?? this.targets.add(host, this.crowded.names, now)
    this.targets.markBack(target)
    target.setAdvertised(uris)
    target.backoff.reset()
    target.schedule(now)
  }

  /** Handles the input `memberThere`. */
  memberThere(host: string, uris: readonly string[], now: number): void {
    if (this.crowded.hasManyMembers) this.#resolveSoon(now)
    if (this.crowded.names.length === 0) return
    this.#resolved.forget(host)
    // A member that is back dials only a few hosts. So this host dials it, if it was kept.
    const target = this.targets.of(host)
    if (target !== undefined && this.dial.needsLink(host) && !(target.hasLeft && this.isFull)) this.keepMember(host, uris, now)
  }

  /** See `Dial.keepsByService`. */
  keepsByService(host: string): boolean {
    const target = this.targets.kept(host)
    return target?.isNamed === false && [...target.uris].every((uri) => this.#resolved.isService(uri))
  }

  /**
   * Handles a hello, if a crowded name has led to a member that was not sought. Returns whether that
   * is so; the link is then to be closed. It happens if members tell other addresses than DNS does.
   */
  declines(link: Link, peer: PeerIdentity, now: number): boolean {
    const { host } = peer
    const target = this.#handshakes.get(link)
    if (target === undefined || !this.crowded.skipsMembers(target, link.uri ?? '')) return false
    if (target.host === host || !this.crowded.isThere(host)) return false
    this.#endHandshake(link)
    if (link.resolved !== null) this.#resolved.record(link.resolved, peer)
    // The search for one host goes on at once if the next dial skips this address.
    if (!target.isSeeker && this.#resolved.owner(link.resolved ?? '') === host) target.repeat(now)
    else this.backOff(target, null, now)
    return true
  }

  /** Handles a dial whose address leads only to other hosts, or only to this node. */
  skipped(attempt: DialAttempt, now: number): void {
    if (!this.#finish(attempt)) return
    const { target, uri } = attempt
    if (target.isSeeker) {
      target.schedule(now + this.dial.limits.backoffMsMax)
      return
    }
    if (target.host === null) return void target.postpone(now, selfDialsMax)
    if (!this.crowded.isCrowded(uri) || !this.crowded.mayBeListedLate(target)) target.removeAddress(uri)
    this.#retryOrRemove(target, now)
  }

  /** Handles a successful dial. Returns false if the dial was aborted before. */
  dialled(attempt: DialAttempt, link: Link): boolean {
    if (!this.#finish(attempt)) return false
    attempt.target.startHandshake(link)
    this.#handshakes.set(link, attempt.target)
    return true
  }

  failed(attempt: DialAttempt, error: Error | null, now: number): void {
    if (this.#finish(attempt)) this.backOff(attempt.target, error, now)
  }

  /**
   * Handles a peer's hello, which names its host. For a dialled link, records which host answered
   * at the address, and starts a seeker if more hosts may be there.
   */
  hello(link: Link, peer: PeerIdentity, now: number): void {
    const { host } = peer
    const { uri, resolved } = link
    this.targets.markBack(this.targets.of(host))
    const target = this.#endHandshake(link)
    if (target === null || uri === null) return
    this.#dialsLeft?.delete(target)
    const { isSeeker } = target
    this.targets.resetSelfDials(target, uri)
    const wasThere = resolved !== null && this.#resolved.owner(resolved) === host
    if (resolved !== null) this.#resolved.record(resolved, peer)
    const isShared = resolved !== null && this.#resolved.isShared(resolved)
    // A seeker backs off if it found a kept host again, at the same address or through a load
    // balancer. It also backs off if it found a new host, but `outboundMax` is reached.
    if (isSeeker && (this.dial.keeps(host) ? wasThere || isShared : this.isFull)) return this.backOff(target, null, now)
    const mayBeOwnBalancer = target.uris.has(uri) && this.#resolved.mayBeOwnBalancer(uri)
    const mayLeadToMore = resolved !== null && (resolved !== uri || mayBeOwnBalancer)
    if (target.host !== null && target.host !== host) {
      if (mayBeOwnBalancer) this.targets.addSeeker(uri, now + seekMs)
      return this.#otherAnswered(target, { host, uri, mayLeadToMore, isKnown: wasThere || isShared }, now)
    }
    if (target.host === null) this.targets.identify(target, host)
    if (mayLeadToMore) this.targets.addSeeker(uri, now + this.#seekMsAfter(target, isSeeker))
  }

  /** Handles the end of a link. Only a dialled link that ends before its hello matters here. */
  ended(link: Link, { error, mirrored }: LinkEnd, now: number): void {
    const target = this.#endHandshake(link)
    if (target === null) return
    if (!mirrored) return this.backOff(target, ungreetedDial(error), now)
    this.dialledByNode(now)
    const { uri, resolved } = link
    if (resolved !== null) this.#resolved.record(resolved)
    const isGone = uri !== null && resolved !== null && this.#resolved.isShared(resolved) &&
      target.isMissingAt(uri, ownRechecksMax)
    if (!isGone) return this.#reachedItself(target, link, error, now)
    // This node's own answer now counts like another host's.
    this.targets.releaseAddress(target, uri, now)
    this.#retryOrRemove(target, now)
  }

  /** Schedules the next dial of a target whose last dial has reached this node. */
  #reachedItself(target: Target, { uri, resolved }: Link, error: Error | null, now: number): void {
    // The other hosts at a name or a balancer must still be tried. They show whether the host is gone.
    if (target.host !== null && resolved !== null && (target.resolvedCount > 1 || this.#resolved.isShared(resolved)))
      return this.backOff(target, error, now, selfDialsMax)
    // The target now prefers its other addresses. But those may be dead, and this one a load balancer.
    const hasOthers = target.host !== null || target.resolvedCount > 1
    const mayBeBalancer = uri !== null && resolved !== null && target.uris.has(uri) && !this.dial.uris.includes(resolved)
    if (hasOthers && mayBeBalancer) this.targets.addSeeker(uri, now + seekMs)
    const wasReported = !target.isSeeker && target.isAloneAt(uri ?? '', selfDialsMax)
    target.countSelfDial(uri ?? '')
    if (target.host === null && !target.isSeeker && target.selfDials === selfDialsMax) {
      this.dial.request({ type: 'forget', hostOrUri: target.name })
    }
    // The target stays, because a service name may lead to another host next time.
    if (target.host !== null && target.foreignAddresses.length > 0) target.schedule(now)
    else if (wasReported) target.postpone(now, selfDialsMax)
    else this.backOff(target, error, now, selfDialsMax)
  }

  /**
   * Whether a dial of `uri` at a resolved address can only reach this node. Several dials must have
   * shown that, because processes may share a port. Ask before each dial: an IP address may move.
   * A closing node no longer listens.
   */
  #isOwn(target: Target, uri: string, resolved: string): boolean {
    if (this.#dialsLeft !== null) return false
    return target.isAloneAt(uri, ownRechecksMax) && !this.#resolved.isShared(resolved) && this.dial.listensAt(resolved)
  }

  /** Shortens the wait of all targets that need a link. */
  dialSoon(now: number): void {
    for (const target of this.targets.all) {
      if (target.isSeeker || !this.#needsDial(target)) continue
      const soon = now + this.dial.random() * this.dial.limits.backoffMsMin
      target.schedule(Math.min(target.dialAt, Math.max(soon, target.dialledAt + soonIntervalMs)))
    }
  }

  /** Resets the backoff of all seekers, because a lost host may come back behind a service name. */
  seekSoon(now: number): void {
    for (const target of this.targets.all) {
      if (!target.isSeeker) continue
      target.backoff.reset()
      target.schedule(now + seekMs)
    }
  }

  /**
   * Delays the next dial of a target. Requests the action `backoff`, unless the target is a seeker.
   */
  backOff(target: Target, error: Error | null, now: number, tries = 1): void {
    // A dial that has timed out brings no extra dials, because those would fill `dialsMax`.
    const isDown = error !== null && (!isGossipError(error) || error.code === 'ERR_RESET')
    const waitMs = target.postpone(now, tries, { isDown, isHidden: this.dial.isHidden() })
    if (target.isSeeker) return this.#removeIfDone(target)
    this.dial.request({ type: 'backoff', hostOrUri: target.name, waitMs, failures: target.backoff.failures, error })
  }

  /** Aborts the dials that have taken `dialMs`. */
  abortOverdue(now: number): void {
    for (const attempt of [...this.#attempts]) {
      attempt.wait.advance(now)
      if (!attempt.wait.isOver) continue
      this.dial.request({ type: 'abortDial', attempt })
      this.failed(attempt, unansweredDial({ address: attempt.uri, ms: this.dial.limits.dialMs }), now)
    }
  }

  /** Starts the dials that are due, up to `dialsMax` at a time. */
  dialDue(now: number): void {
    const { dialsMax, dialMs } = this.dial.limits
    for (const target of this.targets.leftInExcess()) this.#remove(target)
    if (this.#attempts.size >= dialsMax) return
    const due = [...this.targets.all].filter((target) => this.#isDue(target, now) && this.#needsDial(target))
    // The most overdue target goes first. Otherwise dead addresses could fill `dialsMax` forever.
    for (const target of due.sort((a, b) => a.dialAt - b.dialAt)) {
      if (this.#attempts.size >= dialsMax) return
      const uri = target.nextAddress()
      if (uri === undefined) continue
      if (this.#isOwn(target, uri, uri)) {
        target.postpone(now, selfDialsMax)
        continue
      }
      const attempt = { target, uri, wait: new Patience(dialMs, now) }
      target.startAttempt(attempt, now)
      this.#dialsLeft?.set(target, (this.#dialsLeft.get(target) ?? 0) - 1)
      this.#attempts.add(attempt)
      this.dial.request({ type: 'dial', attempt })
    }
  }

  /** Returns the addresses that a seeker dials although their host is known, to detect a load balancer. */
  #toRecheck(seeker: Target, resolvedUris: readonly string[]): readonly string[] {
    const { failures } = seeker.backoff
    if (failures >= ownRechecksMax) return []
    if (failures < rechecksMax && resolvedUris.length === 1) return resolvedUris
    const isListOfHosts = this.crowded.hasManyAddresses(seeker) || resolvedUris.some((uri) => this.dial.uris.includes(uri))
    return isListOfHosts ? [] : resolvedUris.filter((uri) => this.#resolved.mayBeOwnBalancer(uri))
  }

  /** Removes a seeker whose address has proved to be neither a DNS name nor a load balancer. */
  #removeIfDone(seeker: Target): void {
    if (seeker.backoff.failures >= ownRechecksMax && this.#resolved.owner(seeker.name) !== undefined) this.#remove(seeker)
  }

  /** Lets the seekers check soon whether their names have become crowded. */
  #resolveSoon(now: number): void {
    for (const target of this.targets.all) {
      if (!target.isSeeker || this.crowded.isCrowded(target.name)) continue
      target.schedule(Math.min(target.dialAt, Math.max(now, target.dialledAt + seekMs)))
    }
  }

  /** Returns the wait before the next search, after a target has found a host. */
  #seekMsAfter(target: Target, wasSeeker: boolean): number {
    if (!this.crowded.hasManyAddresses(target)) return wasSeeker ? 0 : seekMs
    // A member list comes only after a sync, which may take long. So each host found adds a wait.
    return Math.min(seekMs * this.targets.keptCount, this.dial.limits.backoffMsMax)
  }

  /** Ends an attempt. Returns false if it had already ended. */
  #finish(attempt: DialAttempt): boolean {
    if (!this.#attempts.delete(attempt)) return false
    attempt.target.endAttempt()
    return true
  }

  /** Returns the target that dialled a link, if the link was still waiting for its hello. */
  #endHandshake(link: Link): Target | null {
    const target = this.#handshakes.get(link) ?? null
    this.#handshakes.delete(link)
    target?.endHandshake()
    return target
  }

  #remove(target: Target): void {
    const { host, attempt, link } = target
    this.targets.delete(target)
    if (attempt !== null) {
      this.#attempts.delete(attempt)
      this.dial.request({ type: 'abortDial', attempt })
    }
    if (link !== null) {
      this.#handshakes.delete(link)
      this.dial.request({ type: 'close', link, reason: 'close' })
    }
    if (host !== null) this.dial.reportIfAway(host)
  }

  /** Handles the hello of another host than the target's. */
  #otherAnswered(target: Target, { host, uri, mayLeadToMore, isKnown }: Answer, now: number): void {
    if (this.crowded.isCrowded(uri)) {
      // The answering host is no member yet. Another address of the name may have the target's host.
      if (!this.isFull) this.targets.giveAddress(host, uri, now)
      return isKnown ? this.backOff(target, null, now) : target.repeat(now)
    }
    if (target.uris.has(uri)) this.targets.giveAddress(host, uri, now)
    // The target loses this address. Exception: the address leads to several hosts, and the target's
    // own host has connected during this dial.
    if (!mayLeadToMore || this.dial.needsLink(target.name)) target.removeAddress(uri)
    this.#retryOrRemove(target, now)
  }

  /**
   * Runs after another host answered at a target's address. Retries later if the user still wants
   * the target; otherwise removes it.
   */
  #retryOrRemove(target: Target, now: number): void {
    if (target.isWanted) this.backOff(target, null, now)
    else this.#remove(target)
  }

  #isDue(target: Target, now: number): boolean {
    return this.#dialsLeft === null ? target.dialAt <= now : (this.#dialsLeft.get(target) ?? 0) > 0
  }

  #needsDial(target: Target): boolean {
    return target.canDial && (target.host === null || this.dial.needsLink(target.host))
  }
}
