/**
 * Finds the cells of one name by place (`Name.placeOf`) and author. Only a name with many cells has such an index,
 * for example a set, which has one place for each element.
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
  /** The result of `Name.summary`; undefined once a cell at the empty place has changed. */
  private summary: unknown = undefined
  /** The trackers by key; null until a read needs one. */
  private trackers: Map<string, Tracker> | null = null
  /** For each place: the row of its cell, or the rows by `keyOf` if it has several. */
  private readonly byPlace = new Map<string, number | Map<Author | string, number>>()

  constructor(private readonly cells: Cells) {}

  find(author: Author, part: string, place: string): Cell | undefined {
    const entry = this.byPlace.get(place)
    const row = typeof entry === 'object' ? entry.get(keyOf(author, part, place)) : entry
    const cell = row === undefined ? undefined : this.cells.at(row)
    return cell?.author === author && cell.part === part ? cell : undefined
  }

  add({ author, name, part, row }: Cell): void {
    const place = name.placeOf(part)
    let entry = this.byPlace.get(place)
    this.size += 1
    if (entry === undefined) return void this.byPlace.set(place, row)
    if (typeof entry === 'number') {
      const first = this.cells.at(entry)
      this.byPlace.set(place, entry = new Map([[keyOf(first.author, first.part, place), entry]]))
    }
    entry.set(keyOf(author, part, place), row)
  }

  remove({ author, name, part }: Cell): void {
    const place = name.placeOf(part)
    const entry = this.byPlace.get(place)
    this.size -= 1
    if (this.size === 0) this.trackers = null
    if (typeof entry === 'object' && entry.size > 1) entry.delete(keyOf(author, part, place))
    else this.byPlace.delete(place)
  }

  /** See `Tracker.change`. */
  change(cell: Change, before: unknown, after: unknown): void {
    if (cell.name.placeOf(cell.part) === '') this.summary = undefined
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

  sizeAt(place: string): number {
    const entry = this.byPlace.get(place)
    return typeof entry === 'object' ? entry.size : entry === undefined ? 0 : 1
  }

  /** The first `max` cells that pass a test. The others are not kept, which spares the garbage collector. */
  filter(test: (cell: Cell) => boolean, max: number): Cell[] {
    const found: Cell[] = []
    const take = (row: number): void => {
      const cell = this.cells.at(row)
      if (test(cell)) found.push(cell)
    }
    for (const entry of this.byPlace.values()) {
      if (typeof entry === 'number') take(entry)
      else for (const row of entry.values()) take(row)
      if (found.length >= max) return found.slice(0, max)
    }
    return found
  }

  places(): Iterable<string> {
    return this.byPlace.keys()
  }

  /**
   * Yields `read(body)` for each cell.
   *
   * This is a generator because building an array of 100,000 values takes ten times as long as
   * adding them up.
   */
  *bodies<Read>(read: (body: unknown) => Read): Generator<Read, void, undefined> {
    for (const entry of this.byPlace.values()) {
      for (const row of typeof entry === 'object' ? entry.values() : [entry]) yield read(this.cells.bodyIn(row))
    }
  }

  /** The cells of all authors; with `place`, only the cells at that place. */
  all(place?: string): Cell[] {
    const found: Cell[] = []
    for (const entry of place === undefined ? this.byPlace.values() : [this.byPlace.get(place)]) {
      if (typeof entry === 'object') {
        for (const row of entry.values()) found.push(this.cells.at(row))
      } else if (entry !== undefined) found.push(this.cells.at(entry))
    }
    return found
  }
}

/** Tells the cells of one place apart. An author can have one for each tag. */
function keyOf(author: Author, part: string, place: string): Author | string {
  return part.length === place.length ? author : author.id + part
}
