/**
 * Chooses the cells of a journal's next batch: the oldest unwritten ones, and this host's later ones.
 */
import { sliceSteps } from '../../base/slices.js'
import type { Change } from '../log/change.js'
import type { Seq } from '../log/seq-set.js'
import { isTransient } from '../log/transient.js'
import type { Replica } from '../replica/replica.js'

/** Maximum number of cells that one batch takes in their order of arrival. */
const cellsMax = 0.4 * sliceSteps

/** A batch stores this host's cells ahead only if they are no more than this. */
const aheadCellsMax = 256

/** A large body counts as one more cell for each so many bytes. */
const cellBytes = 1_024

type Position = Pick<Change, 'author' | 'seq'>

export class BatchCells {
  /** This host's latest change that a batch has stored, even if that batch was incomplete. */
  private lastOwn: Position | null = null

  constructor(private readonly replica: Replica) {}

  /** Adds the next changes that arrived after `end` to `arrived`. Returns whether no others are waiting. */
  collect(arrived: Change[], end: number, left = cellsMax): boolean {
    return this.replica.log.arrivals.after(end, (change) => {
      arrived.push(change)
      left -= this.cellsIn(change)
      return left > 0
    })
  }

  /**
   * Returns this host's unstored changes above `completeTo` that arrived after `end`. It returns all
   * of them or none, because one call of the application may have made several.
   */
  collectAhead(end: number, completeTo: Seq, left = aheadCellsMax): Change[] {
    const ahead: Change[] = []
    this.replica.own.series.after(Math.max(completeTo, this.storedTo), (change) => {
      if (change.arrival <= end) return true
      ahead.push(change)
      left -= this.cellsIn(change)
      return left >= 0
    })
    return left >= 0 ? ahead : []
  }

  /** Call with the cells of a batch. Returns a function to call once that batch is stored. */
  begin(cells: readonly Change[]): () => void {
    const { own } = this.replica
    const seq = Math.max(this.storedTo, cells.findLast(({ author }) => author === own)?.seq ?? 0)
    return () => {
      this.lastOwn = { author: own, seq }
    }
  }

  /** Whether a write of this host arrived after `end`, and was not stored ahead. Transient changes do not count. */
  hasUnstoredWrites(end: number): boolean {
    const last = this.replica.own.series.last((change) => !isTransient(change))
    return last !== undefined && last.arrival > end && last.seq > this.storedTo
  }

  /** The highest seq of this host that a batch has stored. Peers may still have to wait for it. */
  private get storedTo(): Seq {
    return this.lastOwn?.author === this.replica.own ? this.lastOwn.seq : 0
  }

  private cellsIn({ body, name }: Change): number {
    return typeof body === 'number' ? 1 : 1 + Math.floor(this.replica.kind(name.kind).weight(body) / cellBytes)
  }
}
