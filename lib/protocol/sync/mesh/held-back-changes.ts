/**
 * Lists the changes that a session holds back, because the peer gets them from another host
 * (author-routes.ts), and says when they are overdue.
 *
 * A held-back change waits for the peer's acknowledgement, and is then never sent. Otherwise `Backlog`
 * *releases* the waiting changes: it sends those that the peer still lacks.
 *
 * Only the peer can tell a failed source from its own full line, so it asks for what it misses
 * (detour.ts). The timer here is the last resort, and serves the peers that do not ask.
 *
 * Changes that begin to wait at about the same time form a *generation*. The timer runs for the oldest
 * generation that the peer lacks.
 */
import { LazySet } from '../../../base/lazy.js'
import { eventKind } from '../../kinds/event.js'
import type { Author } from '../../log/author.js'
import type { Change } from '../../log/change.js'
import type { Seq } from '../../log/seq-set.js'
import type { VectorEntry } from '../../wire/parse.js'
import { ClaimSchedule } from './claim-schedule.js'
import { PeerProgress, type Seqs } from './peer-progress.js'
import { QueueAllowance, slowBytesPerMs } from './queue-allowance.js'
import type { Session } from '../session.js'

/**
 * The states in which a session holds changes back, or sends them for a full claim.
 *
 * A full claim needs a drained backlog, but a line that is too narrow for the copies never drains. So
 * the peer can stop the copies, by repeating its request to hold back.
 *
 * | state | changes are | the peer waits for a claim |
 * |---|---|---|
 * | `answering` | sent | yes. A session begins in this state |
 * | `deferring` | held back | yes. It gets the claims of rounds meanwhile (partial-claims.ts) |
 * | `holding` | held back | no |
 * | `releasing` | sent | no |
 */
export type HoldState = 'answering' | 'deferring' | 'holding' | 'releasing'

export type HoldEvent =
  /** The peer needs a full claim. */
  | 'claimOwed'
  /** The backlog has released the held-back changes. */
  | 'released'
  /** The peer has asked to hold back, and can wait for its full claim. */
  | 'defer'
  /** Likewise, but the claim is urgent, or the peer would take a partial claim for it. */
  | 'hold'
  /** A full claim was made. */
  | 'claimed'

/** An event that is not listed leaves the state as it is. */
const transitions: Record<HoldState, Partial<Record<HoldEvent, HoldState>>> = {
  answering: { defer: 'deferring', claimed: 'holding' },
  deferring: { claimOwed: 'answering', released: 'answering', claimed: 'holding' },
  holding: { claimOwed: 'answering', released: 'releasing' },
  releasing: { claimOwed: 'answering', defer: 'holding', hold: 'holding', claimed: 'holding' }
}

/** Changes that arrived after the log position `from`, by their seqs. `bytes` is 0 once the peer lacks only a claim. */
type Generation = { from: number; beganAt: number; seqs: Seqs; bytes: number; supersedesOthers: boolean }

/** How long the peer has to acknowledge a generation, in addition to a round trip and an allowance. */
export const heldMs = 350

/** For how long further changes join a generation. */
const generationMs = 50

/** The longest allowance for a peer that asks. */
const askingMsMax = 30_000

/** About what a change takes in a frame, beside its name, part and body. */
const changeBytes = 30

export class HeldBackChanges {
  state: HoldState = 'answering'
  /** The authors whose changes the peer has asked to hold back. */
  readonly authors = new LazySet<Author>()
  /** The generations that wait, the oldest first. */
  private generations: Generation[] = []
  /** These are null until a change is held back, which never happens in most sessions. */
  private schedule: ClaimSchedule | null = null
  allowance: QueueAllowance | null = null
  private progress: PeerProgress | null = null
  /** Whether a change ahead of the cursor may stand for a dropped cell that the peer lacks. */
  private hasDropped = true

  /** The type leaves out the sender, so that only `Backlog` can release. */
  constructor(private readonly session: Pick<Session, 'heartbeat' | 'peer' | 'refusedByPeer' | 'replica' | 'withholds'>) {}

  /** How many entries an acknowledgement visits. */
  get size(): number {
    return this.generations.reduce((sum, { seqs }) => sum + seqs.size, 0)
  }

