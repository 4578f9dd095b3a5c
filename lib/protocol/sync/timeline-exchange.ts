/**
 * Sends and receives the timelines of authors in one session (replica/timeline.ts).
 *
 * A timeline travels in the field `i` of its author's first change message, and again when it has
 * changed. So a session without changes costs nothing, and older versions ignore the field.
 */
import type { Author } from '../log/author.js'
import { jsonOf, readTimeline, type Timeline } from '../replica/timeline.js'
import type { Changes } from '../wire/message.js'

export class TimelineExchange {
  private readonly told = new WeakMap<Author, Timeline>()
  readonly #heard = new WeakMap<Author, Timeline | null>()

  /** Whether the peer was sent an author's current timeline, or the author has none. */
  isTold(author: Author): boolean {
    return author.timeline === null || this.told.get(author) === author.timeline
  }

  /** Adds the author's timeline to a message, if the peer lacks it. */
  tell(author: Author, message: Changes): void {
    if (author.timeline === null || this.isTold(author)) return
    this.told.set(author, author.timeline)
    message.i = jsonOf(author.timeline)
  }

  /** Takes the field `i` of a message. Returns the peer's timeline of the author; null if unknown. */
  hear(author: Author, field: unknown): Timeline | null {
    if (field !== undefined) this.#heard.set(author, readTimeline(field))
    return this.#heard.get(author) ?? null
  }
}
