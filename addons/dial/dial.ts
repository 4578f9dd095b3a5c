/**
 * Decides which addresses a node dials, and which links stay open. Uses no IO, clock or timer.
 *
 * A "link" is one connection to a host. A host is "kept" if the user wants to stay connected to it,
 * by `connect` or `keep`. The node dials a kept host whenever it has no link.
 *
 * `handle(input, now)` is the only entry that changes the state. It returns actions for the caller
 * to perform. `DialScheduler` schedules the dials, and one `Pair` for each host chooses among its links.
 */
import { isGossipError, type GossipErrorCode } from '../../lib/base/errors.js'
import type { Limits } from '../../lib/base/limits.js'
import type { DialAction, DialInput } from './actions.js'
import { ActivePairs } from './active-pairs.js'
import { DialScheduler } from './dial-scheduler.js'
import { InboundLimits } from './inbound-limits.js'
import { Link, type LinkEnd, type LinkMessage, type PeerIdentity } from './link.js'
import { Pair } from './duplicate-links.js'
import type { DialAttempt } from './target.js'

export type DialOptions = {
  host: string
  limits: Limits
  random: () => number
  advertise?: readonly string[] | null | undefined
  isHidden?: () => boolean
  /** Whether a resolved address now leads straight to a listener of this node. By default, if they are equal. */
  leadsTo?: (resolved: string, listener: string) => boolean
}

/** The members of a mesh that makes links of its own. */
export interface DialMembers {
  /** Returns the members that are there, including this host, and the addresses that they tell. */
  there(): readonly { host: string; uris: readonly string[] }[]
}

/**
 * The errors that only a broken peer, or one from outside the network, causes. They count towards
 * `faultsMax`.
 */
const faults: ReadonlySet<GossipErrorCode> = new Set(['ERR_FRAME', 'ERR_SIZE', 'ERR_HELLO', 'ERR_KEY', 'ERR_REPEAT'])

export class Dial<Connection = unknown> {
  readonly host: string
  readonly limits: Limits
  readonly random: () => number
  /** The addresses at which this node listens. */
  uris: readonly string[] = []
  /** The addresses that this node tells others instead of `uris`, if the user gave any. */
  readonly advertise: readonly string[] | null
  /** Whether this node runs in a page that is hidden now. */
  readonly isHidden: () => boolean
  /** Null unless the node dials members. */
  members: DialMembers | null = null
  readonly #leadsTo: (resolved: string, listener: string) => boolean
  readonly #inbound: InboundLimits
  /** The hosts reported as `connected`, with their link; null for a kept host that has lost it. */
  readonly #reported = new Map<string, Link | null>()
  readonly #active = new ActivePairs()
  /** The actions of the current input. */
  readonly #actions: DialAction<Connection>[] = []
  #linkCount = 0
  #isClosed = false
  // These are `private` instead of `#`, because tests replace them to plant bugs.
  private readonly pairs = new Map<string, Pair>()
  private readonly scheduler: DialScheduler
  private choiceCount = 0

  constructor({ host, limits, random, advertise = null, isHidden = () => false, leadsTo = Object.is }: DialOptions) {
    this.#leadsTo = leadsTo
    this.advertise = advertise
    this.isHidden = isHidden
    this.host = host
    this.limits = limits
    this.random = random
    this.scheduler = new DialScheduler(this)
    this.#inbound = new InboundLimits(limits)
  }

  attachMembers(members: DialMembers): void {
    this.members = members
  }

  /** Applies an input. Returns the actions to perform, in order, before the next input. */
  handle(input: DialInput<Connection>, now: number): DialAction<Connection>[] {
    this.#apply(input, now)
    this.scheduler.dialDue(now)
    return this.#actions.splice(0)
  }

