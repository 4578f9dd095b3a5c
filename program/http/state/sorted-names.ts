/**
 * Keeps names sorted in blocks. An insertion or removal costs a search and a move in one block.
 *
 * Only row numbers are stored. Garbage collection of a million objects would delay every answer.
 */
import type { Name, Names } from '../../../lib/protocol/log/names.js'

const blockMax = 128

/**
 * The sorted rows of a block. Its first name is cached, because most comparisons need only that.
 */
type Block = { kind: string; text: string; rows: number[] }

export class SortedNames {
  size = 0
  /** No block is empty. */
  private readonly blocks: Block[] = []

  constructor(private readonly table: Names) {}

  /** Adds a name of the table, unless it is already present. */
  add({ kind, text, row }: Name): void {
    const b = Math.max(0, this.blockOf(kind, text))
    const block = this.blocks[b]
    if (block === undefined) {
      this.blocks.push({ kind, text, rows: [row] })
      this.size = 1
      return
    }
    const { rows } = block
    const i = this.countUpTo(rows, kind, text)
    if (rows[i - 1] === row) return
    rows.splice(i, 0, row)
    this.size += 1
    if (i === 0) this.blocks[b] = { kind, text, rows }
    if (rows.length > blockMax) this.blocks.splice(b + 1, 0, this.#blockWith(rows.splice(blockMax >> 1)))
  }

  /** Removes a name. The table must still have it. */
  delete({ kind, text, row }: Name): void {
    const b = this.blockOf(kind, text)
    const rows = this.blocks[b]?.rows
    if (rows === undefined) return
    const i = this.countUpTo(rows, kind, text) - 1
    if (rows[i] !== row) return
    rows.splice(i, 1)
    this.size -= 1
    if (rows.length === 0) this.blocks.splice(b, 1)
    else if (i === 0) this.blocks[b] = this.#blockWith(rows)
  }

  /** Returns up to `count` names, starting at an offset. */
  slice(offset: number, count: number): Name[] {
    const found: number[] = []
    let before = 0
    for (const { rows } of this.blocks) {
      if (found.length === count) break
      if (before + rows.length > offset) found.push(...rows.slice(Math.max(0, offset - before), offset + count - before))
      before += rows.length
    }
    return found.map((row) => this.table.at(row))
  }

  /** Returns the offset after a name. With a null kind, it skips that name in all kinds. */
  offsetAfter(text: string, kind: string | null): number {
    // Kinds are ASCII, so U+FFFF sorts after all of them.
    const last = kind ?? '\uffff'
    return this.#countWhile((one) => isUpTo(one, last, text))
  }

  /** Returns the offsets of the names with a prefix. `to` is exclusive. */
  rangeOf(prefix: string): [from: number, to: number] {
    return [
      this.#countWhile(({ text }) => text < prefix),
      this.#countWhile(({ text }) => text < prefix || text.startsWith(prefix))
    ]
  }

  /** Counts the leading names that meet a condition. No later name may meet it. */
  #countWhile(holds: (one: { kind: string; text: string }) => boolean): number {
    const b = countWhile(this.blocks.length, (i) => holds(this.blocks[i] as Block)) - 1
    if (b === -1) return 0
    const { rows } = this.blocks[b] as Block
    const before = this.blocks.slice(0, b).reduce((sum, block) => sum + block.rows.length, 0)
    return before + countWhile(rows.length, (i) => holds(this.table.at(rows[i] as number)))
  }

  #blockWith(rows: number[]): Block {
    const { kind, text } = this.table.at(rows[0] as number)
    return { kind, text, rows }
  }

  /** Returns the last block that starts at or before this name, or -1. */
  private blockOf(kind: string, text: string): number {
    return countWhile(this.blocks.length, (i) => isUpTo(this.blocks[i] as Block, kind, text)) - 1
  }

  /** Counts the sorted rows that are at or before this name. */
  private countUpTo(rows: readonly number[], kind: string, text: string): number {
    return countWhile(rows.length, (i) => isUpTo(this.table.at(rows[i] as number), kind, text))
  }
}

/** Whether `one` sorts at or before a name: by text first, then by kind. */
function isUpTo(one: { kind: string; text: string }, kind: string, text: string): boolean {
  return one.text < text || (one.text === text && one.kind <= kind)
}

/** Binary search: returns the first index for which `holds` is false. */
function countWhile(length: number, holds: (i: number) => boolean): number {
  let [from, to] = [0, length]
  while (from < to) {
    const middle = (from + to) >> 1
    if (holds(middle)) from = middle + 1
    else to = middle
  }
  return from
}
