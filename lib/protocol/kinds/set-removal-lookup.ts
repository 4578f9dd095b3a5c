/**
 * Answers whether some cells of a set remove an add, in a time that does not grow with their number.
 */
import type { Tracker } from '../log/cell-index.js'
import type { Change } from '../log/change.js'
import type { Name } from '../log/names.js'
import type { Seq } from '../log/seq-set.js'
import { outlasts } from '../log/uses.js'
import {
  addedOf,
  byAuthor,
  clearPart,
  isClearPart,
  reachOf,
  Removal,
  removedOf,
  removes,
  removesAdd,
  seenOf,
  singleAddsOf
} from './set-body.js'
import { hasSeq } from './set-reach.js'

/** All that some cells remove. */
export interface Removed {
  /** The highest seq that a cell's `removed` gives an author. A clear may spare adds below it. */
  uptoOf(author: string): Seq
  /** Whether a cell removes an add, whatever that add's expiry is. */
  has(author: string, seq: Seq): boolean
  /** No cell has a later `from` (set-reach.ts). It holds once `has` was called. */
  readonly from: number
  bodies(): readonly unknown[]
}

export const noneRemoved: Removed = { uptoOf: () => 0, has: () => false, from: 0, bodies: () => [] }

/** Up to this many bodies are asked one by one. Merging them would visit every author that they name. */
const unmergedMax = 16

/** What the clears of a set remove. */
export function clearedIn(name: Name): Removed {
  const isMany = name.isCrowded && name.sizeAt(clearPart) > unmergedMax
  return (isMany ? name.tracker('clears', (set) => new MergedClears(set)) : null) ?? name.summary(removedBy)
}

export function removedBy(cells: readonly Change[]): Removed {
  if (!cells.some(({ body }) => body instanceof Removal)) return noneRemoved
  const bodies = cells.map(({ body }) => body).filter((body) => body instanceof Removal)
  if (bodies.length > unmergedMax) return new MergedRemovals(() => bodies)
  return {
    uptoOf: (id) => bodies.reduce((upto, { removed }) => Math.max(upto, removed.get(id) ?? 0), 0),
    has: (id, seq) => bodies.some((body) => removes(body, id, seq)),
    from: Math.max(...bodies.map(({ reach }) => reach.from)),
    bodies: () => bodies
  }
}

/** Whether a cell has an add that is not among the removed ones. */
export function survives(cell: Change, removed: Removed): boolean {
  const added = addedOf(cell.body)
  if (added === 0) return false
  if (!removed.has(cell.author.id, added)) return true
  return !outlasts(cell, removed.from) && !removed.bodies().some((body) => removesAdd(body, cell))
}

/** Merges many bodies when they are first asked. */
class MergedRemovals implements Removed {
  /** For each author, the highest removed seq, and how many bodies have it. */
  private highest: Map<string, { seq: Seq; count: number }> | null = null
  /** Single adds may be millions, and only reads need them. */
  private singles: Map<string, Set<Seq>> | null = null
  /** For each author that a body spares adds of, the adds that all bodies spare; null until a read needs them. */
  private readonly spared = new Map<string, readonly Seq[] | null>()
  from = 0

  constructor(readonly bodies: () => readonly unknown[]) {}

  uptoOf(id: string): Seq {
    if (this.highest === null) {
      this.highest = new Map()
      for (const body of this.bodies()) this.add(body)
    }
    return this.highest.get(id)?.seq ?? 0
  }

  has(id: string, seq: Seq): boolean {
    if (seq <= this.uptoOf(id) && !hasSeq(this.sparedOf(id), seq)) return true
    return (this.singles ??= byAuthor(this.bodies().flatMap(singleAddsOf))).get(id)?.has(seq) === true
  }

  /** Call after one of the bodies was replaced. Undefined stands for no body. */
  protected replace(before: unknown, after: unknown): void {
    if (seenOf(before).size + seenOf(after).size > 0) this.singles = null
    this.add(after)
    for (const [id, seq] of removedOf(before)) {
      if (this.spared.has(id)) this.spared.set(id, null)
      const highest = this.highest?.get(id)
      if (highest?.seq !== seq) continue
      highest.count -= 1
      if (highest.count === 0) this.highest = null
    }
  }

  private sparedOf(id: string): readonly Seq[] | undefined {
    const known = this.spared.get(id)
    if (known !== null) return known
    const uptoIn = (body: unknown): Seq => removedOf(body).get(id) ?? 0
    let [upto, seqs]: [Seq, readonly Seq[]] = [0, []]
    for (const body of this.bodies().filter(uptoIn).sort((a, b) => uptoIn(a) - uptoIn(b))) {
      seqs = reachOf(body).spared.get(id)?.filter((seq) => seq > upto || hasSeq(seqs, seq)) ?? []
      upto = uptoIn(body)
    }
    this.spared.set(id, seqs)
    return seqs
  }

  private add(body: unknown): void {
    const { from, spared } = reachOf(body)
    this.from = Math.max(this.from, from)
    for (const [id, seq] of removedOf(body)) {
      if (spared.has(id) || this.spared.has(id)) this.spared.set(id, null)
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
    if (isClearPart(part)) this.replace(before, after)
  }
}
