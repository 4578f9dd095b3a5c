/**
 * Turns a state copy into the pieces of an image, as work that can be paused.
 *
 * It numbers the cells anew, in order of arrival, and emits each block of them when it is full. So the
 * columns are what a start would build from a compacted journal, and hold nothing of removed names or
 * dropped cells.
 */
import type { HashKey } from '../../../lib/base/siphash.js'
import { portionSteps, type Work } from '../../../lib/base/slices.js'
import { eventKind } from '../../../lib/protocol/kinds/event.js'
import { UnknownKind } from '../../../lib/protocol/kinds/json-body.js'
import type { Kind } from '../../../lib/protocol/kinds/kind.js'
import type { Author } from '../../../lib/protocol/log/author.js'
import { noRow, type Change } from '../../../lib/protocol/log/change.js'
import { latest, momentOf, type Expire } from '../../../lib/protocol/log/expire-time.js'
import { RankIndex } from '../../../lib/protocol/log/rank-index.js'
import { blockRows, offsetOf } from '../../../lib/protocol/log/row-allocator.js'
import {
  cellKey,
  contentOf,
  earlierKey,
  endText,
  nameKey,
  sealKey,
  type ContentSource
} from '../../../lib/protocol/persistence/entries.js'
import { weightOf } from '../../../lib/protocol/replica/quota.js'
import { isRemoval } from '../../../lib/protocol/signed/memory-footprints.js'
import { BodyEncoder, commonKinds, type Kinds } from './bodies.js'
import { encodeKeys, type Contents } from './encode-keys.js'
import { NameEncoder } from './encode-names.js'
import { blockSteps, charsPerStep, columnOf, dense, type CellsPiece, type Emit, type KeyValue } from './pieces.js'
import { sealItemsOf, type StateCopy, type CopiedExpiries } from './state-copy.js'

/** The costs in the steps of base/slices.ts. They include encrypting the piece. */
const [cellSteps, entrySteps] = [2, 3]

type AuthorSum = { readonly index: number; readonly series: RankIndex<Change>; ordinaryBytes: number }

export class ImageEncoder {
  readonly #names: NameEncoder
  readonly #authors = new Map<Author, AuthorSum>()
  /** By a name's row in the image: whether it has an expiry. */
  readonly #hasExpiry: Uint8Array
  readonly #arrivals: RankIndex<Change>
  /** By a cell's row in the image: its row in the state copy. It overwrites the part of `copy.rows` that was read. */
  readonly #oldRows: Int32Array
  readonly #contents: ContentSource
  readonly #bodies: BodyEncoder
  /** What is collected for the next piece of each type. */
  #entries: KeyValue[] = []
  #cells: Change[] = []
  #special: number[] = []
  #uncounted: number[] = []
  #seals: CellsPiece['seals'] = null
  #cellCount = 0
  /** The work since the last pause. */
  #steps = 0

