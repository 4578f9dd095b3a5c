/**
 * Finds the cells of one name by part and author. Only a name with many cells has such an index,
 * for example a set, which has one part for each element.
 */
import type { Author } from './author.js'
import type { Cell, Cells } from './cells.js'
import type { Change } from './change.js'

/** Keeps something up to date that follows from the cells of one name. See `Name.tracker`. */
export interface Tracker {
  /** Called after a cell's body has changed. Undefined means that the cell is new, or was dropped. */
  change(cell: Change, before: unknown, after: unknown): void
  /** Called after one of the name's markers has changed. */
  changeMarkers?(marker: Change): void
}

export class CellIndex {
  size = 0
  /** The result of `Name.summary`; undefined once a cell at the empty part has changed. */
  private summary: unknown = undefined
  /** The trackers by key; null until a read needs one. */
  private trackers: Map<string, Tracker> | null = null
  /**
   * For each part: the row of its cell, or a map from author to row if several authors wrote it.
   */
  private readonly byPart = new Map<string, number | Map<Author, number>>()
  private readonly cells: Cells

  constructor(cells: Cells) {
    this.cells = cells
  }

  find(author: Author, part: string): Cell | undefined {
    const entry = this.byPart.get(part)
    const row = typeof entry === 'object' ? entry.get(author) : entry
    const cell = row === undefined ? undefined : this.cells.at(row)
    return cell?.author === author ? cell : undefined
  }

  add({ author, part, row }: Cell): void {
    const cells = this.cells
    const entry = this.byPart.get(part)
    this.size += 1
    if (typeof entry === 'object') entry.set(author, row)
    else this.byPart.set(part, entry === undefined ? row : new Map([[cells.at(entry).author, entry], [author, row]]))
  }

  remove({ author, part }: Cell): void {
    const entry = this.byPart.get(part)
    this.size -= 1
    if (this.size === 0) this.trackers = null
    if (typeof entry === 'object' && entry.size > 1) entry.delete(author)
    else this.byPart.delete(part)
  }

  /** See `Tracker.change`. */
  change(cell: Change, before: unknown, after: unknown): void {
    if (cell.part === '') this.summary = undefined
    if (this.trackers !== null) { for (const tracker of this.trackers.values()) tracker.change(cell, before, after) }
  }

  changeMarkers(marker: Change): void {
    for (const tracker of this.trackers?.values() ?? []) tracker.changeMarkers?.(marker)
  }

  /** The tracker with that key, which `make` creates at the first call. */
  tracker(key: string, make: () => Tracker): Tracker {
    let tracker = this.trackers?.get(key)
    if (tracker === undefined) (this.trackers ??= new Map()).set(key, tracker = make())
    return tracker
  }

  summarize(make: () => unknown): unknown {
    return this.summary ??= make()
  }

  sizeAt(part: string): number {
    const entry = this.byPart.get(part)
    return typeof entry === 'object' ? entry.size : entry === undefined ? 0 : 1
  }

  /** The first `max` cells that pass a test. The others are not kept, which spares the garbage collector. */
  filter(test: (cell: Cell) => boolean, max: number): Cell[] {
    const found: Cell[] = []
    const take = (row: number): void => {
      const cell = this.cells.at(row)
      if (test(cell)) found.push(cell)
    }
    for (const entry of this.byPart.values()) {
      if (typeof entry === 'number') take(entry)
      else for (const row of entry.values()) take(row)
      if (found.length >= max) return found.slice(0, max)
    }
    return found
  }

  parts(): Iterable<string> {
    return this.byPart.keys()
  }

  /**
   * Yields `read(body)` for each cell.
   *
   * This is a generator because building an array of 100,000 values takes ten times as long as
   * adding them up.
   */
  *bodies<Read>(read: (body: unknown) => Read): Generator<Read, void, undefined> {
    for (const entry of this.byPart.values()) {
      for (const row of typeof entry === 'object' ? entry.values() : [entry]) yield read(this.cells.bodyIn(row))
    }
  }

  /** The cells of all authors; with `part`, only the cells at that part. */
  all(part?: string): Cell[] {
    const found: Cell[] = []
    for (const entry of part === undefined ? this.byPart.values() : [this.byPart.get(part)]) {
      if (typeof entry === 'object') {
        for (const row of entry.values()) found.push(this.cells.at(row))
      } else if (entry !== undefined) found.push(this.cells.at(entry))
    }
    return found
  }
}
