/**
 * Collects the numbers about routes (author-routes.ts) that a session's next `have` tells the peer.
 */
import { LazyMap } from '../../../base/lazy.js'
import type { Author } from '../../log/author.js'
import type { Have } from '../../wire/message.js'
import type { Session } from '../session.js'

export class RouteRequests {
  readonly numbers = new LazyMap<Author, number>()
  /** Whether one of the numbers must not wait for `haveMs`. */
  isUrgent = false
  private hasToldAsks = false

  constructor(private readonly session: Session) {}

  add(author: Author, number: number, isUrgent = false): void {
    this.numbers.set(author, number)
    this.isUrgent ||= isUrgent
    this.session.wake()
  }

  /** Call when the entries of the next `have` are chosen. */
  queued(): void {
    this.isUrgent = false
  }

  forget(author: Author): void {
    this.numbers.delete(author)
  }

  /**
   * Adds the field `j` to a `have`, only for the authors in its vector. A receiver may ignore `j`, and
   * would miss an author's id that is sent only there.
   */
  tell(have: Have, entries: readonly { author: Author }[]): void {
    if (this.numbers.size === 0) return
    for (const { author } of entries) {
      const number = this.numbers.get(author)
      if (number !== undefined) (have.j ??= {})[author.number] = number
      this.numbers.delete(author)
    }
    if (have.j !== undefined) this.qualify(have)
  }

  /** A request to hold back defers the peer's full claim. But `close()` and missing events cannot wait for that. */
  private qualify(have: Have): void {
    const { sender, gapRequests } = this.session
    if (!this.hasToldAsks) have.asks = true
    this.hasToldAsks = true
    if (sender.isClosing || gapRequests?.isWaiting === true) have.urgent = true
  }
}
