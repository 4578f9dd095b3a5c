/**
 * Finds the cells of one element that remove each other's adds, in a time that does not grow with the
 * number of the element's writers.
 */
import { MultiMap } from '../../base/multi-map.js'
import type { Tracker } from '../log/cell-index.js'
import type { Change } from '../log/change.js'
import type { Name } from '../log/names.js'
import { placeOf } from '../log/tags.js'
import { endedAt, outlasts } from '../log/uses.js'
import { addedOf, removedOf } from './set-body.js'
import { clearedIn, removedBy, survives } from './set-removal-lookup.js'

/** Up to this many cells of an element are compared one by one. */
const uncrowdedMax = 16

/** The index of an element; undefined if it has few writers, or `name` is a view. */
export function crowdOf(name: Name, part: string): Crowd | undefined {
  if (!name.isCrowded || name.sizeAt(part) <= uncrowdedMax) return undefined
  return name.tracker('crowds', (set) => new Crowds(set))?.at(placeOf(part))
}

class Crowds implements Tracker {
  private readonly byPlace = new Map<string, Crowd>()

  constructor(private readonly name: Name) {}

  at(place: string): Crowd {
    let crowd = this.byPlace.get(place)
    if (crowd === undefined) this.byPlace.set(place, crowd = new Crowd(this.name, place))
    return crowd
  }

  change(cell: Change, before: unknown, after: unknown): void {
    const place = placeOf(cell.part)
    const crowd = this.byPlace.get(place)
    crowd?.change(cell, before, after)
    if (crowd !== undefined && this.name.sizeAt(place) < uncrowdedMax >> 1) this.byPlace.delete(place)
  }
}

class Crowd {
  /** One object for each row, so that the collections below can tell cells apart. */
  private readonly cells = new Map<number, Change>()
  /** The cells by the id of their author. */
  readonly writers = new MultiMap<Change>()
  /** By an author's id, the cells that remove adds of that author. */
  private readonly removers = new MultiMap<Change>()
  private readonly adders = new Set<Change>()

  constructor(private readonly name: Name, place: string) {
    for (const cell of name.cells(place)) this.change(cell, undefined, cell.body)
  }

  change(changed: Change, before: unknown, after: unknown): void {
    const cell = this.cells.get(changed.row) ?? changed
    if (after === undefined) {
      this.cells.delete(cell.row)
      this.writers.delete(cell.author.id, cell)
    } else if (before === undefined) {
      this.cells.set(cell.row, cell)
      this.writers.add(cell.author.id, cell)
    }
    if (addedOf(after) === 0) this.adders.delete(cell)
    else this.adders.add(cell)
    for (const id of removedOf(before).keys()) this.removers.delete(id, cell)
    for (const id of removedOf(after).keys()) this.removers.add(id, cell)
  }

  /** The cells of the authors that a cell names, and the cells that name its author. */
  around({ author, body }: Change): Change[] {
    const named = [...removedOf(body).keys()].flatMap((id) => [...this.writers.of(id)])
    return [...new Set([...named, ...this.removers.of(author.id)])]
  }

  hasLiveAdd(): boolean {
    const cleared = clearedIn(this.name)
    let left = this.adders.size
    for (const cell of this.adders) {
      if (left-- === 0) break
      const isShown = outlasts(cell, endedAt(this.name)) && survives(cell, cleared)
      if (isShown && survives(cell, removedBy([...this.removers.of(cell.author.id)]))) return true
      // The next call begins with the adds that may be live.
      this.adders.delete(cell)
      this.adders.add(cell)
    }
    return false
  }
}
