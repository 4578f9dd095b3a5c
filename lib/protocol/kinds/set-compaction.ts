/**
 * Plans the compaction of a set: a clear that replaces the cells of removed elements.
 *
 * Only a host that writes to sets compacts them, so a page without their handles does not load this.
 */
import type { Author } from '../log/author.js'
import type { Change } from '../log/change.js'
import type { Name } from '../log/names.js'
import type { Seq } from '../log/seq-set.js'
import { addedOf, Removal, visit, type Upto } from './set-body.js'
import { clearOf, outlineOf } from './set-clear.js'
import { orCleared } from './set-removal-lookup.js'
import { byArrival, covers, liveAddTest, type SetKind } from './set.js'

export class SetCompaction {
  constructor(readonly kind: SetKind) {}

  /**
   * The body for compacting a set: a clear that removes no present element. For each author, it
   * removes only the adds before that author's oldest live add. The cells of those removed adds can
   * then be dropped. `have` is as in `SetKind.clear`.
   */
  sweep(name: Name, have: (author: string) => Seq, own: Author): unknown {
    const outline = outlineOf(name)
    // Peers may have kept an ended use alive.
    const lowest = lowestAdds(name, liveAddTest(name, outline, 0))
    const upto = (author: string): Seq => Math.min(have(author), (lowest.get(author) ?? Infinity) - 1)
    return this.kind.fitted(clearOf(outline, own, orCleared(name, upto), [], this.kind.limits.removedBytesMax), name, own)
  }

  /**
   * Up to `partsMax` parts of old elements, oldest first: those with a live add in the older half
   * of all cells, by arrival.
   */
  early(name: Name, partsMax = Infinity): string[] {
    const isLiveAdd = liveAddTest(name, removalsIn(name))
    const [all, adds] = [new Float64Array(name.size), new Float64Array(name.size)]
    const parts: string[] = []
    let count = 0
    visit(name, (cell) => {
      all[count++] = cell.arrival
      if (isLiveAdd(cell)) adds[parts.push(cell.part) - 1] = cell.arrival
    })
    const end = Math.min(all.sort()[count >> 1] ?? 0, adds.slice(0, parts.length).sort()[partsMax] ?? Infinity)
    const old: { part: string; arrival: number }[] = []
    parts.forEach((part, i) => (adds[i] as number) < end && old.push({ part, arrival: adds[i] as number }))
    return [...new Set(old.sort(byArrival).map(({ part }) => part))]
  }

  /** How many cells have no live add. */
  deadCells(name: Name): number {
    const isLiveAdd = liveAddTest(name, removalsIn(name))
    let count = 0
    visit(name, (cell) => count += isLiveAdd(cell) ? 0 : 1)
    return count
  }

  /** Whether a clear would replace more than one cell. It takes a cell itself. */
  isWorthWriting(clear: Change): boolean {
    return clear.name.someCells(2, (cell) => covers(clear, cell)).length > 1
  }
}

/** By author, the seq of its oldest live add. */
function lowestAdds(name: Name, isLiveAdd: (cell: Change) => boolean): Upto {
  const lowest = new Map<string, Seq>()
  visit(name, (cell) => {
    const { author: { id }, body } = cell
    if (addedOf(body) < (lowest.get(id) ?? Infinity) && isLiveAdd(cell)) lowest.set(id, addedOf(body))
  })
  return lowest
}

function removalsIn(name: Name): Change[] {
  return name.someCells(Infinity, ({ body }) => body instanceof Removal)
}
