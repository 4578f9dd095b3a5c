/**
 * Allocates the rows of a column-oriented table in blocks of 1,024, so that a growing table never
 * copies a long array.
 *
 * The row of a removed entry is reused. Once all rows of a block are free, a new block replaces it.
 */

/** `row >> blockBits` is the number of the block of a row. */
export const blockBits = 10
export const blockRows = 1 << blockBits

/** A block of `blockRows` rows. Subclasses add the columns. */
export abstract class Block {
  /** How many rows were ever used, and which of them are free again. */
  used = 0
  readonly free: number[] = []

  /** @param first the number of the first row */
  constructor(readonly first: number) {}
}

/** A `Cell` or `Name`: an object that points to a row. `isHeld` is false after a removal. */
type Pointer = { readonly isHeld: boolean }

export abstract class Rows<B extends Block, P extends Pointer> {
  readonly blocks: B[] = []
  /** Rows whose entries were removed in this turn of the event loop. `release` frees them. */
  readonly removedRows: number[] = []
  /** Blocks with free rows. The next row is taken from the last block. */
  private readonly openBlocks: B[] = []

  constructor(private readonly newBlock: new(first: number) => B) {}

  /** Allocates a free row. */
  protected take(): number {
    const { blocks, openBlocks } = this
    let block = openBlocks.at(-1)
    if (block === undefined) {
      block = new this.newBlock(blocks.length << blockBits)
      blocks.push(block)
      openBlocks.push(block)
    }
    const i = block.free.pop() ?? block.used++
    if (block.used === blockRows && block.free.length === 0) openBlocks.pop()
    return block.first + i
  }

  /** Frees the rows of removed entries. These entries stay readable until this call. */
  release(): void {
    const { blocks, openBlocks } = this
    for (const row of this.removedRows.splice(0)) {
      const block = blocks[row >> blockBits] as B
      this.clear(block, offsetOf(row))
      if (block.used === blockRows && block.free.length === 0) openBlocks.push(block)
      block.free.push(offsetOf(row))
      if (block.free.length === blockRows) {
        openBlocks[openBlocks.indexOf(block)] = blocks[row >> blockBits] = new this.newBlock(block.first)
      }
    }
  }

  abstract at(row: number): P

  /** Clears a row, so that it keeps no object alive. */
  protected abstract clear(block: B, i: number): void

  /**
   * All entries in row order, so an update does not move an entry. An entry that is added during
   * the iteration is included if its row comes later.
   */
  *[Symbol.iterator](): Generator<P, void, undefined> {
    const { blocks } = this
    // A block can be replaced during the iteration, so it is looked up each time.
    for (let b = 0; b < blocks.length; b += 1) {
      for (let i = 0; i < (blocks[b] as B).used; i += 1) {
        const one = this.at((b << blockBits) + i)
        if (one.isHeld) yield one
      }
    }
  }
}

/** The index of a row within its block. */
export function offsetOf(row: number): number {
  return row & (blockRows - 1)
}

/** A new column: an array with one slot for each row of a block. */
export function newColumn<T>(): T[] {
  return new Array<T>(blockRows)
}
