/**
 * Exchanges summaries with hosts of 0.11.0 and earlier, which know no sketches. Without summaries,
 * their reconnects would cost whole lists even if nothing is new. Newer hosts never use this file.
 *
 * A signed session begins with three lists: follows, the version vector and the comparison's digests. Each
 * end first sends only a *summary* of such a list, which is its hash. If both summaries are equal, an
 * end takes its own list as if the peer had sent it. Otherwise both send their lists. So a summary
 * lets a peer say nothing that it could not say without one.
 */
import type { Author } from '../log/author.js'
import type { Peer } from '../sync/peer.js'
import type { Session } from '../sync/session.js'
import { digestOfItems } from '../sync/vector-digest.js'
import type { KeyProof, Summary } from '../wire/message.js'

export const topics = ['follows', 'vector', 'digests'] as const

type Topic = typeof topics[number]

/** With fewer authors, the lists cost less than waiting for a summary. */
export const summaryAuthorsMin = 32

export class LegacySummaries {
  #isOffered = false
  #isOfferedByPeer = false
  /** The peer's summaries that came before this host's. */
  readonly #early = new Map<string, string>()
  readonly #waiting = new Map<string, (theirs: string) => void>()

  constructor(private readonly session: Session) {}

  /** Whether both proofs have offered summaries. */
  get areUsed(): boolean {
    return this.#isOffered && this.#isOfferedByPeer
  }

  /** Adds the offer to this host's proof, if the peer may be an older host. */
  announce(proof: KeyProof): void {
    const { offersSketches, peerOffersSketches } = this.session.hello
    this.#isOffered = offersSketches && !peerOffersSketches && this.isWorthwhile()
    if (this.#isOffered) proof.summaries = true
  }

  /** Takes the field `summaries` of the peer's proof. */
  expect(isOffered: boolean): void {
    this.#isOfferedByPeer = isOffered
  }

  /** Whether this host has made a summary, and lacks the peer's. */
  awaits(topic: Topic): boolean {
    return this.#waiting.has(topic)
  }

  /**
   * Returns the summary of a list, for the caller to send. Calls `done` once the peer's is known,
   * perhaps at once. The summary of null equals no other.
   */
  compare(topic: Topic, list: readonly unknown[] | null, done: (isEqual: boolean) => void): Summary {
    const ours = list === null ? '' : digestOfItems(list)
    const finish = (theirs: string): void => done(ours !== '' && ours === theirs)
    const early = this.#early.get(topic)
    if (early === undefined) this.#waiting.set(topic, finish)
    else finish(early)
    return { summary: [topic, ours] }
  }

  take({ summary: [topic, theirs] }: Summary): void {
    const finish = this.#waiting.get(topic)
    this.#waiting.delete(topic)
    if (finish !== undefined) finish(theirs)
    else if (this.areUsed) this.#early.set(topic, theirs)
  }

  /** Returns the summary of the first version vector. Call it once the peer's follows are known. */
  compareVectors(peer: Peer): Summary {
    const { session, session: { replica, replica: { log: { moves } } } } = this
    const authors = [...peer.movedSince(0)].filter((author) => peer.wants(author))
    const entries = authors.map((author) => {
      const max = Math.min(author.told, replica.reportableUpto(author))
      return [author.id, Math.min(author.held.have, max), author.held.ranges(max)] as const
    })
    return this.compare('vector', authors.every((author) => this.canAcknowledge(author)) ? entries : null, (isEqual) => {
      session.sender.ackSender.start(isEqual ? moves : null)
      if (!isEqual || session.serving) return
      for (const [key, have, dots] of entries) peer.takeEntry({ key, have, dots })
      session.sender.backlog.startFrom(peer.vector)
      session.serve(peer)
    })
  }

  /** A vector acknowledges changes. A summary does not wait for the journal, as a vector would. */
  private canAcknowledge(author: Author): boolean {
    return this.session.replica.writer?.hasHeld(author) !== false
  }

  private isWorthwhile(): boolean {
    return this.session.replica.log.authorsSize >= summaryAuthorsMin
  }
}
