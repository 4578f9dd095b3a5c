/**
 * Runs the member list (`member-list.ts`) of a host: gives it the time and the state of the sessions, and
 * passes its news to them. With `expect: 'all'`, it also adds the members to the host's doubts.
 *
 * An event on a link visits only the links with that host. A change of the list visits all.
 */
import { membersKey } from '../../protocol/persistence/entries.js'
import type { Peer } from '../../protocol/sync/peer.js'
import type { Session } from '../../protocol/sync/session.js'
import { countMs, isSameList, type MemberEntry } from './entry.js'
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
  /** The sessions whose links were in sync at their last review. */
  readonly #inSync = new Set<Session>()
  /** The expected hosts that are connected, and whose list is still to come. */
  readonly #awaited = new Set<string>()
  /** The hosts that have sent entries since the last update. */
  readonly #heard = new Set<string>()
  /** What the doubts about all hosts depend on, as of the last review. */
  #reviewed = { version: 0, hasLinkInSync: false }
  readonly #alarm: Alarm
  /** The members that have left, and that the next update is to stop expecting. */
  readonly #left = new Set<string>()
  /** When all links are next pruned and reviewed. */
  #upkeepAt = 0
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
    if (expectsAll) this.list.recall(core.replica.members)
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

  /** Call when a session has ended. A review of its host must follow. */
  detach(session: Session): void {
    const link = this.#links.get(session)
    if (link !== undefined && !this.isClosed) this.#reviewLink(link, this.core.time.now())
    this.#links.delete(session)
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
    return this.#awaited.size > 0
  }

  /** Applies the entries that a link has received. */
  received(link: MemberLink): void {
    this.#passToList(link, this.core.time.now())
    this.#heard.add(hostOf(link.session))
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

  hosts(): string[] {
    return [...this.list.missing.keys(), ...[...this.#links.keys()].flatMap(({ peer }) => peer?.host ?? [])]
  }

  reviewLinks(host: string): boolean {
    if (this.isClosed) return false
    const { list } = this
    const now = this.core.time.now()
    const links = this.#linksWith(host)
    for (const link of links) this.#reviewLink(link, now)
    list.setLinked(host, links.some(({ session }) => this.#inSync.has(session)), now)
    const lacksList = links.some(({ exchange }) => exchange !== null && exchange.peerEntry === undefined)
    if (lacksList && this.coherence.expected.has(host)) this.#awaited.add(host)
    else this.#awaited.delete(host)
    if (list.hasChanges || this.#left.size > 0 || now >= list.deadlineAt) this.updateSoon()
    else this.#alarm(list.deadlineAt)
    const hasLinkInSync = this.#inSync.size > 0
    if (this.#reviewed.version === list.version && this.#reviewed.hasLinkInSync === hasLinkInSync) return false
    this.#reviewed = { version: list.version, hasLinkInSync }
    return this.expectsAll
  }

  amend(host: string, finding: Finding | null): Finding | null {
    if (this.isClosed || !this.expectsAll) return finding
    const found = finding?.why ?? null
    const isLinkDoubt = found === 'disconnected' || found === 'silent' || found === 'unclaimed'
    if (isLinkDoubt ? !this.#isThere(host) && !this.#hasClosedInService(host) : found !== null) return finding
    const sinceAt = this.list.missing.get(host)
    if (sinceAt !== undefined) return { why: 'missing', count: 0, since: this.dateOf(sinceAt) }
    for (const link of this.#linksWith(host)) {
      // After a pause, the counts are still fresh, but all links may have changes to bring.
      const isBehind = this.#inSync.size === 0 && link.exchange !== null && link.session.afterSilence.isOpen
      const why = isBehind ? 'unclaimed' : this.#doubtOfList(link)
      if (why !== null) return { why, count: 0 }
    }
    return null
  }

  get relays(): Iterable<Session> | null {
    return this.expectsAll && !this.isClosed ? this.#inSync : null
  }

  #linksWith(host: string): MemberLink[] {
    return this.core.replica.sessions.with(host).flatMap((session) => this.#links.get(session) ?? [])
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

  /** Notes whether a link is in sync, and passes its entries or its loss to the list. */
  #reviewLink(link: MemberLink, now: number): void {
    link.startOrEndExchange()
    const isLost = link.takeLoss()
    if (link.isInSync) this.#inSync.add(link.session)
    else this.#inSync.delete(link.session)
    if (link.isResponsive) this.#passToList(link, now)
    else if (isLost) this.#lose(link, now)
  }

  /** Handles a link that has just ended or fallen silent. */
  #lose({ session: { peer }, exchange }: MemberLink, now: number): void {
    if (peer === null || this.#isResponsive(peer.host)) return
    if (exchange?.peerEntry !== undefined) this.list.loseLink(exchange.peerEntry, now)
    // The member was removed while this link still seemed to work.
    if (this.list.stateOf(peer.host) === 'left') this.#left.add(peer.host)
  }

  #isResponsive(host: string): boolean {
    return this.#linksWith(host).some((link) => link.isResponsive && link.exchange !== null)
  }

  #passToList(link: MemberLink, now: number): void {
    if (link.exchange?.isTaken !== false || !link.canTake) return
    link.exchange.passToList(now)
    if (!link.exchange.isTaken) this.node?.onFull()
  }

  #update(): void {
    if (this.isClosed) return
    const { list } = this
    const now = this.core.time.now()
    list.tick(now)
    const news = list.takeNews(now)
    const isUpkeepDue = now >= this.#upkeepAt
    if (isUpkeepDue) {
      this.#upkeepAt = now + countMs
      for (const { exchange } of this.#links.values()) exchange?.prune(now)
    }
    if (news.length > 0) this.#offer(news)
    const changes = list.takeChanges()
    if (changes.length > 0) this.#keepMembers()
    this.#alarm(list.deadlineAt)
    // A host that the user expects by name may have left long before this host started.
    for (const { host, state, wasListed } of changes) {
      if (state === 'left' && (wasListed || !this.coherence.named.has(host))) this.#left.add(host)
    }
    const left = [...this.#left]
    this.#left.clear()
    for (const host of left) this.#stopExpecting(host)
    const heard = [...this.#heard]
    this.#heard.clear()
    if (isUpkeepDue || changes.length > 0) this.reviewDoubts()
    else for (const host of heard) this.core.reviewPeers(host)
    if (changes.length > 0) this.node?.onChanges(changes)
  }

  /** Saves the members' names, so that the next start is not coherent without them. */
  #keepMembers(): void {
    const { host: own, replica, replica: { writer } } = this.core
    if (writer === null || !this.expectsAll) return
    const members = this.list.statuses().flatMap(({ host, state }) => (host === own || state === 'left' ? [] : host))
    if (isSameList(members, replica.members)) return
    replica.members = members
    writer.note(membersKey, () => JSON.stringify(replica.members))
  }

  #offer(news: readonly MemberEntry[]): void {
    for (const { session, exchange, isSending } of this.#links.values()) {
      if (!isSending) continue
      exchange?.offer(news)
      session.wake()
    }
  }

  /** Treats a removed member like a peer that closed with `leave`. */
  #stopExpecting(host: string): void {
    const { core, coherence } = this
    const status = this.list.statusOf(host)
    // A member that was only forgotten has no status, and stays expected.
    if (status?.state !== 'left') return
    const sessions = core.replica.sessions.with(host)
    // A responsive peer is about to send its bye, or to contradict the removal.
    if (sessions.some(({ heartbeat }) => !heartbeat.silent)) return
    for (const session of sessions) session.close('timeout')
    this.node?.onRemoved(host, status.uris)
    if (coherence.forget(host)) core.reviewPeers(host)
  }
}

/** Call it only for a session whose peer has identified itself. */
function hostOf({ peer }: Session): string {
  return (peer as Peer).host
}
