/**
 * Records which parts of a room in memory the room's log has. A new one assumes that it has none.
 */
import type { Author } from '../../../lib/protocol/log/author.js'
import type { Expire } from '../../../lib/protocol/log/expire-time.js'
import { SeqSet } from '../../../lib/protocol/log/seq-set.js'

export class StoredState {
  /** The log has all changes up to this arrival. */
  passedTo = 0
  /** The log has all updates of the version vector up to this one. */
  moves = 0
  /** The expiries that the log has, by `keyOf`. */
  readonly ends = new Map<string, Expire>()
  /** The authors in the log that this server does not follow. Memory lacks their changes. */
  readonly unfollowed = new Set<string>()
  /** The boxes that the log has forgotten, by `boxKeyOf`. */
  readonly forgotten = new Set<string>()
  /** `ErasureCounts.count` when the log last got all forgotten boxes. */
  erasures = -1
  /** The arrivals above `passedTo` that the log has. */
  readonly #later = new Set<number>()
  readonly #held = new Map<Author, SeqSet>()

  /** The authors that have changes in the log. */
  authors(): Iterable<Author> {
    return this.#held.keys()
  }

  /** The seqs of an author that the log covers. */
  heldOf(author: Author): SeqSet {
    const held = this.#held.get(author) ?? new SeqSet()
    this.#held.set(author, held)
    return held
  }

  noteStored(arrival: number): void {
    if (arrival === this.passedTo + 1) this.passedTo = arrival
    else if (arrival > this.passedTo) this.#later.add(arrival)
  }

  /** Whether the log has a change above `passedTo`. */
  has(arrival: number): boolean {
    return this.#later.has(arrival)
  }

  /** Notes that the log has all changes up to this one. */
  pass(arrival: number): void {
    this.passedTo = arrival
  }

  /** Notes that the log has all up to this state of the replica's log. */
  passAll({ end, moves }: { end: number; moves: number }): void {
    this.passedTo = end
    this.moves = moves
    this.#later.clear()
  }
}
