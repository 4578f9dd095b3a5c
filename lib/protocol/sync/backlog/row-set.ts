/**
 * A set of rows that takes about a bit for each row, if the rows are close together.
 */
import { LazyMap } from '../../../base/lazy.js'

/** An integer with this many bits needs no allocation. */
const blockRows = 30

const blockOf = (row: number): number => Math.floor(row / blockRows)
const bitOf = (row: number): number => 1 << row % blockRows

export class RowSet {
  size = 0
  /** The bits of each block that has a row. */
  private readonly blocks = new LazyMap<number, number>()

  has(row: number): boolean {
    return (this.bitsAt(row) & bitOf(row)) !== 0
  }

  add(row: number): void {
    if (this.has(row)) return
    this.blocks.set(blockOf(row), this.bitsAt(row) | bitOf(row))
    this.size += 1
  }

  delete(row: number): void {
    if (!this.has(row)) return
    const bits = this.bitsAt(row) & ~bitOf(row)
    if (bits === 0) this.blocks.delete(blockOf(row))
    else this.blocks.set(blockOf(row), bits)
    this.size -= 1
  }

  /** Removes and yields each row, including those that are added meanwhile. */
  *drain(): Generator<number> {
    for (const [block] of this.blocks) {
      while (this.blocks.has(block)) {
        const bits = this.blocks.get(block) as number
        const row = block * blockRows + 31 - Math.clz32(bits & -bits)
        this.delete(row)
        yield row
      }
    }
  }

  private bitsAt(row: number): number {
    return this.blocks.get(blockOf(row)) ?? 0
  }
}
