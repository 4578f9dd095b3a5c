/**
 * Keeps what a journal may still hold of this host's cells, until it has their newer content.
 *
 * An export can have writes that a crash takes from the journal, as on a full disk. The restarted
 * host reuses their seqs. An import then moves them to a new author, and must know what they added.
 */
import { copyOf, type Change } from '../log/change.js'

export class OverwrittenCells {
  /** By row: the cell, and its earlier contents, the oldest first. */
  private readonly cells = new Map<number, { cell: Change; earlier: Change[] }>()
  /** No batch has had a change that arrived later. */
  private givenTo: number

  constructor(end: number) {
    this.givenTo = end
  }

  /** Call before a cell of this host is overwritten. */
  note(cell: Change): void {
    if (cell.arrival > this.givenTo) return
    const known = this.cells.get(cell.row)
    if (known === undefined) this.cells.set(cell.row, { cell, earlier: [copyOf(cell)] })
    else known.earlier.push(copyOf(cell))
  }

  /** Call when a batch begins. Even if it fails, the journal may keep some of it. */
  give(end: number): void {
    this.givenTo = end
  }

  /** Call when the journal has all changes up to an arrival. */
  settle(end: number): void {
    for (const [row, known] of this.cells) {
      if (known.cell.arrival <= end) this.cells.delete(row)
      else known.earlier.splice(0, known.earlier.findLastIndex(({ arrival }) => arrival <= end))
    }
  }

  drop({ row }: Change): void {
    this.cells.delete(row)
  }

  earlierOf({ row }: Change): readonly Change[] {
    return this.cells.get(row)?.earlier ?? []
  }
}
