/**
 * Runs the member list (`member-list.ts`) of a host: gives it the time and the state of the sessions, and
 * passes its news to them. With `expect: 'all'`, it also adds the members to the host's doubts.
 */
import type { Peer } from '../../protocol/sync/peer.js'
import type { Session } from '../../protocol/sync/session.js'
import { countMs } from './entry.js'
import { MemberList, type MemberChange, type MemberStatus } from './member-list.js'
import { alarmOf, type Alarm } from '../../base/time.js'
import type { Coherence, Finding, MemberDoubts } from '../core/coherence.js'
import type { Core } from '../core/core.js'
import { MemberLink } from './member-link.js'

/** What a node adds to the member list of its core. None of these methods may throw. */
export interface MemberNode {
  /** Whether a peer that has all rights may exchange lists. */
  trusts(session: Session): boolean
  /** The address from which a peer is connected, if known. */
  addressOf(session: Session): string | null
  /** Whether a member that is there tells this address. */
  isThereAt(uri: string): boolean
  /** Whether a host is expected only because a name of several hosts has led to it. */
  isKeptByService(host: string): boolean
  /** The peer of a session sees this host at this IP address. */
  onSeen(address: string, session: Session): void
  /** The user waits for all peers, or for more than have a link. */
  onAllNeeded(): void
  /** A member did not fit into `membersMax`. */
  onFull(): void
  /** A member left or was removed, and has no link. */
  onRemoved(host: string, uris: readonly string[]): void
  onChanges(changes: readonly MemberChange[]): void
}

export class Membership implements MemberDoubts {
  readonly list: MemberList
  node: MemberNode | null = null
  isClosed = false
  readonly #links = new Map<Session, MemberLink>()
  readonly #alarm: Alarm
  /** The members that have left, and that the next update is to stop expecting. */
  readonly #left = new Set<string>()
  #pruneAt = 0
  #isUpdateDue = false
  /** The wall clock minus the monotonic clock. It is kept, so that `since` does not jitter. */
  #offsetMs = 0

  /** `reviewDoubts` makes the core recompute `coherent`, and emit its events. */
  constructor(
    private readonly core: Core,
    private readonly coherence: Coherence,
    readonly expectsAll: boolean,
    private readonly reviewDoubts: () => void
  ) {
    this.list = new MemberList(core.host, core.limits, core.clock(), core.time.now())
    this.#alarm = alarmOf(core.time, () => this.#update(), true)
    this.#alarm(this.list.deadlineAt)
    coherence.members = this
  }

  attachNode(node: MemberNode): void {
    this.node = node
  }

  /** Lets a new session carry the list, if changes flow both ways. */
  attach(session: Session): void {
    if (!session.options.send || !session.options.receive) return
    const link = new MemberLink(session, this, this.core.time.now())
    session.shareMembers(link)
    this.#links.set(session, link)
  }

  /** Call when a session has ended. A link that does not concern the list is never reviewed. */
  detach(session: Session): void {
    if (session.peer === null || !this.concerns(session.peer.host, session.peer)) this.#links.delete(session)
  }

  concerns(host: string, ended: Peer | null): boolean {
    const isNode = (peer: Peer | null): boolean => ['members', 'node'].some((feature) => peer?.greeting.features.has(feature))
    return this.coherence.expected.has(host) || this.list.stateOf(host) !== undefined || isNode(ended) ||
      this.core.replica.sessions.with(host).some(({ peer }) => isNode(peer))
  }

