/**
 * Holds back the changes that a peer gets from another host (author-routes.ts), and decides when to send
 * them after all.
 *
 * A held-back change waits for the peer's acknowledgement, and is then never sent. If none comes in
 * time, all waiting changes are *released*: the session sends those that the peer still lacks.
 *
 * Changes that begin to wait at about the same time form a *generation*. One timer serves them all,
 * and runs for the oldest generation that is not acknowledged.
 *
 * On a busy line, a release makes the peer later still. So the timer allows for queues
 * (queue-allowance.ts), and a release ends as soon as the peer asks for a wait again.
 */
import { LazySet } from '../../base/lazy.js'
import type { Author } from '../log/author.js'
import type { Change } from '../log/change.js'
import type { Seq } from '../log/seq-set.js'
import type { VectorEntry } from '../wire/parse.js'
import { harmlessBytes, QueueAllowance } from './queue-allowance.js'
import type { Session } from './session.js'

/** Changes that arrived after the log position `from`, as the highest seq of each author. */
type Generation = { from: number; beganAt: number; seqs: Map<Author, Seq>; bytes: number; supersedesOthers: boolean }

/** How long the peer has to acknowledge a generation, in addition to a round trip and the allowance. */
export const heldMs = 350

/** For how long further changes join a generation. */
const generationMs = 50

/**
 * Waiting changes prevent a full claim. Under constant writes they are released this often if the
 * peer has a gap, because events behind a refused change are delivered only after a full claim.
 */
const claimMs = 5_000

/** A claim that the peer does not need waits until holding back has saved this many times its cost. */
const savingsFactor = 200

/** About what a change takes in a frame, beside its name, part and body. */
const changeBytes = 30

export class HeldBackChanges {
  /** The authors whose changes the peer has asked to hold back. */
  readonly authors = new LazySet<Author>()
  /** The generations that wait, the oldest first. */
  private generations: Generation[] = []
  /** When a full claim is overdue; `Infinity` if nothing was held back since the last claim or release. */
  claimAt = Infinity
  /** Whether the peer has stated a gap since the last full claim. */
  #hasGap = false
  /** The size of all changes that were held back since the last full claim. */
  #savedBytes = 0
  /** Whether nothing is held back until the next full claim, which is due immediately. */
  isReleasing = false
  /** Null until a change is held back, which never happens in most sessions. */
  allowance: QueueAllowance | null = null

  constructor(private readonly session: Session) {}

  get isEmpty(): boolean {
    return this.generations.length === 0
  }

  /** When the waiting changes must be released; `Infinity` if none wait. */
  get releaseAt(): number {
    if (this.isEmpty) return Infinity
    return Math.min(this.#dueAt, this.isClaimWorthwhile ? this.claimAt : Infinity) + this.#allowedMs
  }

  /** The log position up to which no change waits; `Infinity` if none does. */
  get from(): number {
    return this.generations[0]?.from ?? Infinity
  }

  /** Whether a waiting change may have made this host drop changes of other authors. */
  get supersedesOthers(): boolean {
    return this.generations.some(({ supersedesOthers }) => supersedesOthers)
  }

  /** Whether a release might add to a queue. */
  get isLineBusy(): boolean {
    return this.#allowedMs >= heldMs / 2
  }

  /** Notes that a full claim was made. */
  claimed(): void {
    this.claimAt = Infinity
    this.#savedBytes = 0
    this.#hasGap = this.isReleasing = false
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
    if (shouldHold) {
      this.authors.add(author)
      this.isReleasing = false
    } else if (this.authors.delete(author) && this.has(author)) this.session.sender.backlog.release()
  }

  /** Holds a change back if the peer has asked for that, and waits for no claim. */
  hold(change: Change): boolean {
    if (this.authors.size === 0 || !this.authors.has(change.author)) return false
    const { author, seq, name, part, body } = change
    const { replica, heartbeat, sender: { ackSender } } = this.session
    if (this.isReleasing || ackSender.isClaimDue || ackSender.ackRequest.isWanted) return false
    this.claimAt = Math.min(this.claimAt, heartbeat.pulledAt + claimMs)
    const generation = this.#generationAt(heartbeat.pulledAt)
    if (seq > (generation.seqs.get(author) ?? 0)) generation.seqs.set(author, seq)
    const kind = replica.kind(name.kind)
    const bytes = changeBytes + name.text.length + part.length + kind.bytes(body)
    generation.bytes += bytes
    this.#savedBytes += bytes
    this.allowance ??= new QueueAllowance(heartbeat)
    this.allowance.held(bytes, heartbeat.pulledAt)
    // In a set, a body that is a number removes nothing. An unknown kind may remove anything.
    generation.supersedesOthers ||= !replica.knowsKind(name.kind) || (typeof body !== 'number' && kind.superseded !== undefined)
    return true
  }

  /** Call when the peer has stated some entries. Ends the wait of the changes that its vector now covers. */
  acknowledge(stated: readonly VectorEntry[]): void {
    const { generations, generations: [oldest], session: { peer, heartbeat, replica } } = this
    this.allowance?.heard(heartbeat.heardAt)
    if (this.authors.size > 0) this.#hasGap ||= stated.some(({ dots }) => dots.length > 0)
    if (oldest === undefined) return
    for (const { seqs } of generations) {
      for (const [author, seq] of seqs) if ((peer?.held(author)?.have ?? 0) >= seq) seqs.delete(author)
    }
    const dueAt = this.#dueAt
    this.generations = generations.filter(({ seqs }) => seqs.size > 0)
    if (oldest.seqs.size > 0) return
    // The peer collects its acknowledgements for up to half of `heldMs`.
    this.allowance?.acknowledged(heartbeat.heardAt - (dueAt - heldMs / 2), heartbeat.heardAt)
    replica.events?.dropSent()
  }

  /** Stops holding back the authors whose source has not delivered by `now`. */
  expire(now: number): void {
    if (now < this.#dueAt + this.#allowedMs) return
    this.allowance?.copied(this.#bytes, now)
    for (const [author, seq] of this.generations[0]?.seqs ?? []) {
      // The source has delivered if only its claim is missing.
      if ((this.session.peer?.held(author)?.top ?? 0) < seq) this.authors.delete(author)
    }
  }

  /** Forgets the waiting changes, because the session sends them now. Returns their authors. */
  clear(): Set<Author> {
    this.isReleasing = true
    this.claimAt = Infinity
    return new Set(this.generations.splice(0).flatMap(({ seqs }) => [...seqs.keys()]))
  }

  /** Returns the generation that a change joins now, and begins it if needed. */
  #generationAt(now: number): Generation {
    const youngest = this.generations.at(-1)
    if (youngest === undefined) this.allowance?.age(now)
    else if (now <= youngest.beganAt + generationMs) return youngest
    const from = this.session.sender.backlog.cursor
    const generation: Generation = { from, beganAt: now, seqs: new Map(), bytes: 0, supersedesOthers: false }
    this.generations.push(generation)
    return generation
  }

  private get isClaimWorthwhile(): boolean {
    if (!this.session.sender.backlog.live) return false
    return this.#hasGap || this.#savedBytes >= savingsFactor * (this.#bytes - harmlessBytes)
  }

  /** When the oldest generation is overdue, without the allowance. */
  get #dueAt(): number {
    return (this.generations[0]?.beganAt ?? Infinity) + heldMs + Math.min(this.session.heartbeat.rttMinMs, heldMs)
  }

  /** The size of the waiting generations. */
  get #bytes(): number {
    return this.generations.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  get #allowedMs(): number {
    return this.allowance?.msFor(this.#bytes) ?? 0
  }
}
