/**
 * Counts, for each author, the stored changes whose body refers to it (`Kind.mentions`). For
 * example, a removal from a set names the authors whose additions it removes.
 *
 * A mentioned author is not forgotten, even if it has no changes left.
 */
import type { Author } from '../log/author.js'

export class Mentions {
  /** How many bodies mention an author, by its id. */
  private readonly counts = new Map<string, number>()

  has(author: Author): boolean {
    return this.counts.has(author.id)
  }

  /** Counts the authors in a body. `more` is 1 for a stored body, -1 for a removed one. */
  count(ids: Iterable<string>, more: 1 | -1): void {
    for (const id of ids) {
      const count = (this.counts.get(id) ?? 0) + more
      if (count > 0) this.counts.set(id, count)
      else this.counts.delete(id)
    }
  }
}
