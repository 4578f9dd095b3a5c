/**
 * Numbers the names of an image in the order of their first cells, and emits their columns.
 *
 * The result is what `Names` would hold after it was given the same cells. A real table would need as
 * much memory as the host's own, so this one keeps a few numbers for each name, outside the heap,
 * and leaves the texts in the state copy. test/addons/journal/image/twins.test.ts compares the results.
 */
import { hashOf, type HashKey } from '../../../lib/base/siphash.js'
import type { Work } from '../../../lib/base/slices.js'
import { noRow } from '../../../lib/protocol/log/change.js'
import { twinKindOf } from '../../../lib/protocol/log/marker-names.js'
import { NameTexts } from '../../../lib/protocol/log/name-texts.js'
import { chainMax, groupIn, type Group, type NameBlock, type Names } from '../../../lib/protocol/log/names.js'
import { blockBits, blockRows, offsetOf } from '../../../lib/protocol/log/row-allocator.js'
import { isServerName } from '../../../lib/protocol/log/server-names.js'
import { encodeHashTable } from './encode-hashes.js'
import { blockSteps, charsPerStep, columnOf, dense, type Emit, type SummaryPiece } from './pieces.js'

type Summary = Pick<SummaryPiece, 'groups' | 'hashKey' | 'segments' | 'hasServerName'>

/** A *row* is one of the image, and an *old row* one of the state copy. */
export class NameEncoder {
  size = 0
  /** By old row: the row plus one. 0 means that the name is not in the image. */
  readonly #rows: Int32Array
  /** By row: the old row, and the name's latest cell, or `noRow` once it has an index. */
  readonly #oldRows: Int32Array
  readonly #firsts: Int32Array
  /** By the row of a cell: the next cell of its name, plus one. Memory that stays zero costs nothing. */
  readonly #nexts: Int32Array
  /** By row: the cells of a name that has an index, in the order in which the index got them. */
  readonly #indexes = new Map<number, number[]>()
  readonly #groups = new Map<string, { index: number; group: Group }>()
  #hasServerName = false

  /** @param hashKey must be random, and unknown to peers */
  constructor(private readonly old: Names, cellsMax: number, private readonly hashKey: HashKey) {
    this.#rows = new Int32Array(old.blocks.length * blockRows)
    this.#oldRows = new Int32Array(cellsMax)
    this.#firsts = new Int32Array(cellsMax)
    this.#nexts = new Int32Array(cellsMax)
  }

  /** Adds a cell to the name in an old row, as `Name.add` does. */
  addCell(oldRow: number, cell: number): void {
    const known = this.rowOf(oldRow)
    const row = known === noRow ? this.#add(oldRow) : known
    const first = this.#firsts[row] as number
    if (known !== noRow && first === noRow) return void this.#indexes.get(row)?.push(cell)
    this.#firsts[row] = cell
    if (first === noRow) return
    this.#nexts[cell] = first + 1
    const cells = this.cellsOf(row)
    if (cells.length <= chainMax) return
    this.#indexes.set(row, cells)
    this.#firsts[row] = noRow
  }

  /** `noRow` if the name has no cell in the image. */
  rowOf(oldRow: number): number {
    return (this.#rows[oldRow] as number) - 1
  }

  nextOf(cell: number): number {
    return (this.#nexts[cell] as number) - 1
  }

  cellsOf(row: number): number[] {
    const cells = this.#indexes.get(row) ?? []
    for (let cell = this.#firsts[row] as number; cell !== noRow; cell = this.nextOf(cell)) cells.push(cell)
    return cells
  }

  /** `noRow` if the name's twin has no cell in the image. */
  twinOf(row: number): number {
    const twin = this.#blockOf(row).twins?.[this.#offsetOf(row)] ?? noRow
    return twin === noRow ? noRow : this.rowOf(twin)
  }

  kindOf(row: number): string {
    return groupIn(this.#blockOf(row), this.#offsetOf(row)).kind
  }

  textOf(row: number): string {
    return this.#blockOf(row).texts.at(this.#offsetOf(row))
  }

  startsWith(row: number, prefix: string, offset: number): boolean {
    return this.#blockOf(row).texts.startsWith(this.#offsetOf(row), prefix, offset)
  }

  /** Emits the names and their hash table. That reuses two columns, so no other call may follow. */
  *finish(emit: Emit): Work<Summary> {
    const hashes = this.#oldRows.subarray(0, this.size)
    for (let first = 0; first < this.size; first += blockRows) yield this.#emitBlock(first, hashes, emit)
    const segments = yield* encodeHashTable(hashes, this.#firsts, emit)
    const groups = [...this.#groups.values()].map(({ group }) => group)
    return { groups, hashKey: this.hashKey, segments, hasServerName: this.#hasServerName }
  }

  #add(oldRow: number): number {
    const row = this.size
    this.size += 1
    this.#rows[oldRow] = row + 1
    this.#oldRows[row] = oldRow
    this.#firsts[row] = noRow
    return row
  }

  /** Emits the block that begins at a row, and then stores the hashes of its names. Returns the cost. */
  #emitBlock(first: number, hashes: Int32Array, emit: Emit): number {
    const used = Math.min(blockRows, this.size - first)
    const strings = dense(used, (i) => this.textOf(first + i))
    const members = dense(used, (i) => this.#join(this.kindOf(first + i)))
    const group = members[0]?.index ?? 0
    const texts = Object.assign(new NameTexts(), { strings })
    texts.pack()
    const indexes: [number, Int32Array][] = []
    let steps = blockSteps + used / 2 + texts.packed.length / charsPerStep
    for (let i = 0; i < used; i += 1) {
      const cells = this.#indexes.get(first + i)
      if (cells === undefined) continue
      indexes.push([i, Int32Array.from(cells)])
      steps += cells.length / 16
    }
    emit({
      type: 'names',
      used,
      packed: texts.packed,
      starts: texts.starts,
      group,
      groups: columnOf(dense(used, (i) => members[i]?.index ?? group), () => group),
      firsts: this.#firsts.slice(first, first + used),
      twins: columnOf(dense(used, (i) => this.twinOf(first + i)), () => noRow),
      indexes
    })
    members.forEach(({ group: { hash } }, i) => (hashes[first + i] = hashOf(strings[i] as string, this.hashKey) ^ hash))
    this.#hasServerName ||= strings.some(isServerName)
    return steps
  }

  /** Counts a name in the group of its kind. */
  #join(kind: string): { index: number; group: Group } {
    let known = this.#groups.get(kind)
    if (known === undefined) {
      known = { index: this.#groups.size, group: { kind, twinKind: twinKindOf(kind), hash: hashOf(kind, this.hashKey), size: 0 } }
      this.#groups.set(kind, known)
    }
    known.group.size += 1
    return known
  }

  #blockOf(row: number): NameBlock {
    return this.old.blocks[(this.#oldRows[row] as number) >> blockBits] as NameBlock
  }

  #offsetOf(row: number): number {
    return offsetOf(this.#oldRows[row] as number)
  }
}