  /** When the next `tick` input is due. */
  get deadlineAt(): number {
    return Math.min(this.scheduler.deadlineAt, this.#active.deadlineAt)
  }

  /** Whether `outboundMax` hosts and addresses are kept. */
  get isFull(): boolean {
    return this.scheduler.isFull
  }

  /** The number of hosts whose link this node has dialled. */
  get outboundLinks(): number {
    return this.#active.dialled().length
  }

  /** The number of further links that fit under `peersMax`. Each kept host has a reserved one. */
  get space(): number {
    const meshLinks = this.#active.dialled().filter(({ host, chosen }) => chosen?.member != null && !this.keeps(host))
    return this.limits.peersMax - this.#inbound.size - this.scheduler.outboundCount - meshLinks.length
  }

  /** Whether a dial has not connected yet. */
  get isDialling(): boolean {
    return this.scheduler.isDialling
  }

  /** Returns the other hosts and addresses that are dialled and have no link, and whether a kept one is being dialled now. */
  unlinked(): { hostOrUri: string; isDialling: boolean }[] {
    return [...this.scheduler.targets.all]
      .filter(({ name, isSeeker, foreignAddresses }) => !isSeeker && foreignAddresses.length > 0 && !this.pairs.has(name))
      .map(({ name, isDialling, hasLeft }) => ({ hostOrUri: name, isDialling: isDialling && !hasLeft }))
  }

  /** Whether this node listens at a resolved address. */
  listensAt(resolved: string): boolean {
    return this.uris.some((listener) => this.#leadsTo(resolved, listener))
  }

  keeps(host: string): boolean {
    return this.scheduler.targets.kept(host) !== undefined
  }

  /** Whether a host was kept until it closed with `leave`. */
  hasLeft(host: string): boolean {
    return this.scheduler.targets.of(host)?.hasLeft === true
  }

  /** Whether a host is kept only because a name of several hosts has led to it. */
  keepsByService(host: string): boolean {
    return this.scheduler.keepsByService(host)
  }

  /** Whether the input `memberNeeded` can keep a further host. */
  get canKeepMember(): boolean {
    return this.scheduler.crowded.names.length > 0 && !this.isFull
  }

  /** Whether one of these addresses is already kept. */
  keepsAddress(uris: readonly string[]): boolean {
    return this.scheduler.targets.at(uris) !== undefined
  }

  /** Whether a host is connected or kept, or was kept until it closed with `leave`. */
  knows(host: string): boolean {
    return this.#reported.has(host) || this.scheduler.targets.of(host) !== undefined
  }

  /** Returns the hosts that are connected or kept. */
  hosts(): string[] {
    return [...new Set([...this.#reported.keys(), ...this.scheduler.targets.keptHosts()])]
  }

  /** Returns the addresses at which a kept host is dialled. */
  addresses(host: string): string[] {
    return this.scheduler.targets.kept(host)?.addresses ?? []
  }

  /** Returns the link that is in use for a host. `Pair` chooses it if there are several. */
  link(host: string): Link | null {
    return this.pairs.get(host)?.chosen ?? null
  }

  /** Whether a host has no link, or only a silent one. */
  needsLink(host: string): boolean {
    return this.pairs.get(host)?.needsLink ?? true
  }

  /**
   * Returns those resolved addresses of an attempt that are worth dialling.
   *
   * Returns none if they all lead to other hosts that are connected. The caller then reports
   * `dialSkipped`.
   */
  resolvedToTry(attempt: DialAttempt, resolvedUris: readonly string[]): readonly string[] {
    return this.scheduler.resolvedToTry(attempt, resolvedUris)
  }

  /**
   * Returns the hosts with which a dial that has connected needs no session. If one of them answers,
   * the caller may hang up, and report `dialFailed`.
   */
  hostsToSkip(attempt: DialAttempt, resolved: string | null): string[] {
    return this.scheduler.hostsToSkip(attempt, resolved)
  }

  /** For the classes in this folder: adds an action to the result of the running `handle`. */
  request(action: DialAction<Connection>): void {
    this.#actions.push(action)
  }

  /**
   * For `Pair`: returns the next sequence number for choosing a link.
   *
   * All pairs share one counter, because the peer may remember a choice after its pair is gone.
   */
  nextChoice(): number {
    return (this.choiceCount += 1)
  }

  /** For `DialScheduler`, after a host stops being kept: reports `disconnected` if it has no link. */
  reportIfAway(host: string): void {
    if (this.#reported.get(host) === null) this.#reportDisconnected(host, null)
  }

  #apply(input: DialInput<Connection>, now: number): void {
    switch (input.type) {
      case 'connect':
        return this.scheduler.connect(input.uris, now)
      case 'keep':
        return this.#keep(input.host, input.isKept, now)
      case 'disconnect':
        return this.#disconnect(input.hostOrUri, now)
      case 'close':
        return this.#close(input.owed ?? [])
      case 'listening':
        return void (this.uris = input.uris)
      case 'accepted':
        return this.#accepted(input.connection, input.address, now)
      case 'dialled':
        return this.#dialled(input.attempt, input.connection, input.resolved)
      case 'dialFailed':
        return this.scheduler.failed(input.attempt, input.error, now)
      case 'dialSkipped':
        return this.scheduler.skipped(input.attempt, now)
      case 'hello':
        return this.#hello(input.link, input.peer, now)
      case 'message':
        return this.receive(input.link, input.message, now)
      case 'probeAnswered':
        return this.#pairOf(input.link)?.probeAnswered(input.link, now)
      case 'silence':
        return this.#silence(input.link, input.isSilent, now)
      case 'ended':
        return this.#ended(input.link, input.end, now)
      case 'wake':
        return this.#wake(now)
      case 'tick':
        return this.#tick(now)
      default:
        return this.#applyOfMesh(input, now)
    }
  }

  #applyOfMesh(input: Extract<DialInput<Connection>, { type: `member${string}` }>, now: number): void {
    if (input.type === 'memberDialled') this.#memberDialled(input)
    else if (input.type === 'memberNeeded') this.#memberNeeded(input.host, input.uris, now)
    else if (input.type === 'memberThere') this.scheduler.memberThere(input.host, input.uris, now)
    else this.#memberLeft(input.host, input.uris)
  }

  #keep(host: string, isKept: boolean, now: number): void {
    const { targets } = this.scheduler
    const known = targets.of(host)
    if (isKept) {
      targets.markBack(known)
      const target = known ?? targets.add(host, [], now)
      target.keepByName()
      const link = this.link(host)
      // Start with the dialled address. If the host has sent a link message, `#linksChanged` replaces it
      // with the addresses in that message.
      if (link !== null) target.setAdvertised(link.uri === null ? [] : [link.uri])
    } else if (known !== undefined) {
      this.scheduler.abandon(known)
    }
    const pair = this.pairs.get(host)
    pair?.resend()
    if (pair !== undefined) this.#linksChanged(pair, null, now)
  }

  #disconnect(hostOrUri: string, now: number): void {
    const targets = this.scheduler.targets.matching(hostOrUri)
    for (const target of targets) this.scheduler.abandon(target)
    for (const host of new Set([hostOrUri, ...targets.map((target) => target.host)])) {
      const pair = host === null ? undefined : this.pairs.get(host)
      pair?.close('close')
      if (pair !== undefined) this.#linksChanged(pair, null, now)
    }
  }

  #close(owed: readonly string[]): void {
    this.#isClosed = true
    this.scheduler.close(owed)
  }

  #accepted(connection: Connection, address: string | null, now: number): void {
    const limit = this.#isClosed ? 'peersMax' : this.#inbound.exceededBy(address, now)
    if (limit !== null || this.space <= 0)
      return this.request({ type: 'refuse', connection, address, limit: limit ?? 'peersMax' })
    const link = this.createLink(null, address, null)
    this.#inbound.add(link)
    this.request({ type: 'open', link, connection })
  }

