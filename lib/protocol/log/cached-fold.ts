/**
 * Keeps a summary of many cells up to date, such as their sum or their latest write.
 *
 * The cells lie in buckets under a tree of partial summaries (a segment tree). A change discards the
 * summaries above its bucket, and the next read computes them again. Nothing is subtracted, so no
 * error can add up. The cells that changed last stay outside the tree. So a read after a write
 * visits only those, however many authors have stopped writing.
 */
import type { Cells } from './cells.js'
import type { Change } from './change.js'
import type { Tracker } from './cell-index.js'

/** How a kind summarizes cells. The result must not depend on their order or grouping. */
export interface Folding<Summary extends object> {
  /** Foldings of one name with the same key share their kept summaries. */
  readonly key: string
  of(cells: readonly Change[]): Summary
  join(summaries: readonly Summary[]): Summary
  /** Whether a kept summary is still right, if it depends on more than its cells. */
  holds?(summary: Summary): boolean
}

/** The cells of a bucket, the children of a node, and the cells outside the tree. */
const width = 8

export class CachedFold<Summary extends object> implements Tracker {
  /** The rows of the cells that changed last, oldest first, and those of each bucket. */
  private readonly recent: number[] = []
  private readonly buckets: number[][] = []
  /** The bucket of each cell in the tree, by row. */
  private readonly bucketOf = new Map<number, number>()
  /** A bucket's number for each of its free places. */
  private readonly free: number[] = []
  /** The kept summaries of each level. Those of the buckets come first, and the root last. */
  private readonly levels: (Summary | undefined)[][] = [[]]
  private total: Summary | undefined = undefined

  constructor(private readonly table: Cells, cells: readonly Change[]) {
    for (const { row } of cells) this.insert(row)
  }

  change({ row }: Change, _before: unknown, after: unknown): void {
    const recent = this.recent
    const at = recent.indexOf(row)
    this.total = undefined
    if (at >= 0) {
      if (after === undefined) recent.splice(at, 1)
      return
    }
    this.remove(row)
    if (after !== undefined && recent.push(row) > width) this.insert(recent.shift() as number)
  }

  /** The summary of all cells. The caller must not modify it. */
  read(folding: Folding<Summary>): Summary {
    if (isUsable(this.total, folding)) return this.total
    return this.total = folding.join([
      this.summaryAt(this.levels.length - 1, 0, folding),
      folding.of(this.cellsIn(this.recent))
    ])
  }

  private summaryAt(level: number, at: number, folding: Folding<Summary>): Summary {
    const summaries = this.levels[level] as (Summary | undefined)[]
    const kept = summaries[at]
    if (isUsable(kept, folding)) return kept
    if (level === 0) return summaries[at] = folding.of(this.cellsIn(this.buckets[at] ?? []))
    const end = Math.min((at + 1) * width, Math.ceil(this.buckets.length / width ** (level - 1)))
    const children: Summary[] = []
    for (let child = at * width; child < end; child += 1) children.push(this.summaryAt(level - 1, child, folding))
    return summaries[at] = folding.join(children)
  }

  private cellsIn(rows: readonly number[]): Change[] {
    return rows.map((row) => this.table.at(row))
  }

  private insert(row: number): void {
    if (this.free.length === 0) this.addBucket()
    const at = this.free.pop() as number
    this.buckets[at]?.push(row)
    this.bucketOf.set(row, at)
    this.discard(at)
  }

  private remove(row: number): void {
    const at = this.bucketOf.get(row)
    if (at === undefined) return
    this.buckets[at] = (this.buckets[at] as number[]).filter((one) => one !== row)
    this.bucketOf.delete(row)
    this.free.push(at)
    this.discard(at)
  }

  private addBucket(): void {
    for (let place = 0; place < width; place += 1) this.free.push(this.buckets.length)
    if (this.buckets.push([]) > width ** (this.levels.length - 1)) this.levels.push([])
  }

  private discard(bucket: number): void {
    let at = bucket
    for (const summaries of this.levels) {
      summaries[at] = undefined
      at = Math.floor(at / width)
    }
  }
}

function isUsable<Summary extends object>(kept: Summary | undefined, folding: Folding<Summary>): kept is Summary {
  return kept !== undefined && folding.holds?.(kept) !== false
}