  get isEmpty(): boolean {
    return this.generations.length === 0
  }

  /** Whether the peer waits for a full claim: the session's first, or the answer to a request. */
  get isClaimDue(): boolean {
    return this.state === 'answering' || this.state === 'deferring'
  }

  /** The log position up to which no change waits; `Infinity` if none does. */
  get from(): number {
    return this.generations[0]?.from ?? Infinity
  }

  /** Whether a waiting change may have made this host drop changes of other authors. */
  get supersedesOthers(): boolean {
    return this.generations.some(({ supersedesOthers }) => supersedesOthers)
  }

  get isReleaseCheap(): boolean {
    return this.schedule?.isCheap(this.bytes) ?? true
  }

  /** When the changes are overdue that the peer lacks. */
  get dueAt(): number {
    const { allowance, progress, canPeerAsk } = this
    const oldest = this.timed
    if (oldest === undefined || allowance === null || progress === null) return Infinity
    if (!canPeerAsk) return oldest.beganAt + this.waitMs + allowance.msFor(this.bytes)
    // A peer does not ask for a change that its source has skipped. But a catch-up skips changes only for a while.
    const willAsk = !progress.isSkipping || this.state === 'deferring'
    const allowedMs = willAsk ? Math.min(this.bytes / slowBytesPerMs, askingMsMax) : allowance.msFor(this.bytes)
    return Math.max(oldest.beganAt, progress.advancedAt) + this.waitMs + allowedMs
  }

  /** When a full claim is worth a release. Events behind a refused change cannot wait for a cheap one. */
  get claimAt(): number {
    const { schedule, generations: [oldest], session: { refusedByPeer, replica: { log } } } = this
    const mayEventsWait = refusedByPeer.size > 0 && log.names.groups.has(eventKind)
    if (schedule === null || !(this.isReleaseCheap || mayEventsWait)) return Infinity
    return Math.min(schedule.claimAt, oldest?.bytes === 0 ? oldest.beganAt + this.waitMs : Infinity)
  }

  /** Moves to the next state. */
  transition(event: HoldEvent): void {
    this.state = transitions[this.state][event] ?? this.state
    if (event === 'released' || event === 'claimed') this.schedule?.restart()
  }

  /** Lists the seqs that the peer must acknowledge. */
  seqs(): Seqs {
    const highest = new Map<Author, Seq>()
    for (const { seqs } of this.generations) for (const [author, seq] of seqs) raise(highest, author, seq)
    return highest
  }

  /** Whether changes of an author wait. */
  has(author: Author): boolean {
    return this.generations.some(({ seqs }) => seqs.has(author))
  }

  /** Whether an author's next change would be held back behind others, whose timer runs. */
  canJoin(author: Author): boolean {
    return this.generations.length > 0 && this.authors.has(author)
  }

  /** Holds back an author's changes from now on. With `canDefer`, that also applies while a claim is due. */
  start(author: Author, canDefer: boolean): void {
    this.authors.add(author)
    this.transition(canDefer && this.canPeerAsk ? 'defer' : 'hold')
  }

  /** Holds back no further changes of an author. Returns whether that leaves some to be sent. */
  stop(author: Author): boolean {
    return this.authors.delete(author) && this.has(author)
  }

  /** Call when an author leaves the log. The peer will never acknowledge its changes. */
  forget(author: Author): void {
    this.authors.delete(author)
    for (const { seqs } of this.generations) seqs.delete(author)
  }

  /** Holds a change back, if the peer has asked for that and the state allows it. `from` is the cursor. */
  hold(change: Change, from: number): boolean {
    const { state, session: { replica, heartbeat } } = this
    if (state === 'answering' || state === 'releasing' || !this.authors.has(change.author)) return false
    const { author, seq, name, part, body } = change
    const kind = replica.kind(name.kind)
    // In a set, a body that is a number removes nothing. An unknown kind may remove anything. Few writes of registers do.
    const isRemoval = !replica.knowsKind(name.kind) ||
      (typeof body !== 'number' && kind.superseded !== undefined && name.kind !== 'register')
    // Behind a held-back removal no source could claim, so the peer's gaps would stay, and no round would end.
    if (isRemoval && state === 'deferring') return false
    const bytes = changeBytes + name.text.length + part.length + kind.bytes(body)
    const generation = this.generationAt(heartbeat.pulledAt, from)
    raise(generation.seqs, author, seq)
    generation.bytes += bytes
    generation.supersedesOthers ||= isRemoval || (this.hasDropped && (name.kind === 'register' || name.markers !== undefined))
    this.progress ??= new PeerProgress()
    this.progress.held(seq, this.session.peer?.held(author))
    this.schedule ??= new ClaimSchedule()
    this.schedule.held(bytes, heartbeat.pulledAt)
    this.allowance ??= new QueueAllowance(heartbeat)
    this.allowance.held(bytes, heartbeat.pulledAt)
    return true
  }

