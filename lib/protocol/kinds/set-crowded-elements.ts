/**
 * Finds the cells of one element that remove each other's adds, in a time that does not grow with the
 * number of the element's writers.
 */
import { MultiMap } from '../../base/multi-map.js'
import type { Author } from '../log/author.js'
import type { Tracker } from '../log/cell-index.js'
import type { Change } from '../log/change.js'
import type { Name } from '../log/names.js'
import { endedAt, outlasts } from '../log/uses.js'
import { addedOf, removedOf } from './set-body.js'
import { clearedIn, removedBy, survives } from './set-removal-lookup.js'

/** Up to this many cells of an element are compared one by one. */
const uncrowdedMax = 16

/** The index of an element; undefined if it has few writers, or `name` is a view. */
export function crowdOf(name: Name, part: string): Crowd | undefined {
  if (!name.isCrowded || name.sizeAt(part) <= uncrowdedMax) return undefined
  return name.tracker('crowds', (set) => new Crowds(set))?.at(part)
}

class Crowds implements Tracker {
  private readonly byPart = new Map<string, Crowd>()

  constructor(private readonly name: Name) {}

  at(part: string): Crowd {
    let crowd = this.byPart.get(part)
    if (crowd === undefined) this.byPart.set(part, crowd = new Crowd(this.name, part))
    return crowd
  }

  change({ author, part }: Change, before: unknown, after: unknown): void {
    const crowd = this.byPart.get(part)
    crowd?.change(author, before, after)
    if (crowd !== undefined && this.name.sizeAt(part) < uncrowdedMax >> 1) this.byPart.delete(part)
  }
}

class Crowd {
  private readonly writers = new Map<string, Author>()
  /** By an author's id, the writers that remove adds of that author. */
  private readonly removers = new MultiMap<Author>()
  private readonly adders = new Set<Author>()

  constructor(private readonly name: Name, private readonly part: string) {
    for (const { author, body } of name.cells(part)) this.change(author, undefined, body)
  }

  change(author: Author, before: unknown, after: unknown): void {
    if (after === undefined) this.writers.delete(author.id)
    else this.writers.set(author.id, author)
    if (addedOf(after) === 0) this.adders.delete(author)
    else this.adders.add(author)
    for (const id of removedOf(before).keys()) this.removers.delete(id, author)
    for (const id of removedOf(after).keys()) this.removers.add(id, author)
  }

  /** The cells of the authors that a cell names, and the cells that name its author. */
  around({ author, body }: Change): Change[] {
    const named = [...removedOf(body).keys()].flatMap((id) => this.writers.get(id) ?? [])
    return this.cellsOf(new Set([...named, ...this.removers.of(author.id)]))
  }

  hasLiveAdd(): boolean {
    const cleared = clearedIn(this.name)
    let left = this.adders.size
    for (const author of this.adders) {
      if (left-- === 0) break
      const cell = this.name.find(author, this.part) as Change
      const isShown = outlasts(cell, endedAt(this.name)) && survives(cell, cleared)
      if (isShown && survives(cell, removedBy(this.cellsOf(this.removers.of(author.id))))) return true
      // The next call begins with the adds that may be live.
      this.adders.delete(author)
      this.adders.add(author)
    }
    return false
  }

  private cellsOf(authors: Iterable<Author>): Change[] {
    return [...authors].map((author) => this.name.find(author, this.part) as Change)
  }
}
