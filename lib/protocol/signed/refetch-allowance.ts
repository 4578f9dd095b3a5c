/**
 * Excuses the repeats (sync/repeat-limit.ts) that follows cause.
 *
 * A peer answers each follow with all changes of that identity, even those that it has sent before.
 * A friend's list can cause many such follows, and on a slow link several copies are on their way at
 * once. So each follow is counted, and excuses one copy of that identity whenever the copy arrives.
 *
 * A peer whose own follow brings a stray back may repeat it too. But any stranger can send follows,
 * so what those excuse is limited.
 */
import type { Session } from '../sync/session.js'
import { identityIn, type Identity } from './identity.js'

/** `copies` are still unused, and `left` is the rest of the copy in use. */
type Credit = { copies: number; left: number }

/** Within `askMs`, the peer's own follows excuse at most so many copies of all that is held and refused. */
const copiesMax = 32

export class RefetchAllowance {
  /** By the key of each identity (follow-exchange.ts), with the latest follow last. */
  private readonly credits = new Map<string, Credit>()
  /** What the peer's own follows have excused since `from`, which is at most `askMs` ago. */
  private byPeer = { from: -Infinity, excused: 0 }

  constructor(private readonly session: Session) {}

  /** Call for each key that a message of this host follows, apart from the first list. */
  expect(key: string): void {
    const credit = this.credits.get(key) ?? { copies: 0, left: 0 }
    credit.copies += 1
    this.credits.delete(key)
    this.credits.set(key, credit)
    if (this.credits.size <= this.session.replica.limits.followsMax) return
    const [oldest = key] = this.credits.keys()
    this.credits.delete(oldest)
  }

  /** Call when the peer has begun to follow an identity that this host holds. */
  expectStray(identity: Identity): void {
    const { repeats, replica: { clock, limits, log } } = this.session
    if (clock() >= this.byPeer.from + limits.askMs) this.byPeer = { from: clock(), excused: 0 }
    const left = copiesMax * (log.size + repeats.refused) - this.byPeer.excused
    const excused = Math.max(0, Math.min(this.sizeOfCopy(identity), left))
    this.byPeer.excused += excused
    repeats.allow(excused)
  }

  /** Allows `count` repeats of an author, as far as the follows of its key explain them. */
  excuse(key: string, authorId: string, count: number): void {
    const credit = this.credits.get(key)
    if (credit === undefined) return
    if (credit.left < count && credit.copies > 0) {
      credit.copies -= 1
      credit.left += this.sizeOfCopy(identityIn(authorId))
    }
    const excused = Math.min(count, credit.left)
    credit.left -= excused
    this.session.repeats.allow(excused)
  }

  /** A refused change that comes again counts as a repeat too. */
  private sizeOfCopy(identity: Identity): number {
    const { repeats, replica: { signing } } = this.session
    const lives = signing?.shares.livesOf(identity) ?? []
    return lives.reduce((sum, { series }) => sum + series.size, repeats.refused)
  }
}