  #dialled(attempt: DialAttempt, connection: Connection, resolved: string | null): void {
    const link = this.createLink(attempt.uri, null, resolved)
    this.request(this.scheduler.dialled(attempt, link) ? { type: 'open', link, connection } : { type: 'destroy', connection })
  }

  #memberDialled({ host, uri, connection }: Extract<DialInput<Connection>, { type: 'memberDialled' }>): void {
    this.request({ type: 'open', link: this.createLink(uri, null, null, host), connection })
  }

  #memberNeeded(host: string, uris: readonly string[], now: number): void {
    if (this.keeps(host) || !this.canKeepMember) return
    this.scheduler.keepMember(host, uris, now)
    this.pairs.get(host)?.resend()
  }

  #memberLeft(host: string, uris: readonly string[]): void {
    this.scheduler.targets.markMemberLeft(host, uris)
    this.reportIfAway(host)
  }

  private createLink(uri: string | null, address: string | null, resolved: string | null, member: string | null = null): Link {
    this.#linkCount += 1
    return new Link(this.#linkCount, uri, address, resolved, member)
  }

  #hello(link: Link, peer: PeerIdentity, now: number): void {
    this.#inbound.countHello(link)
    const isUnwanted = (link.member ?? peer.host) !== peer.host || this.scheduler.declines(link, peer, now)
    if (isUnwanted) return this.request({ type: 'close', link, reason: 'unkept' })
    link.identify(peer)
    if (link.uri === null && peer.isNode) this.scheduler.dialledByNode(now)
    this.scheduler.hello(link, peer, now)
    const pair = this.pairs.get(peer.host) ?? new Pair(this, peer.host)
    this.pairs.set(peer.host, pair)
    pair.add(link, now)
    this.#linksChanged(pair, null, now)
  }

  private receive(link: Link, message: LinkMessage, now: number): void {
    const pair = this.#pairOf(link)
    if (pair?.links.has(link) !== true) return
    pair.receive(link, message, now)
    this.#linksChanged(pair, null, now)
  }

  /**
   * Records whether frames still arrive on a link. A silent host is dialled again: its link may be
   * dead, or TCP may wait long before it retransmits.
   */
  #silence(link: Link, isSilent: boolean, now: number): void {
    const pair = this.#pairOf(link)
    if (pair?.chosen !== link) return
    pair.setSilent(isSilent)
    if (isSilent) this.scheduler.seekSoon(now)
  }

  #ended(link: Link, end: LinkEnd, now: number): void {
    const { error } = end
    this.#inbound.delete(link)
    if (isGossipError(error) && faults.has(error.code)) this.#inbound.countFault(link.address, now)
    this.scheduler.ended(link, end, now)
    if (link.peer !== null) this.peerLinkEnded(link, link.peer.host, end, now)
  }

  /** Handles the end of a link whose hello had arrived. */
  private peerLinkEnded(link: Link, host: string, { left, error }: LinkEnd, now: number): void {
    const pair = this.pairs.get(host)
    const target = this.scheduler.targets.kept(host)
    const wasChosen = pair?.chosen === link
    if (wasChosen) target?.noteLink(link, now)
    target?.lowerBackoff(wasChosen ? now - link.chosenAt : null, this.limits.stableMs, error)
    const hasLeft = left && (pair?.believesLeave(link) ?? true)
    pair?.remove(link, now)
    if (hasLeft && target !== undefined) {
      this.scheduler.targets.markLeft(target)
      target.postpone(now)
    }
    // A visitor cannot come back behind a name, and must not delay the search.
    if (wasChosen && (target !== undefined || !link.isFromVisitor)) this.scheduler.seekSoon(now)
    if (pair !== undefined) this.#linksChanged(pair, error, now)
  }

  /**
   * Dials soon. Also resets all backoffs, because the network may need a few more seconds, and the
   * first dials may fail.
   */
  #wake(now: number): void {
    for (const target of this.scheduler.targets.all) target.backoff.reset()
    this.scheduler.dialSoon(now)
  }

  #tick(now: number): void {
    for (const pair of [...this.pairs.values()]) {
      pair.tick(now)
      this.#linksChanged(pair, null, now)
    }
    this.scheduler.abortOverdue(now)
  }

  #pairOf({ peer }: Link): Pair | undefined {
    return peer === null ? undefined : this.pairs.get(peer.host)
  }

  /**
   * Runs after the links to a host have changed. Reports `connected` or `disconnected`, and closes
   * the link if neither end keeps the other. Schedules a dial if a kept host has no link left.
   */
  #linksChanged(pair: Pair, error: Error | null, now: number): void {
    const { host, chosen } = pair
    const target = this.scheduler.targets.kept(host)
    if (target !== undefined && chosen?.message != null) target.setAdvertised(chosen.message.uris)
    // The report waits for the first link message, which has the host's addresses.
    if (chosen !== null && chosen.isKeptByPeer !== null) this.#reportConnected(host, chosen, now)
    // A closed node keeps no host, but its links must stay until they have delivered its last writes.
    const isNeeded = target !== undefined || this.#isClosed
    if (chosen?.isKeptByPeer === false && !isNeeded && !chosen.isLasting) pair.close('unkept')
    if (pair.chosen === null && this.#reported.has(host)) {
      if (target === undefined) this.#reportDisconnected(host, error)
      else this.#reported.set(host, null)
    }
    this.#active.update(pair)
    if (pair.links.size > 0) return
    this.pairs.delete(host)
    if (target?.canDial === true && target.dialAt <= now) this.scheduler.backOff(target, error, now)
  }

  #reportConnected(host: string, link: Link, now: number): void {
    const before = this.#reported.get(host)
    // The user does not hear of a closed node's last dials.
    if (before === link || (this.#isClosed && this.keeps(host))) return
    this.#reported.set(host, link)
    this.request({ type: 'connected', host, link, how: before === undefined ? 'new' : before === null ? 'again' : 'moved' })
    // A host that listens has just dialled this node. It may be a host that this node failed to
    // dial, because it had not started yet. Its advertised addresses cannot be trusted to show
    // that, so all addresses that wait for a retry are dialled soon.
    if (before == null && link.uri === null && !link.isFromVisitor) this.scheduler.dialSoon(now)
  }

  #reportDisconnected(host: string, error: Error | null): void {
    this.#reported.delete(host)
    this.request({ type: 'disconnected', host, error })
  }
}
