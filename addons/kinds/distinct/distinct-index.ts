/**
 * Finds the few cells of a crowded distinct count that a new sketch may cover, or that may cover it.
 * Each process that has added texts without a sync leaves a cell, so there may be thousands.
 */
import type { Author } from '../../../lib/protocol/log/author.js'
import type { Tracker } from '../../../lib/protocol/log/cell-index.js'
import type { Change } from '../../../lib/protocol/log/change.js'

/** The rank of each register, and the registers whose rank is not 0. */
export type Sketch = { ranks: Uint8Array; marked: number[] }

/** No cell of a group has a rank above `ceiling`. If the ceiling does not cover a sketch, none of the cells does. */
type Group = { ceiling: Uint8Array; entries: Set<Entry> }

/** A cell with one of its ranks, its *key*. A sketch that is lower in that register does not cover the cell. */
type Entry = { author: Author; register: number; rank: number; group: Group }

const groupMax = 64

export class DistinctIndex implements Tracker {
  readonly #entries = new Map<Author, Entry>()
  readonly #groups = new Set<Group>()
  /** The group that takes new cells. */
  #open: Group | null = null
  /** The entries by the register of their key. That of an empty sketch is -1. */
  readonly #keyed = new Map<number, Set<Entry>>()

  constructor(cells: readonly Change[], private readonly sketchOf: (body: string) => Sketch) {
    for (const cell of cells) this.change(cell, undefined, cell.body)
  }

  change({ author }: Change, _before: unknown, after: unknown): void {
    const old = this.#entries.get(author)
    if (old !== undefined) this.#remove(old)
    if (after !== undefined) this.#add(author, this.sketchOf(after as string))
  }

  /** Returns the authors of all cells that cover a sketch or that it covers, and of a few others. */
  rivalsOf({ ranks, marked }: Sketch): Set<Author> {
    const rivals = new Set<Author>()
    for (const register of [-1, ...marked]) {
      for (const { author, rank } of this.#keyed.get(register) ?? []) if (rank <= (ranks[register] ?? 0)) rivals.add(author)
    }
    for (const { ceiling, entries } of this.#groups) {
      if (marked.some((register) => (ranks[register] as number) > (ceiling[register] as number))) continue
      for (const { author } of entries) rivals.add(author)
    }
    return rivals
  }

  #add(author: Author, { ranks, marked }: Sketch): void {
    if (this.#open?.entries.size === groupMax) this.#open = null
    const group = this.#open ??= { ceiling: new Uint8Array(ranks.length), entries: new Set<Entry>() }
    const entry = { author, register: -1, rank: 0, group }
    let best = -Infinity
    for (const register of marked) {
      const rank = ranks[register] as number
      if (rank > (group.ceiling[register] as number)) group.ceiling[register] = rank
      // A high rank is rare, and so a good key, unless many cells have counted the same text.
      const rarity = rank > best ? rank - (this.#keyed.get(register)?.size ?? 0) : best
      if (rarity > best) [best, entry.register, entry.rank] = [rarity, register, rank]
    }
    group.entries.add(entry)
    this.#groups.add(group)
    this.#entries.set(author, entry)
    this.#keyed.set(entry.register, (this.#keyed.get(entry.register) ?? new Set<Entry>()).add(entry))
  }

  #remove(entry: Entry): void {
    const { author, register, group } = entry
    const keyed = this.#keyed.get(register) as Set<Entry>
    for (const entries of [keyed, group.entries]) entries.delete(entry)
    if (keyed.size === 0) this.#keyed.delete(register)
    if (group.entries.size === 0) this.#groups.delete(group)
    this.#entries.delete(author)
  }
}
