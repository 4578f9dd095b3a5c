/**
 * Excuses the repeats (sync/repeats.ts) that follows cause.
 *
 * A peer answers each follow with all changes of that identity, even those that it has sent before.
 * A peer whose own follow brings a stray back may do the same. A friend's list can cause many such
 * follows, and on a slow link several copies are on their way at once. So each follow is counted,
 * and excuses one copy of that identity whenever the copy arrives.
 */
import type { Session } from '../sync/session.js'
import { identityIn } from './identity.js'

/** `copies` are still unused, and `left` is the rest of the copy in use. */
type Credit = { copies: number; left: number }

export class Refetches {
  /** By the key of each identity (follows.ts), with the latest follow last. */
  readonly #credits = new Map<string, Credit>()

  constructor(private readonly session: Session) {}

  /** Call for each key that a message of either end follows, apart from the first lists. */
  expect(key: string): void {
    const credit = this.#credits.get(key) ?? { copies: 0, left: 0 }
    credit.copies += 1
    this.#credits.delete(key)
    this.#credits.set(key, credit)
    if (this.#credits.size <= this.session.replica.limits.followsMax) return
    const [oldest = key] = this.#credits.keys()
    this.#credits.delete(oldest)
  }

  /** Allows `count` repeats of an author, as far as the follows of its key explain them. */
  excuse(key: string, authorId: string, count: number): void {
    const credit = this.#credits.get(key)
    if (credit === undefined) return
    if (credit.left < count && credit.copies > 0) {
      credit.copies -= 1
      credit.left += this.#sizeOfCopy(authorId)
    }
    const excused = Math.min(count, credit.left)
    credit.left -= excused
    this.session.repeats.allow(excused)
  }

  /** A refused change that comes again counts as a repeat too. */
  #sizeOfCopy(authorId: string): number {
    const { repeats, replica: { signing } } = this.session
    const lives = signing?.shares.livesOf(identityIn(authorId)) ?? []
    return lives.reduce((sum, { series }) => sum + series.size, repeats.refused)
  }
}
