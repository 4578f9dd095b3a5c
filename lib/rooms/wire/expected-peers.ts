/**
 * Tells an open room's core which peers to expect, also while they have no session.
 *
 * A room expects each peer that is `awaited` (contact.ts). If there is none, it expects those that it
 * has lost. So a room without its only pub is not `coherent`, and a spare pub that is down holds up no
 * `settled()`. Until a peer has said its name, its stream's `id` stands for it.
 *
 * An empty room also expects the peers that are `away`, until it has met each. They may have its data.
 */
import type { LoadedStore } from '../loaded-store.js'
import type { Contact, Standing } from './contact.js'

/** `isMet`: the room has been in sync with this peer. */
type Known = { standing: Standing; host: string | null; isMet: boolean }

export class ExpectedPeers {
  readonly #known = new Map<Contact, Known>()
  #expected: string[] = []
  /** Whether the room has been in sync with any of these peers. */
  #hasArrived = false
  /** Whether the room is empty, and a peer that it has not met may have data. Its first change needs a review. */
  isBlank = true

  constructor(private readonly name: string, readonly store: LoadedStore) {}

  /** A room that `isClosing` forgets no peer, so that `undelivered` names it. */
  review(contacts: Iterable<Contact>, isClosing: boolean): void {
    for (const contact of new Set([...this.#known.keys(), ...contacts])) this.#update(contact, isClosing)
    const unmet = this.#unmet()
    if (this.#known.size + this.#expected.length === 0) return
    const awaited = [...this.#known].filter(([, { standing }]) => standing === 'awaited')
    const chosen = [...awaited.length > 0 ? awaited : this.lost(), ...unmet]
    for (const [contact, { standing }] of this.#known) {
      if (standing === 'gone' && !chosen.some(([one]) => one === contact)) this.#known.delete(contact)
    }
    const joining = awaited.filter(([contact]) => this.#isJoining(contact))
    const before = new Set(this.#expected)
    const now = new Set(chosen.map(labelOf))
    this.#expected = [...now]
    this.store.core.coherence.exchange(
      [...now].filter((whom) => !before.has(whom)),
      [...before].filter((whom) => !now.has(whom)),
      new Map(joining.map((entry) => [labelOf(entry), entry[0].id])),
      [...this.#known.keys()].filter(isConnecting).at(-1) ?? null
    )
    this.store.core.reviewPeers()
  }

  /** The peers that may have the data of an empty room. The user's `expect` replaces them. */
  #unmet(): [Contact, Known][] {
    if (!this.isBlank) return []
    const { core, isEmpty } = this.store
    const unmet = [...this.#known].filter(([, { standing, isMet }]) => !isMet && (standing === 'awaited' || standing === 'away'))
    this.isBlank = isEmpty && (unmet.length > 0 || !this.#hasArrived)
    return this.isBlank && core.coherence.named.size === 0 ? unmet : []
  }

  /** The lost peers that nothing replaces. The user's `expect` does, and so does a visitor, unless the peer is dialled. */
  private lost(): [Contact, Known][] {
    if (this.store.core.coherence.named.size > 0) return []
    const hasVisitor = this.store.syncedHosts.some((host) => !this.#expected.includes(host))
    const lost = [...this.#known].filter(([{ dialling }, { standing }]) =>
      !hasVisitor || (dialling !== null && standing !== 'gone')
    )
    // Streams come and go without end, so one stands for all that are gone.
    const gone = lost.find(([{ isExpectedBack }, { standing }]) => standing === 'gone' && (isExpectedBack || !this.#hasArrived))
    return lost.filter((entry) => entry === gone || entry[1].standing !== 'gone')
  }

  #update(contact: Contact, isClosing: boolean): void {
    const before = this.#known.get(contact)
    const standing = isClosing && before !== undefined ? before.standing : contact.standingIn(this.name)
    if (standing === 'unwanted' || (standing === 'gone' && before === undefined)) {
      this.#known.delete(contact)
      return
    }
    const session = contact.link?.wanting?.sessionOf(this.name)
    const isMet = before?.isMet === true || session?.isLive === true
    this.#hasArrived ||= isMet
    this.#known.set(contact, { standing, host: session?.host ?? before?.host ?? null, isMet })
  }

  #isJoining({ link }: Contact): boolean {
    return link?.isAnswering === true && link.wanting?.parkedSessions.has(this.name) === false &&
      link.wanting.sessionOf(this.name)?.host == null
  }
}

/** Whether a stream that the user has piped is still to greet. */
function isConnecting({ link, dialling }: Contact): boolean {
  return dialling === null && link?.isGreeted === false
}

function labelOf([{ id }, { host }]: [Contact, Known]): string {
  return host ?? String(id ?? 'the peer')
}