  /** Converts a time of the list to the wall clock. */
  dateOf(at: number): number {
    const offsetMs = this.core.clock() - this.core.time.now()
    if (Math.abs(offsetMs - this.#offsetMs) > 1_000) this.#offsetMs = offsetMs
    return Math.round(at + this.#offsetMs)
  }

  /** Returns the members for users. After a pause, the caller may run before any timer or frame. */
  statuses(): MemberStatus[] {
    if (this.isClosed) return this.list.statuses()
    const now = this.core.time.now()
    const silent = new Map<string, number>()
    const links = [...this.#links.values()].filter(({ isInSync }) => isInSync)
    for (const { session, exchange } of links) silent.set(hostOf(session), exchange?.peerEntry?.count ?? -1)
    for (const { session } of links) if (now < session.heartbeat.silentAt) silent.delete(hostOf(session))
    return this.list.statusesAt(now, silent)
  }

  /** Whether an expected host is connected, and its list is still to come. */
  get awaitsList(): boolean {
    return [...this.#links.values()].some(({ session, exchange }) => {
      return exchange !== null && exchange.peerEntry === undefined && this.coherence.expected.has(hostOf(session))
    })
  }

  /** Applies the entries that a link has received. */
  received(link: MemberLink): void {
    this.#take(link, this.core.time.now())
    this.updateSoon()
  }

  /** Call this after changing the list. Sends its news, and reports its changes. */
  updateSoon(): void {
    if (this.#isUpdateDue) return
    this.#isUpdateDue = true
    this.core.time.soon(() => {
      this.#isUpdateDue = false
      this.#update()
    })
  }

  /** Call this before waiting for the answers of `peers` peers. */
  needPeers(peers: number | 'all' | 'connected'): void {
    if (typeof peers !== 'number' || peers > this.#links.size) this.node?.onAllNeeded()
  }

  /** Makes the last count. Each session sends it before its bye. */
  close(leave: boolean): void {
    this.list.close(leave, this.core.time.now())
    this.isClosed = true
    this.#alarm(Infinity)
  }

  amend(findings: Map<string, Finding>): void {
    if (this.isClosed) return
    this.#reviewLinks(this.core.time.now())
    if (!this.expectsAll) return
    for (const [host, finding] of findings) {
      const isLinkDoubt = finding.why === 'disconnected' || finding.why === 'silent' || finding.why === 'unclaimed'
      if (isLinkDoubt && (this.#isThere(host) || this.#hasClosedInService(host))) finding.why = null
    }
    const add = (host: string, finding: Finding): void => {
      if ((findings.get(host)?.why ?? null) === null) findings.set(host, finding)
    }
    for (const [host, sinceAt] of this.list.missing) add(host, { why: 'missing', count: 0, since: this.dateOf(sinceAt) })
    // After a pause, the counts are still fresh, but all links may have changes to bring.
    const hasLinkInSync = [...this.#links.values()].some(({ isInSync }) => isInSync)
    for (const link of this.#links.values()) {
      const isBehind = !hasLinkInSync && link.exchange !== null && link.session.afterSilence.isOpen
      const why = isBehind ? 'unclaimed' : this.#doubtOfList(link)
      if (why !== null) add(hostOf(link.session), { why, count: 0 })
    }
  }

  get relays(): Session[] | null {
    return this.expectsAll && !this.isClosed
      ? [...this.#links.values()].flatMap((link) => (link.isInSync ? [link.session] : []))
      : null
  }

  /** A node expects an address until a host has answered there. */
  #isThere(hostOrUri: string): boolean {
    const state = this.list.stateOf(hostOrUri)
    return state === undefined ? this.node?.isThereAt(hostOrUri) === true : state === 'there'
  }

  /** DNS may list a pod long after it has closed. The user has not asked for that very host. */
  #hasClosedInService(host: string): boolean {
    return this.list.stateOf(host) === 'closed' && !this.coherence.named.has(host) && this.node?.isKeptByService(host) === true
  }

  /** Returns why this host may not know all members behind a link; null if it does. */
  #doubtOfList({ session: { peer, permit }, exchange }: MemberLink): 'unlisted' | 'unclaimed' | null {
    if (peer === null) return null
    const isExpected = this.coherence.expected.has(peer.host)
    // Pages and peers with restricted rights are no members, unless the user expects them.
    const isHost = peer.greeting.features.has('node') && (permit === null || (permit.hasAll && permit.isServer))
    if (exchange === null) return isExpected || isHost ? 'unlisted' : null
    if (exchange.peerEntry === undefined) return isExpected && this.list.stateOf(peer.host) !== 'there' ? 'unclaimed' : null
    return exchange.isTaken ? null : 'unlisted'
  }

  /** Tells the list which links are in sync, and which were lost. */
  #reviewLinks(now: number): void {
    const linked = new Set<string>()
    for (const link of this.#links.values()) {
      link.review()
      const { session, isResponsive } = link
      const isLost = link.takeLoss()
      if (session.state !== 'open') this.#links.delete(session)
      if (link.isInSync) linked.add(hostOf(session))
      if (isResponsive) this.#take(link, now)
      else if (isLost) this.#lose(link, now)
    }
    this.list.setLinked(linked, now)
    if (this.list.hasChanges || this.#left.size > 0 || now >= this.list.deadlineAt) this.updateSoon()
    else this.#alarm(this.list.deadlineAt)
  }

  /** Handles a link that has just ended or fallen silent. */
  #lose({ session: { peer }, exchange }: MemberLink, now: number): void {
    if (peer === null || this.#isResponsive(peer.host)) return
    if (exchange?.peerEntry !== undefined) this.list.loseLink(exchange.peerEntry, now)
    // The member was removed while this link still seemed to work.
    if (this.list.stateOf(peer.host) === 'left') this.#left.add(peer.host)
  }

  #isResponsive(host: string): boolean {
    return [...this.#links.values()].some((link) => link.isResponsive && link.exchange !== null && hostOf(link.session) === host)
  }

  #take(link: MemberLink, now: number): void {
    if (link.exchange?.isTaken !== false || !link.canTake) return
    link.exchange.take(now)
    if (!link.exchange.isTaken) this.node?.onFull()
  }

  #update(): void {
    if (this.isClosed) return
    const { list } = this
    const now = this.core.time.now()
    list.tick(now)
    const news = list.takeNews(now)
    for (const { session, exchange, isSending } of this.#links.values()) {
      if (now >= this.#pruneAt) exchange?.prune(now)
      if (news.length === 0 || !isSending) continue
      exchange?.offer(news)
      session.wake()
    }
    if (now >= this.#pruneAt) this.#pruneAt = now + countMs
    const changes = list.takeChanges()
    this.#alarm(list.deadlineAt)
    // A host that the user expects by name may have left long before this host started.
    for (const { host, state, wasListed } of changes) {
      if (state === 'left' && (wasListed || !this.coherence.named.has(host))) this.#left.add(host)
    }
    const left = [...this.#left]
    this.#left.clear()
    for (const host of left) this.#stopExpecting(host)
    this.reviewDoubts()
    if (changes.length > 0) this.node?.onChanges(changes)
  }

  /** Treats a removed member like a peer that closed with `leave`. */
  #stopExpecting(host: string): void {
    const { core, coherence: { named } } = this
    const status = this.list.statusOf(host)
    // A member that was only forgotten has no status, and stays expected.
    if (status?.state !== 'left') return
    const sessions = core.replica.sessions.with(host)
    // A responsive peer is about to send its bye, or to contradict the removal.
    if (sessions.some(({ heartbeat }) => !heartbeat.silent)) return
    for (const session of sessions) session.close('timeout')
    this.node?.onRemoved(host, status.uris)
    const isNamed = named.has(host)
    core.forget(host)
    if (isNamed) named.add(host)
  }
}

/** Call it only for a session whose peer has identified itself. */
function hostOf({ peer }: Session): string {
  return (peer as Peer).host
}
