/**
 * Records this host's writes after a restart, with the earlier content of their cells.
 *
 * The writes are *unconfirmed* until a peer shows that the journal has lost nothing. If it has,
 * these writes may have reused seqs. author-recovery.ts then undoes them, and redoes them under a
 * new author. A host can restart several times before a peer confirms it.
 */
import { compared } from '../kinds/content-hash.js'
import type { Author } from '../log/author.js'
import { copyOf, type Change } from '../log/change.js'
import type { Seq } from '../log/seq-set.js'
import type { Incoming } from './incoming.js'

/** A change of this host, and the earlier content of its cell. */
export type Written = { change: Change; was: Change | undefined }

export class UnconfirmedWrites {
  /** What this host's cells held before their first unconfirmed write, in order of these writes. */
  readonly was: Change[] = []
  /** The entries of `was` by row, for the cells that still exist. */
  readonly #wasIn = new Map<number, Change>()
  /**
   * Unconfirmed changes that were dropped because another author's change superseded them. They are
   * redone too: that author may have meant a lost change with the same seq.
   */
  readonly #rescued: Written[] = []
  /** Unconfirmed changes of earlier starts that this start overwrote or dropped, by seq. */
  readonly #replaced = new Map<Seq, Change>()
  /** Unconfirmed changes of earlier starts that came back from a peer or an import, by seq. */
  readonly echoes = new Map<Seq, Incoming>()

  constructor(
    /**
     * The highest seq of this host that peers may know. If a peer knows a higher one, the journal
     * is an old copy.
     */
    readonly from: Seq,
    /**
     * This host's changes above this seq are the unconfirmed ones. Changes between `from` and
     * `since` belong to a journal batch that a crash interrupted.
     */
    readonly since: Seq = from,
    /** The highest seq of this host that the journal had at this start. */
    readonly loaded: Seq = since
  ) {}

  /**
   * Returns whether a received change of this host is an *echo*: the journal had the same change at
   * this start. If so, adds it to `echoes`.
   *
   * This host never sent the change, but peers may have it from a copy or an export of the journal.
   * So an echo does not prove that the journal is old.
   */
  takeEcho(incoming: Incoming): boolean {
    const { author, seq, from } = incoming
    if (seq > this.loaded) return false
    let stored = this.#replaced.get(seq)
    author.series.after(seq - 1, (change) => {
      if (change.seq === seq) stored = change
      return false
    })
    // If the change with this seq was overwritten before this start, nothing is left to compare.
    // Then guess by the source. An import (`from` is 0) is most likely an older export, so an echo.
    // A peer most likely has a change that the journal lost.
    const isEcho = stored === undefined ? from === 0 : isEqual(incoming, stored)
    if (isEcho) this.echoes.set(seq, incoming)
    return isEcho
  }

  /**
   * Call before one of this host's cells is overwritten. Returns true at the cell's first
   * unconfirmed write: the journal must then keep the old content.
   */
  note(change: Change): boolean {
    this.#keepLoaded(change)
    if (change.seq > this.since) return false
    this.remember(copyOf(change))
    return true
  }

  /** Records the earlier content of a cell. */
  remember(was: Change): void {
    this.was.push(was)
    this.#wasIn.set(was.row, was)
  }

  /** Call before a change of this host is dropped because another author's change supersedes it. */
  rescue(change: Change): void {
    if (change.seq > this.since) this.#rescued.push(this.#written(copyOf(change)))
  }

  /** Call before a change of this host is removed from its cell. */
  drop(change: Change): void {
    this.#keepLoaded(change)
    this.#wasIn.delete(change.row)
  }

  /** Returns the author's writes above `since`, in order of seq. */
  written({ series }: Author): Written[] {
    const written = [...this.#rescued]
    series.after(this.since, (change) => written.push(this.#written(change)) > 0)
    return written.sort((a, b) => a.change.seq - b.change.seq)
  }

  #keepLoaded(change: Change): void {
    if (change.seq > this.from && change.seq <= this.loaded) this.#replaced.set(change.seq, copyOf(change))
  }

  #written(change: Change): Written {
    return { change, was: this.#wasIn.get(change.row) }
  }
}

function isEqual({ kind, text, part, expire, body }: Incoming, stored: Change): boolean {
  if (stored.name.kind !== kind.kind || stored.name.text !== text || stored.part !== part) return false
  const decoded = kind.decode(body, part)
  return decoded !== undefined && compared(kind, part, { expire, body: decoded }, stored) === 0
}