  /** @param hashKey must be random, and unknown to peers */
  constructor(private readonly kinds: Kinds, private readonly copy: StateCopy, hashKey: HashKey, private readonly emit: Emit) {
    const { seals } = copy
    this.#names = new NameEncoder(copy.names, copy.rows.length, hashKey)
    this.#arrivals = this.#newIndex(null)
    this.#oldRows = copy.rows
    this.#hasExpiry = new Uint8Array(copy.rows.length)
    this.#bodies = new BodyEncoder(emit)
    this.#contents = {
      kind: (name) => kinds.kind(name),
      signing: seals && { journal: { itemsOf: (cell) => sealItemsOf(seals, cell) } }
    }
  }

  *run(): Work {
    const { copy } = this
    yield* this.#forEach(copy.entries, (entry) => this.#addEntry(entry))
    yield* this.#forEach(copy.earlier, (was) => this.#addEarlier(was))
    yield* this.#forEach(copy.rows, (row) => this.#addCell(copy.names.cells.at(row)))
    if (this.#cells.length > 0) this.#emitCells()
    for (const expiries of copy.expiries) yield* this.#forEach(expiries.rows.keys(), (i) => this.#addExpiry(expiries, i))
    yield* this.#forEach(copy.seals?.fields ?? [], ([number, field]) => this.#addEntry([sealKey(number), JSON.stringify(field)]))
    yield* this.#emitRanks(null, this.#arrivals)
    for (const { index, series } of this.#authors.values()) yield* this.#emitRanks(index, series)
    const contents: Contents = { cellAt: (row) => this.#cellAt(row), hasExpiry: (row) => this.#hasExpiry[row] === 1 }
    for (const scope of copy.scopes) yield* encodeKeys(this.#names, contents, scope, this.emit)
    const ofNames = yield* this.#names.finish(this.emit)
    this.emit({
      type: 'summary',
      authors: [...this.#authors].map(([{ id }, { ordinaryBytes }]) => ({ id, ordinaryBytes })),
      ...ofNames,
      end: copy.end,
      stampMax: this.#bodies.stampMax
    })
  }

  *#forEach<Item>(items: Iterable<Item>, visit: (item: Item) => void): Work {
    for (const item of items) {
      visit(item)
      if (this.#steps >= 4 * portionSteps) yield this.#endPortion()
    }
    yield this.#endPortion()
  }

  /** Emits the collected entries. Returns the work since the last call. */
  #endPortion(): number {
    const steps = this.#steps
    if (this.#entries.length > 0) this.emit({ type: 'entries', entries: this.#entries })
    this.#entries = []
    this.#steps = 0
    return steps
  }

  #addEntry(entry: KeyValue): void {
    this.#entries.push(entry)
    this.#steps += entrySteps + entry[1].length / charsPerStep
  }

  /** Adds an earlier content of a cell. It is of this host's identity, so it has no seal. */
  #addEarlier(was: Change): void {
    this.#addEntry([earlierKey(was), contentOf({ kind: this.#contents.kind, signing: null }, was)])
  }

  #addCell(cell: Change): void {
    const { name: { kind: kindName, text }, part, body } = cell
    const kind = this.kinds.kind(kindName)
    // A start restores events after all other cells, and gives them to the event buffer.
    if (kindName === eventKind || kind.isEvent === true) return this.#addEntry([cellKey(cell), contentOf(this.#contents, cell)])
    const row = this.#cellCount
    this.#cellCount += 1
    this.#oldRows[row] = cell.row
    this.#cells.push(cell)
    this.#names.addCell(cell.name.row, row)
    this.#arrivals.add(row, row + 1)
    this.#countCell(kind, cell, body, row)
    this.#addSeal(cell)
    this.#steps += cellSteps + (text.length + part.length + this.#bodies.add(kind, part, body)) / charsPerStep
    if (this.#cells.length === blockRows) this.#emitCells()
  }

  /** The cell in a row of the image. */
  #cellAt(row: number): Change {
    return this.copy.names.cells.at(this.#oldRows[row] as number)
  }

  /** An author's first cell is not ordinary, because a signed store begins the identity's share with it. */
  #countCell(kind: Kind, { author, seq, name, part, expire }: Change, body: unknown, row: number): void {
    const known = this.#authors.get(author)
    const sum = known ?? { index: this.#authors.size, series: this.#newIndex(author), ordinaryBytes: 0 }
    if (known === undefined) this.#authors.set(author, sum)
    sum.series.add(row, seq)
    const isOrdinary = known !== undefined && this.isOrdinary(kind, body)
    if (isOrdinary) sum.ordinaryBytes += weightOf(kind, { name, part, body })
    else this.#uncounted.push(offsetOf(row))
    // In a signed store, every lasting cell has the expiry "never", and its name has none.
    const isLasting = this.copy.seals === null ? expire === null : momentOf(expire) === Infinity
    if (!isOrdinary || !isLasting) this.#special.push(offsetOf(row))
  }

  /**
   * Whether `Replica.put` does no more for a cell than to store it, count its bytes, witness its stamp
   * and schedule its expiry. A start then need not decode the body. If you add a step to `put`, see
   * `countBlock` in load.ts.
   */
  private isOrdinary(kind: Kind, body: unknown): boolean {
    if (!commonKinds.includes(kind.kind) || kind instanceof UnknownKind) return false
    if ((kind.mentions?.(body).size ?? 0) > 0) return false
    return this.copy.seals === null || !isRemoval(kind, body)
  }

  #addSeal({ row }: Change): void {
    const { seals } = this.copy
    if (seals === null) return
    this.#seals ??= { numbers: [], places: [] }
    this.#seals.numbers.push(seals.numbers[row] || undefined)
    this.#seals.places.push(seals.places[row] as number)
  }

  /** The cells of most names say all about their expiry. The others need their entry. */
  #addExpiry({ rows, expires, areEnded, sinces }: CopiedExpiries, i: number): void {
    const [expire = null, isEnded = false, since = null] = [expires[i], areEnded[i], sinces[i]]
    const { kind, text, row: oldRow } = this.copy.names.at(rows[i] as number)
    const row = this.#names.rowOf(oldRow)
    const isImplied = row !== noRow && this.#names.twinOf(row) === noRow && !isEnded && since === null && expire !== null &&
      this.#latestExpireOf(row) === expire
    if (row !== noRow) this.#hasExpiry[row] = 1
    this.#steps += 1
    if (!isImplied) this.#addEntry([nameKey({ kind, text }), endText(expire, isEnded, since)])
  }

  #latestExpireOf(name: number): Expire {
    const cells = this.#names.cellsOf(name)
    this.#steps += cells.length / 8
    return cells.reduce<Expire>((sofar, row) => latest(sofar, this.#cellAt(row).expire), null)
  }

  /** Emits the cells that were added since the last call, as one block. */
  #emitCells(): void {
    const [cells, names] = [this.#cells, this.#names]
    const first = this.#cellCount - cells.length
    const column = <Item>(read: (cell: Change) => Item): Item[] => dense(cells.length, (i) => read(cells[i] as Change))
    const authors = column(({ author }) => (this.#authors.get(author) as AuthorSum).index)
    const seqs = column((cell) => cell.seq)
    const [author = 0, seq = 0] = [authors[0], seqs[0]]
    this.emit({
      type: 'cells',
      used: cells.length,
      author,
      authors: columnOf(authors, () => author),
      seq,
      seqs: columnOf(seqs, (i) => seq + i),
      names: new Int32Array(column(({ name }) => names.rowOf(name.row))),
      nexts: columnOf(dense(cells.length, (i) => names.nextOf(first + i)), () => noRow),
      parts: columnOf(column(({ part }) => part), () => ''),
      expires: columnOf(column(({ expire }) => expire), () => null),
      ...this.#bodies.endBlock(),
      special: this.#special,
      uncounted: this.#uncounted,
      seals: this.#seals
    })
    this.#cells = []
    this.#special = []
    this.#uncounted = []
    this.#seals = null
    this.#steps += blockSteps
  }

  *#emitRanks(author: number | null, index: RankIndex<Change>): Work {
    for (const { length, row, rows, rank, ranks } of index.blocks) {
      const [denseRows, denseRanks] = [rows, ranks].map((column) => column && dense(length, (i) => column[i] as number))
      this.emit({ type: 'ranks', author, block: { length, row, rows: denseRows ?? null, rank, ranks: denseRanks ?? null } })
      yield entrySteps + (rows === null && ranks === null ? 0 : length / 8)
    }
  }

  #newIndex(author: Author | null): RankIndex<Change> {
    // An index that only grows reads no cell.
    return new RankIndex<Change>(this.copy.names.cells, author, () => {})
  }
}