  /** Call when a cell is dropped that the peer may lack. The change that stands for it may wait already, or come later. */
  dropped(): void {
    this.hasDropped = true
    for (const generation of this.generations) generation.supersedesOthers = true
  }

  /** Call when the cursor has reached the end of the log. */
  drained(): void {
    this.hasDropped = false
  }

  /** Call when the peer has stated some entries. Ends the wait of the changes that its vector now covers. */
  acknowledge(stated: readonly VectorEntry[]): void {
    const { allowance, progress, schedule, generations, session: { peer, heartbeat: { heardAt }, replica } } = this
    if (allowance === null || progress === null || schedule === null || peer === null) return
    allowance.heard(heardAt)
    if (this.isClaimDue || stated.some(({ dots }) => dots.length > 0)) schedule.need()
    const [oldest] = generations
    if (oldest === undefined) return
    for (const { seqs } of generations) {
      for (const [author, seq] of seqs) if ((peer.held(author)?.have ?? 0) >= seq) seqs.delete(author)
    }
    this.generations = generations.filter(({ seqs }) => seqs.size > 0)
    const received = progress.countReceivedGroups(this.generations, peer, heardAt)
    for (const generation of this.generations.slice(0, received)) generation.bytes = 0
    if (oldest.seqs.size > 0) return
    // The peer collects its acknowledgements for up to half of `heldMs`.
    allowance.acknowledged(heardAt - (oldest.beganAt + this.waitMs - heldMs / 2), heardAt)
    replica.events?.dropSent()
  }

  /** Stops holding back the authors whose source has not delivered by `now`. */
  expire(now: number): void {
    if (now < this.dueAt) return
    this.allowance?.copied(this.bytes, now)
    for (const [author, seq] of this.timed?.seqs ?? []) {
      if ((this.session.peer?.held(author)?.top ?? 0) < seq) this.authors.delete(author)
    }
  }

  /** Forgets the waiting changes, because the cursor visits them again. Returns their authors. */
  clear(): Set<Author> {
    this.hasDropped ||= this.supersedesOthers
    this.schedule?.withdraw(this.bytes)
    return new Set(this.generations.splice(0).flatMap(({ seqs }) => [...seqs.keys()]))
  }

  /** A peer need not offer to ask, and none asks a host that filters what it may read. */
  private get canPeerAsk(): boolean {
    return this.session.peer?.asks === true && !this.session.withholds
  }

  /** Returns the generation that a change joins now, and begins it if needed. */
  private generationAt(now: number, from: number): Generation {
    const youngest = this.generations.at(-1)
    if (youngest === undefined) this.allowance?.age(now)
    else if (now <= youngest.beganAt + generationMs) return youngest
    const generation: Generation = { from, beganAt: now, seqs: new Map(), bytes: 0, supersedesOthers: false }
    this.generations.push(generation)
    return generation
  }

  /** The generation for which the timer runs. */
  private get timed(): Generation | undefined {
    return this.generations.find(({ bytes }) => bytes > 0)
  }

  /** A peer that keeps up acknowledges a change within this time. */
  private get waitMs(): number {
    return heldMs + Math.min(this.session.heartbeat.rttMinMs, heldMs)
  }

  /** The size of the waiting generations. */
  private get bytes(): number {
    return this.generations.reduce((sum, { bytes }) => sum + bytes, 0)
  }
}

function raise(seqs: Seqs, author: Author, seq: Seq): void {
  if (seq > (seqs.get(author) ?? 0)) seqs.set(author, seq)
}
