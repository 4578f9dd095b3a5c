/**
 * Counts the memory that each identity takes, and how much of it lies beyond the shares.
 *
 * An honest identity can outgrow its share in two ways. A deletion may take more than it frees, and
 * a single cell may keep a whole seal. The host has one *reserve* for that, on top of `bytesMax`. So
 * neither takes the space of another identity's share.
 */
import { spareFor } from '../../base/limits.js'
import { CounterKind } from '../kinds/counter.js'
import type { Kind } from '../kinds/kind.js'
import type { Change } from '../log/change.js'
import { isMarkerKind } from '../log/marker-names.js'
import { weightOf } from '../replica/quota.js'
import type { Replica } from '../replica/replica.js'

export type Footprint = {
  /** The bytes of all cells. */
  bytes: number
  /** The part of `bytes` that removals and markers take. */
  removalBytes: number
  /** The part of `removalBytes` that deletions take beyond the cells which they replace. */
  markerBytes: number
  sealBytes: number
}

/** Whether a body holds no value. A deletion writes only such bodies, or repeats one. */
export function isRemoval(kind: Kind, body: unknown): boolean {
  return kind.removes?.(body) === true || body === kind.empty || isMarkerKind(kind.kind)
}

/** Markers, and a counter's empty cell, are new cells. Any other removal stands for a value's cell, with another body. */
function markerBytesOf(kind: Kind, cell: Change): number {
  return isMarkerKind(kind.kind) || kind instanceof CounterKind ? weightOf(kind, cell) : kind.weight(cell.body)
}

export class MemoryFootprints {
  /** The bytes by which all identities exceed their shares. */
  private excess = 0
  /** The rows of the cells that count in `removalBytes`, each with its `markerBytes`. */
  private readonly removals = new Map<number, number>()

  constructor(private readonly replica: Replica) {}

  /** The bytes that count toward `bytesMax`. */
  get counted(): number {
    const { quota, limits } = this.replica
    return quota.bytes - Math.min(this.excess, spareFor(limits.bytesMax))
  }

  fitsReserve(bytes: number): boolean {
    return this.excess + bytes <= spareFor(this.replica.limits.bytesMax)
  }

  /** Call after a cell was stored or dropped, and has grown by `more` bytes. */
  countCell(footprint: Footprint, cell: Change, more: number, isStored: boolean): void {
    const kind = this.replica.kind(cell.name.kind)
    footprint.markerBytes -= this.removals.get(cell.row) ?? 0
    if (this.removals.delete(cell.row)) footprint.removalBytes -= (isStored ? weightOf(kind, cell) : 0) - more
    if (isStored && isRemoval(kind, cell.body)) {
      const markerBytes = markerBytesOf(kind, cell)
      this.removals.set(cell.row, markerBytes)
      footprint.markerBytes += markerBytes
      footprint.removalBytes += weightOf(kind, cell)
    }
    footprint.bytes += more
    this.grown(footprint, more)
  }

  countSeal(footprint: Footprint, more: number): void {
    this.replica.quota.add(more)
    footprint.sealBytes += more
    this.grown(footprint, more)
  }

  private grown({ bytes, sealBytes }: Footprint, more: number): void {
    const over = bytes + sealBytes - this.replica.limits.authorBytesMax
    const change = Math.max(0, over) - Math.max(0, over - more)
    this.excess += change
    if (change < 0) this.replica.quota.noteChance()
  }
}
