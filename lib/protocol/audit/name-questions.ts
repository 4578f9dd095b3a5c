/**
 * Compares single names with a peer. One host asks, and the other answers with a hash of the name's
 * content (name-hash.ts).
 */
import type { Session } from '../sync/session.js'
import type { Audit as Message } from '../wire/message.js'
import { NameHash } from './name-hash.js'

/** Maximum number of this host's unanswered questions. */
const askedMax = 64

/** While this many answers are queued, further questions get none. */
const answersMax = 256

/** Asks the peer. */
export class NameQuestions {
  /** Callbacks for the answers, by question number. */
  private readonly open = new Map<number, (hash: string | null) => void>()
  /** Questions that are not sent yet. */
  private readonly waiting: Message[] = []
  private asked = 0
  private isClosed = false

  constructor(private readonly session: Session) {}

  /**
   * Asks the peer for the hash of a name. `done` receives whether both hosts held the same content
   * when the answer arrived. It receives null if the session ends first.
   */
  ask(ours: NameHash, done: (isEqual: boolean | null) => void): void {
    ours.prepare(() => {
      if (this.isClosed) return done(null)
      this.asked += 1
      this.open.set(this.asked, (hash) => done(hash === null ? null : hash === ours.read()))
      this.waiting.push({ g: [0, this.asked], r: [ours.text, [...ours.kinds]] })
      this.session.wake()
    })
  }

  /** The questions that can be sent now. */
  get ready(): Message[] {
    return this.open.size - this.waiting.length < askedMax ? this.waiting : []
  }

  answered(number: number, hash: string): void {
    this.open.get(number)?.(hash)
    this.open.delete(number)
  }

  /** Fails all open questions, because the session has ended. */
  close(): void {
    this.isClosed = true
    for (const done of this.open.values()) done(null)
    this.open.clear()
  }
}

/** Answers the peer's questions, one after the other. */
export class NameAnswers {
  private readonly queue: { number: number; hash: NameHash }[] = []
  /** The state of the first answer. */
  private state: 'new' | 'hashing' | 'ready' = 'new'

  constructor(private readonly session: Session) {}

  add(number: number, text: string, kinds: readonly string[]): void {
    if (this.queue.length < answersMax) this.queue.push({ number, hash: new NameHash(this.session.replica, text, kinds) })
  }

  /** Whether `next` has work. */
  get isDue(): boolean {
    return this.queue.length > 0 && this.state !== 'hashing'
  }

  /** Returns the next answer; null if none is ready. The session is woken when one gets ready. */
  next(): Message | null {
    const [first] = this.queue
    if (first === undefined) return null
    if (this.state === 'new') this.prepare(first.hash)
    if (this.state !== 'ready') return null
    this.state = 'new'
    this.queue.shift()
    return { g: [0, first.number], h: first.hash.read() }
  }

  close(): void {
    for (const { hash } of this.queue.splice(0)) hash.cancel()
  }

  private prepare(hash: NameHash): void {
    this.state = 'hashing'
    hash.prepare(() => {
      this.state = 'ready'
      this.session.wake()
    })
  }
}
