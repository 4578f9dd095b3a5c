/**
 * Records which parts of a room in memory the room's log has. A new ledger assumes that it has none.
 */
import type { Author } from '../../protocol/log/author.js'
import type { Expire } from '../../protocol/log/expire-time.js'
import { SeqSet } from '../../protocol/log/seq-set.js'

export class Ledger {
  /** The log has all changes up to this arrival. */
  cursor = 0
  /** The log has all updates of the version vector up to this one. */
  moves = 0
  /** The expiries that the log has, by `keyOf`. */
  readonly ends = new Map<string, Expire>()
  /** The authors in the log that this server does not follow. Memory lacks their changes. */
  readonly unfollowed = new Set<string>()
  /** The arrivals above `cursor` that the log has. */
  readonly #stored = new Set<number>()
  readonly #held = new Map<Author, SeqSet>()

  /** The authors of which the log has changes. */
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
    if (arrival === this.cursor + 1) this.cursor = arrival
    else if (arrival > this.cursor) this.#stored.add(arrival)
  }

  /** Moves the cursor to a change. Returns whether the log had that change already. */
  pass(arrival: number): boolean {
    this.cursor = arrival
    return this.#stored.has(arrival)
  }

  /** Notes that the log has all up to this state of the replica's log. */
  passAll({ end, moves }: { end: number; moves: number }): void {
    this.cursor = end
    this.moves = moves
    this.#stored.clear()
  }
}
