/**
 * Remembers received changes that this host's version vector would not acknowledge.
 *
 * A vector ends at an author's highest live change. If this host drops a change, the peer usually
 * drops it too. It does not if it never gets the superseding change, or if its clock is behind.
 */
import { LazyMap, LazySet } from '../../../base/lazy.js'
import type { Author } from '../../log/author.js'
import { momentOf, type Expire } from '../../log/expire-time.js'
import type { Seq } from '../../log/seq-set.js'
import { isRefusal, type Outcome } from '../../replica/acceptance.js'
import type { Have, Late } from '../../wire/message.js'
import type { Session } from '../session.js'

export class Receipts {
  /** The authors whose entries are due although they have not changed. */
  private readonly owed = new LazySet<Author>()
  /** By author: the highest seq that the peer has sent, until an entry without holes covers it. */
  private readonly tops = new LazyMap<Author, Seq>()
  /** Of the peer's writes that arrived expired, the one that expires last. */
  private late: Late | null = null
  private lateUntil = -Infinity
  private isLateTold = true

  constructor(private readonly session: Session) {}

  get isDue(): boolean {
    return this.owed.size > 0 || !this.isLateTold
  }

  /** Notes the last change of a message. */
  add(author: Author, seq: Seq, outcome: Outcome): void {
    if (outcome === 'past' || isRefusal(outcome)) return
    if (seq > (this.tops.get(author) ?? 0)) this.tops.set(author, seq)
    if (outcome !== 'kept' && seq > author.told) this.owed.add(author)
  }

  /** Schedules an author's entry, because the peer may have forgotten it. */
  owe(author: Author): void {
    this.owed.add(author)
  }

  /** Notes a change that came too late. If the peer wrote it, one of the clocks may be wrong. */
  addPast({ id, host }: Author, seq: Seq, expire: Expire): void {
    const { peer, replica } = this.session
    const until = momentOf(expire)
    if (host !== peer?.host || until > replica.clock() || until < this.lateUntil) return
    this.late = [id, seq]
    this.lateUntil = until
    this.isLateTold = false
  }

  /**
   * Returns the authors whose entries are due beyond those of `log.movedSince(moves)`, which leaves
   * out authors without live changes.
   */
  takeOwed(moves: number): Author[] {
    const owed = [...this.owed]
    if (owed.length > 0) this.owed.clear()
    for (const author of this.tops.keys()) if (author.series.size === 0 && author.movedAt > moves) owed.push(author)
    return owed
  }

  /** Returns the seq at which an author's entry ends. Call it only for an entry that is sent. */
  takeTop(author: Author): Seq {
    const top = this.tops.get(author) ?? 0
    if (top <= author.held.have) this.tops.delete(author)
    return Math.max(top, author.told)
  }

  /** Adds the field `late` to a `have`, if the peer does not know its value. */
  tell(have: Have): void {
    const late = this.late
    if (late !== null && this.session.replica.log.author(late[0])?.liveAt(late[1]) !== undefined) {
      // The clock was set right, and the change came again.
      this.late = have.late = null
      this.lateUntil = -Infinity
    } else if (!this.isLateTold) have.late = late
    this.isLateTold = true
  }

  forget(author: Author): void {
    this.owed.delete(author)
    this.tops.delete(author)
  }
}
