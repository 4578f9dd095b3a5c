/**
 * Forgets the authors without cells early, once they keep new authors out.
 *
 * A host usually remembers such an author for half an hour. Identities that hold nothing could
 * then fill `authorsMax`. A signed store loses no data by forgetting, because it judges a change by
 * the cells alone (change-admission.ts).
 */
import type { Author } from '../log/author.js'
import type { Replica } from '../replica/replica.js'

export class EmptyAuthors {
  private readonly authors = new Set<Author>()
  private isDue = false

  constructor(private readonly replica: Replica) {}

  /** Call after a cell of the author was stored or dropped. */
  note(author: Author): void {
    const { replica } = this
    if (author.series.size === 0) this.authors.add(author)
    if (this.isDue || this.authors.size === 0 || replica.log.authorsSize < replica.limits.authorsMax) return
    this.isDue = true
    // The drop that is under way still sets the usual deadline.
    replica.soon(() => this.release())
  }

  /** Call when an author leaves the log. */
  forget(author: Author): void {
    this.authors.delete(author)
  }

  /** An author with dropped events stays until they expire, or they would be delivered again. */
  private release(): void {
    const { lifetimes, clock } = this.replica
    for (const author of this.authors)
      if (author.series.size === 0) lifetimes.schedule(author, Math.max(clock(), author.spentUntil))
    this.authors.clear()
    this.isDue = false
  }
}
