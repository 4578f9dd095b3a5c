/**
 * Holds back the changes that a peer gets from another host (author-routes.ts), and decides when to send
 * them after all.
 *
 * A held-back change waits for the peer's acknowledgement, and is then never sent. If none comes in
 * time, all waiting changes are *released*: the session sends those that the peer still lacks.
 *
 * Waiting changes form two generations, so one timer serves them all. The timer runs for the older
 * generation. Once the peer has acknowledged that one, the younger generation takes its place.
 */
import { LazySet } from '../../base/lazy.js'
import type { Author } from '../log/author.js'
import type { Change } from '../log/change.js'
import type { Seq } from '../log/seq-set.js'
import type { Session } from './session.js'

/** Changes that arrived after the log position `from`, as the highest seq of each author. */
type Generation = { from: number; seqs: Map<Author, Seq>; supersedesOthers: boolean }

/** How long the peer has to acknowledge a generation, in addition to a round trip. */
export const heldMs = 350

/**
 * Waiting changes prevent a full claim. Under constant writes they are released this often, because
 * events behind a refused change are delivered only after a full claim.
 */
const claimMs = 5_000

export class HeldBackChanges {
  /** The authors whose changes the peer has asked to hold back. */
  readonly authors = new LazySet<Author>()
  /** The generations that wait, the older one first. */
  private generations: Generation[] = []
  /** When the older generation is overdue. */
  #dueAt = Infinity
  /** When a full claim is overdue; `Infinity` if nothing was held back since the last one. */
  claimAt = Infinity

  constructor(private readonly session: Session) {}

  get isEmpty(): boolean {
    return this.generations.length === 0
  }

  /** When the waiting changes must be released; `Infinity` if none wait. */
  get releaseAt(): number {
    return this.isEmpty ? Infinity : Math.min(this.#dueAt, this.claimAt)
  }

  /** The log position up to which no change waits; `Infinity` if none does. */
  get from(): number {
    return this.generations[0]?.from ?? Infinity
  }

  /** Whether a waiting change may have made this host drop changes of other authors. */
  get supersedesOthers(): boolean {
    return this.generations.some(({ supersedesOthers }) => supersedesOthers)
  }

  /** Notes that a full claim was made. */
  claimed(): void {
    this.claimAt = Infinity
  }

  /** Whether changes of an author wait. */
  has(author: Author): boolean {
    return this.generations.some(({ seqs }) => seqs.has(author))
  }

  /** Whether an author's next change would be held back behind others, whose timer runs. */
  canJoin(author: Author): boolean {
    return this.generations.length > 0 && this.authors.has(author)
  }

  /** Handles the peer's request to hold back an author's changes, or to send them at once. */
  request(author: Author, shouldHold: boolean): void {
    if (shouldHold) this.authors.add(author)
    else if (this.authors.delete(author) && this.has(author)) this.session.sender.backlog.release()
  }

  /** Holds a change back if the peer has asked for that, and waits for no claim. */
  hold(change: Change): boolean {
    if (this.authors.size === 0 || !this.authors.has(change.author)) return false
    const { author, seq, arrival, name, body } = change
    const { generations, session: { replica, heartbeat, sender: { ackSender } } } = this
    if (ackSender.isClaimDue || ackSender.ackRequest.isWanted) return false
    if (this.isEmpty) this.#startTimer(heartbeat.pulledAt)
    this.claimAt = Math.min(this.claimAt, heartbeat.pulledAt + claimMs)
    const generation = generations[1] ?? { from: arrival - 1, seqs: new Map<Author, Seq>(), supersedesOthers: false }
    if (generations.length < 2) generations.push(generation)
    if (seq > (generation.seqs.get(author) ?? 0)) generation.seqs.set(author, seq)
    // In a set, a body that is a number removes nothing. An unknown kind may remove anything.
    generation.supersedesOthers ||= !replica.knowsKind(name.kind) ||
      (typeof body !== 'number' && replica.kind(name.kind).superseded !== undefined)
    return true
  }

  /** Call when the peer's vector has changed. Ends the wait of the changes that it now covers. */
  acknowledge(): void {
    const { generations, generations: [older], session: { peer, heartbeat, replica } } = this
    if (older === undefined) return
    for (const { seqs } of generations) {
      for (const [author, seq] of seqs) if ((peer?.held(author)?.have ?? 0) >= seq) seqs.delete(author)
    }
    this.generations = generations.filter(({ seqs }) => seqs.size > 0)
    if (older.seqs.size > 0) return
    this.#startTimer(heartbeat.heardAt)
    replica.events?.dropSent()
  }

  /** Stops holding back the authors whose source has not delivered by `now`. */
  expire(now: number): void {
    if (now < this.#dueAt) return
    for (const [author, seq] of this.generations[0]?.seqs ?? []) {
      // The source has delivered if only its claim is missing.
      if ((this.session.peer?.held(author)?.top ?? 0) < seq) this.authors.delete(author)
    }
  }

  /** Forgets the waiting changes, because the session sends them now. Returns their authors. */
  clear(): Set<Author> {
    return new Set(this.generations.splice(0).flatMap(({ seqs }) => [...seqs.keys()]))
  }

  #startTimer(now: number): void {
    this.#dueAt = now + heldMs + Math.min(this.session.heartbeat.rttMinMs, heldMs)
  }
}
