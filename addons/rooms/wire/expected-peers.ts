/**
 * Tells a loaded room's core which peers to expect, also while they have no session.
 *
 * A room expects each peer that is `awaited` (contact.ts). If there is none, it expects those that it
 * has lost. So a room without its only pub is not `coherent`, and a spare pub that is down holds up no
 * `settled()`. Until a peer has said its name, its stream's `id` stands for it.
 *
 * An empty room also expects the peers that are `away`, until it has met each. They may have its data.
 *
 * News of one peer visits no other peer, unless it changes which of these rules apply.
 */
import { LazyMap } from '../../../lib/base/lazy.js'
import type { PeerSurvey } from '../../common/first-sync.js'
import type { Awaiting } from '../../../lib/protocol/wire/message.js'
import type { LoadedStore } from '../loaded-store.js'
import type { Contact, Standing } from './contact.js'
import type { Link } from './link.js'

type Known = {
  standing: Standing
  host: string | null
  /** Whether the room has been in sync with this peer. */
  isMet: boolean
  /** The peer of the last such session, whose last claim says whether it was itself waiting for data. */
  last?: { readonly awaiting: Awaiting | undefined } | null
  /** The name under which the core expects the peer; null if it does not. */
  label: string | null
}

/** Which of the lost peers a room expects. */
type Lost = 'none' | 'dialled' | 'all'

/** Several peers can have one label, for example before their hello. */
type ByLabel = LazyMap<string, Set<Contact>>

/** The peer of each session that a room's core has. */
const contactOf = /* @__PURE__ */ new WeakMap<object, Contact>()

export class ExpectedPeers {
  readonly #known = new Map<Contact, Known>()
  readonly #expected: ByLabel = new LazyMap()
  readonly #joining: ByLabel = new LazyMap()
  /** The streams for which `ready` must wait, because it cannot know their peers yet. Oldest first. */
  readonly #connecting = new LazyMap<Contact, Link>()
  #awaitedCount = 0
  #unmetCount = 0
  #lost: Lost = 'none'
  #expectsUnmet = false
  /** Streams come and go without end, so this one stands for all that are gone. */
  #gone: Contact | null = null
  /** Whether the room has been in sync with any of these peers. */
  #hasArrived = false
  /** Whether the room is empty, and a peer that it has not met may have data. Its first change needs a review. */
  isBlank = true

