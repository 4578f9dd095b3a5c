/**
 * Counts, for each author, the stored changes whose body refers to it (`Kind.mentions`). For
 * example, a removal from a set names the authors whose additions it removes.
 *
 * A mentioned author is not forgotten, even if it has no changes left.
 */
import { LazyMap } from '../../base/lazy.js'
import type { Author } from '../log/author.js'

type Mentioned = ReadonlyMap<string, unknown>

export class AuthorMentions {
  /** How many bodies mention an author, by its id. */
  private readonly counts = new LazyMap<string, number>()

  has(author: Author): boolean {
    return this.counts.has(author.id)
  }

  /** Counts a stored body instead of the cell's earlier one, if there was one. */
  replace(before: Mentioned | undefined, after: Mentioned): void {
    if (before === after) return
    this.count(after, 1)
    if (before !== undefined) this.count(before, -1)
  }

  /** Counts the authors in a body. `more` is 1 for a stored body, -1 for a removed one. */
  count(authors: Mentioned, more: 1 | -1): void {
    for (const id of authors.keys()) {
      const count = (this.counts.get(id) ?? 0) + more
      if (count > 0) this.counts.set(id, count)
      else this.counts.delete(id)
    }
  }
}
