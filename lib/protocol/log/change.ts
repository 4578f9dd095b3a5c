/**
 * Defines a change: one write by one author to one part of a name.
 *
 * The log stores it in a cell, which that author's next write to the same part overwrites. A stored
 * `Change` only points to its cell, and then shows the newer write. So code that keeps a change for
 * later must also keep its `arrival`, to detect an overwrite. A dropped change stays readable until
 * the current turn of the event loop ends.
 *
 * The log keeps cells and names in columns, so that the garbage collector does not visit a million
 * objects. Each lookup makes a new `Change` or `Name`: compare changes with `isSame`, and names by
 * `id`. `copyOf` keeps a change. To read a name's cells over several turns, use `log.cellsOf`.
 */
import type { Author } from './author.js'
import type { Expire } from './expire-time.js'
import type { Seq } from './seq-set.js'
import type { Name } from './names.js'

/** Where a change came from: the number of a session, or 0 for local writes and imports. */
export type Origin = number

/** The value of `from` that marks a change as dropped. */
export const dropped = -1

/** The row number that means "no row". */
export const noRow = -1

export interface Change {
  readonly author: Author
  readonly seq: Seq
  readonly name: Name
  /** Which piece of the name's value is written, such as a set's element; '' for counters. */
  readonly part: string
  readonly expire: Expire
  /** The written data, in the form in which its kind stores it (see `Kind.decode`). */
  readonly body: unknown
  /** The position in this host's order of arrival: 1, 2, 3… */
  readonly arrival: number
  readonly from: Origin
  /** The row of the change's cell; `noRow` if the change is not stored. */
  readonly row: number
}

/** False once a change was dropped. It does not detect an overwrite. */
export function isLive({ from }: Change): boolean {
  return from !== dropped
}

/**
 * Whether two changes are in the same cell. `===` cannot be used, because each lookup may return a
 * new object.
 */
export function isSame(a: Change | null | undefined, b: Change): boolean {
  return a?.row === b.row
}

/** The change that a write would make, without storing it. */
export function planned(author: Author, name: Name, part: string, expire: Expire, body: unknown): Change {
  return { author, seq: author.held.have + 1, name, part, expire, body, arrival: 0, from: 0, row: noRow }
}

/** A snapshot of a change, which stays the same when the cell is overwritten or dropped. */
export function copyOf({ author, seq, name, part, expire, body, arrival, row }: Change): Change {
  return { author, seq, name, part, expire, body, arrival, from: dropped, row }
}