  constructor(private readonly name: string, readonly store: LoadedStore) {
    store.core.coherence.connecting = () => [...this.#connecting.values()]
  }

  /** Returns the peers that an event of the core about a host may concern. */
  contactsOf(host: string): Contact[] {
    const ofSessions = this.store.sessionsWith(host).flatMap((session) => contactOf.get(session) ?? [])
    return [...ofSessions, ...this.#expected.get(host) ?? []]
  }

  /** Says whose data the room has, for its clients. What a peer still lacks of the room is no matter for them. */
  survey(): PeerSurvey {
    const survey: PeerSurvey = { received: 0, awaiting: [], isFetching: false, changes: 0, lostAt: null }
    for (const [{ link, reachedAt }, { standing, isMet, last }] of this.#known) {
      const session = link?.wanting?.sessionOf(this.name)?.session
      const [hasArrived, awaiting] = session?.peer?.claimed === true ? [true, session.peer.awaiting] : [isMet, last?.awaiting]
      if (hasArrived && awaiting === undefined) survey.received += 1
      else if (awaiting !== undefined && standing === 'awaited') survey.awaiting.push(awaiting)
      else if (standing === 'awaited' || standing === 'away') {
        survey.isFetching ||= standing === 'awaited'
        if (session !== undefined) survey.changes += session.counts.changesIn - session.counts.duplicates
        survey.lostAt = Math.max(survey.lostAt ?? -Infinity, reachedAt)
      }
    }
    return survey
  }

  /** Takes the news of some peers. A room that `isClosing` forgets no peer, so that `undelivered` names it. */
  review(contacts: Iterable<Contact>, isClosing: boolean): void {
    const due = new Set([...this.#gone === null ? [] : [this.#gone], ...contacts])
    for (const contact of due) this.#update(contact, isClosing)
    this.isBlank &&= this.store.isEmpty && (this.#unmetCount > 0 || !this.#hasArrived)
    if (this.#known.size === 0) return
    // The user's `expect` replaces the peers that may have the data of an empty room.
    const [lost, expectsUnmet] = [this.lost(), this.isBlank && this.store.core.coherence.named.size === 0]
    const hasSameRules = lost === this.#lost && expectsUnmet === this.#expectsUnmet
    this.#lost = lost
    this.#expectsUnmet = expectsUnmet
    this.#gone = null
    const wasExpected = new Map<string, boolean>()
    for (const contact of hasSameRules ? due : this.#known.keys()) this.#relabel(contact, wasExpected)
    this.#tellCore(wasExpected)
    for (const contact of due) this.#crossOffIfConnected(contact)
  }

  /** An awaited peer or the user's `expect` replaces the lost peers. So does a visitor, unless they are dialled. */
  private lost(): Lost {
    if (this.#awaitedCount + this.store.core.coherence.named.size > 0) return 'none'
    return this.store.hasSyncedPeer((host) => !this.#expected.has(host)) ? 'dialled' : 'all'
  }

  #update(contact: Contact, isClosing: boolean): void {
    const before = this.#known.get(contact)
    const standing = isClosing && before !== undefined ? before.standing : contact.standingIn(this.name)
    if (before === undefined && (standing === 'unwanted' || standing === 'gone')) return
    const known: Known = before ?? { standing, host: null, isMet: false, label: null }
    if (before !== undefined) this.#count(known, -1)
    known.standing = standing
    const session = contact.link?.wanting?.sessionOf(this.name)
    if (session != null) {
      contactOf.set(session.session, contact)
      known.host = session.host ?? known.host
      known.isMet ||= session.isLive
      if (session.isLive) known.last = session.session.peer
    }
    this.#hasArrived ||= known.isMet
    this.#known.set(contact, known)
    this.#count(known, 1)
    if (contact.link !== null && this.#isConnecting(contact)) this.#connecting.set(contact, contact.link)
  }

  /** Whether the user has piped a stream whose peer may still say its name in this room. */
  #isConnecting(contact: Contact): boolean {
    const known = this.#known.get(contact)
    if (contact.dialling !== null || known?.host !== null) return false
    return known.standing === 'awaited' || (known.standing === 'away' && contact.link?.isGreeted === false)
  }

  #crossOffIfConnected(contact: Contact): void {
    const link = this.#connecting.get(contact)
    if (link === undefined || this.#isConnecting(contact)) return
    this.#connecting.delete(contact)
    this.store.core.readiness?.crossOff(link)
  }

  #count(known: Known, step: 1 | -1): void {
    if (known.standing === 'awaited') this.#awaitedCount += step
    if (isUnmet(known)) this.#unmetCount += step
  }

  #isExpected({ dialling, isExpectedBack }: Contact, known: Known): boolean {
    const { standing } = known
    if (standing === 'unwanted') return false
    if (standing === 'gone') return this.#lost === 'all' && this.#gone === null && (isExpectedBack || !this.#hasArrived)
    const isMissed = this.#lost === 'all' || (this.#lost === 'dialled' && dialling !== null)
    return standing === 'awaited' || isMissed || (this.#expectsUnmet && isUnmet(known))
  }

  /** Decides under which label a peer is expected, if at all. Adds its old and its new label to `wasExpected`. */
  #relabel(contact: Contact, wasExpected: Map<string, boolean>): void {
    const known = this.#known.get(contact)
    if (known === undefined) return
    const { standing, host, label: before } = known
    const label = this.#isExpected(contact, known) ? host ?? String(contact.id ?? 'the peer') : null
    known.label = label
    for (const one of [before, label]) if (one !== null && !wasExpected.has(one)) wasExpected.set(one, this.#expected.has(one))
    move(this.#expected, contact, before, label)
    move(this.#joining, contact, before, standing === 'awaited' && this.#isJoining(contact) ? label : null)
    if (standing === 'gone' && label !== null) this.#gone = contact
    else if (standing === 'gone' || standing === 'unwanted') this.#known.delete(contact)
  }

  #tellCore(wasExpected: ReadonlyMap<string, boolean>): void {
    const { core, core: { coherence } } = this.store
    const labels = [...wasExpected.keys()]
    const kept = labels.filter((label) => this.#expected.has(label))
    const added = kept.filter((label) => wasExpected.get(label) === false)
    for (const label of added) coherence.expect(label)
    for (const label of labels) {
      const [joining] = this.#joining.get(label) ?? []
      coherence.setJoining(label, joining?.id)
      if (!this.#expected.has(label) && !coherence.named.has(label)) coherence.forget(label)
    }
    // No wait may end between two reviews, so all new doubts must be known before an old one goes.
    for (const label of added.length > 1 ? [null] : new Set([...added, ...kept, ...labels])) core.reviewPeers(label)
  }

  #isJoining({ link }: Contact): boolean {
    return link?.isAnswering === true && link.wanting?.parkedSessions.has(this.name) === false &&
      link.wanting.sessionOf(this.name)?.host == null
  }
}

/** Whether a peer may have data that an empty room has not seen. */
function isUnmet({ standing, isMet }: Known): boolean {
  return !isMet && (standing === 'awaited' || standing === 'away')
}

/** Moves a peer from one label to another. Null stands for none. */
function move(byLabel: ByLabel, contact: Contact, from: string | null, to: string | null): void {
  if (to !== null) byLabel.set(to, (byLabel.get(to) ?? new Set<Contact>()).add(contact))
  if (from === null || from === to) return
  const others = byLabel.get(from)
  others?.delete(contact)
  if (others?.size === 0) byLabel.delete(from)
}
