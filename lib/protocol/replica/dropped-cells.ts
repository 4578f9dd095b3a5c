/**
 * Remembers which of its own cells this host has dropped, in constant memory (a Bloom filter).
 *
 * A peer may bring a dropped cell back, for example after a long partition. A cell that this host
 * neither holds nor dropped was never written here: its name is forged, or was garbled on the way.
 */
import { hashOf, type HashKey } from '../../base/siphash.js'
import type { Stamp } from '../kinds/hybrid-clock.js'
import type { Seq } from '../log/seq-set.js'

/** 128 kB. After 10,000 dropped cells, one in a hundred other cells is taken for dropped. */
const bitsCount = 2 ** 20

export class DroppedCells {
  /** Null until a cell is dropped. */
  private bits: Uint8Array | null = null
  /** The highest stamp of this host's register writes after `unknownUpto`. */
  private highestStamp: Stamp = 0

  constructor(
    private readonly key: HashKey,
    /** The changes up to this seq are from earlier starts, whose drops are unknown. */
    private readonly unknownUpto: Seq = 0
  ) {}

  add(kind: string, text: string, part: string): void {
    const bits = this.bits ??= new Uint8Array(bitsCount / 8)
    const bit = this.bitOf(kind, text, part)
    bits[bit >> 3] = (bits[bit >> 3] as number) | 1 << (bit & 7)
  }

  /** Whether this host may have written a change into this cell, and dropped it. */
  mayHave(seq: Seq, kind: string, text: string, part: string): boolean {
    const bit = this.bitOf(kind, text, part)
    return seq <= this.unknownUpto || ((this.bits?.[bit >> 3] ?? 0) & 1 << (bit & 7)) !== 0
  }

  /** Records the stamp of an own register write. The drop is too late, because a cell's stamp can fall. */
  noteStamp(stamp: Stamp): void {
    if (stamp > this.highestStamp) this.highestStamp = stamp
  }

  /** Whether this host may have written a register with this seq and stamp. */
  mayHaveStamp(seq: Seq, stamp: Stamp): boolean {
    return seq <= this.unknownUpto || stamp <= this.highestStamp
  }

  private bitOf(kind: string, text: string, part: string): number {
    return hashOf(`${kind} ${text} ${part}`, this.key) & (bitsCount - 1)
  }
}
