/**
 * Answers whether some cells of a set remove an add, in a time that does not grow with their number.
 */
import type { Tracker } from '../log/cell-index.js'
import type { Change } from '../log/change.js'
import type { Name } from '../log/names.js'
import type { Seq } from '../log/seq-set.js'
import { addedOf, byAuthor, clearPart, Removal, removedOf, removes, seenOf, singleAddsOf } from './set-body.js'

/** All that some cells remove. */
export interface Removed {
  /** The seq up to which all adds of an author are removed. */
  uptoOf(author: string): Seq
  hasSingle(author: string, seq: Seq): boolean
}

export const noneRemoved: Removed = { uptoOf: () => 0, hasSingle: () => false }

/** Up to this many bodies are asked one by one. Merging them would visit every author that they name. */
const unmergedMax = 16

/** What the clears of a set remove. */
export function clearedIn(name: Name): Removed {
  const isMany = name.isCrowded && name.sizeAt(clearPart) > unmergedMax
  return (isMany ? name.tracker('clears', (set) => new MergedClears(set)) : null) ?? name.summary(removedBy)
}

/** Raises `upto` to what the set's clears remove. A new host knows past authors only from these. */
export function orCleared(name: Name, upto: (author: string) => Seq): (author: string) => Seq {
  const cleared = clearedIn(name)
  return (author) => Math.max(upto(author), cleared.uptoOf(author))
}

export function removedBy(cells: readonly Change[]): Removed {
  if (!cells.some(({ body }) => body instanceof Removal)) return noneRemoved
  const bodies = cells.map(({ body }) => body).filter((body) => body instanceof Removal)
  if (bodies.length > unmergedMax) return new MergedRemovals(() => bodies)
  return {
    uptoOf: (id) => bodies.reduce((upto, { removed }) => Math.max(upto, removed.get(id) ?? 0), 0),
    hasSingle: (id, seq) => bodies.some((body) => body.seen.size > 0 && removes(body, id, seq))
  }
}

/** Whether a cell has an add that is not among the removed ones. */
export function survives({ author: { id }, body }: Change, removed: Removed): boolean {
  const added = addedOf(body)
  return added > removed.uptoOf(id) && !removed.hasSingle(id, added)
}

/** Merges many bodies when they are first asked. */
class MergedRemovals implements Removed {
  /** For each author, the highest removed seq, and how many bodies have it. */
  private highest: Map<string, { seq: Seq; count: number }> | null = null
  /** Single adds may be millions, and only reads need them. */
  private singles: Map<string, Set<Seq>> | null = null

  constructor(private readonly bodies: () => readonly unknown[]) {}

  uptoOf(id: string): Seq {
    if (this.highest === null) {
      this.highest = new Map()
      for (const body of this.bodies()) this.add(body)
    }
    return this.highest.get(id)?.seq ?? 0
  }

  hasSingle(id: string, seq: Seq): boolean {
    return (this.singles ??= byAuthor(this.bodies().flatMap(singleAddsOf))).get(id)?.has(seq) === true
  }

  /** Call after one of the bodies was replaced. Undefined stands for no body. */
  protected replace(before: unknown, after: unknown): void {
    if (seenOf(before).size + seenOf(after).size > 0) this.singles = null
    this.add(after)
    for (const [id, seq] of removedOf(before)) {
      const highest = this.highest?.get(id)
      if (highest?.seq !== seq) continue
      highest.count -= 1
      if (highest.count === 0) this.highest = null
    }
  }

  private add(body: unknown): void {
    for (const [id, seq] of removedOf(body)) {
      const highest = this.highest?.get(id)
      if (highest === undefined || seq > highest.seq) this.highest?.set(id, { seq, count: 1 })
      else if (seq === highest.seq) highest.count += 1
    }
  }
}

/** Keeps the merged clears of a set up to date. */
class MergedClears extends MergedRemovals implements Tracker {
  constructor(name: Name) {
    super(() => name.cells(clearPart).map(({ body }) => body))
  }

  change({ part }: Change, before: unknown, after: unknown): void {
    if (part === clearPart) this.replace(before, after)
  }
}
