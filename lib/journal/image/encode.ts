/**
 * Turns a still into the pieces of an image, as work that can be paused.
 *
 * It adds the cells to a new table with the log's own code, in order of arrival, and emits that
 * table's columns. So the columns are what a start would build from a compacted journal, and hold
 * nothing of removed names or dropped cells.
 */
import type { HashKey } from '../../base/siphash.js'
import { portionSteps, type Work } from '../../base/slices.js'
import { eventKind } from '../../protocol/kinds/event.js'
import { UnknownKind } from '../../protocol/kinds/json-body.js'
import type { Kind } from '../../protocol/kinds/kind.js'
import type { Author } from '../../protocol/log/author.js'
import type { CellBlock } from '../../protocol/log/cells.js'
import { noRow, type Change } from '../../protocol/log/change.js'
import { latest, momentOf, type Expire } from '../../protocol/log/expire-time.js'
import { groupIn, Names, type Group, type NameBlock } from '../../protocol/log/names.js'
import { RankIndex } from '../../protocol/log/rank-index.js'
import { blockRows, offsetOf } from '../../protocol/log/rows.js'
import { cellKey, contentOf, earlierKeys, nameKey, sealKey, type ContentSource } from '../../protocol/persistence/entries.js'
import { weightOf } from '../../protocol/replica/quota.js'
import { isRemoval } from '../../protocol/signed/footprints.js'
import { BodyEncoder, commonKinds, type Kinds } from './bodies.js'
import { encodeKeys, type Contents } from './encode-keys.js'
import type { CellsPiece, Emit, KeyValue } from './pieces.js'
import { sealItemsOf, type Still, type StillExpiries, type StillWrites } from './still.js'

/** The costs in the steps of base/slices.ts. They include encrypting the piece. */
const [cellSteps, entrySteps, blockSteps, charsPerStep] = [2, 3, 200, 128]

type AuthorSum = { readonly index: number; readonly series: RankIndex<Change>; ordinaryBytes: number }

export class Encoder {
  readonly #table: Names
  readonly #authors = new Map<Author, AuthorSum>()
  /** By a name's row in the new table: the latest `expire` among its cells, and whether it has an expiry. */
  readonly #latestExpires: Expire[] = []
  readonly #hasExpiry: Uint8Array
  readonly #arrivals: RankIndex<Change>
  /** For each row of the new table, the cell's row in the still. */
  readonly #oldRows: Int32Array
  readonly #contents: ContentSource
  readonly #bodies: BodyEncoder
  /** What is collected for the next piece of each type. */
  #entries: KeyValue[] = []
  #special: number[] = []
  #uncounted: number[] = []
  #seals: CellsPiece['seals'] = null
  #cellCount = 0
  /** The work since the last pause. */
  #steps = 0

  /** @param hashKey must be random, and unknown to peers */
  constructor(private readonly kinds: Kinds, private readonly still: Still, hashKey: HashKey, private readonly emit: Emit) {
    const { seals } = still
    this.#table = new Names(hashKey)
    this.#arrivals = this.#newIndex(null)
    this.#oldRows = new Int32Array(still.rows.length)
    this.#hasExpiry = new Uint8Array(still.rows.length)
    this.#bodies = new BodyEncoder(emit)
    this.#contents = {
      kind: (name) => kinds.kind(name),
      signing: seals && { journal: { itemsOf: (cell) => sealItemsOf(seals, cell) } }
    }
  }

  *run(): Work {
    const { still } = this
    const table = this.#table
    yield* this.#forEach(still.entries, (entry) => this.#addEntry(entry))
    for (const writes of still.unconfirmed) yield* this.#forEach(byCell(writes.earlier), (some) => this.#addEarlier(some, writes))
    yield* this.#forEach(still.rows, (row) => this.#addCell(still.names.cells.at(row)))
    if (offsetOf(this.#cellCount) > 0) this.#emitCells()
    for (const expiries of still.expiries) yield* this.#forEach(expiries.rows.keys(), (i) => this.#addExpiry(expiries, i))
    yield* this.#forEach(still.seals?.fields ?? [], ([number, field]) => this.#addEntry([sealKey(number), JSON.stringify(field)]))
    yield* this.#emitRanks(null, this.#arrivals)
    for (const { index, series } of this.#authors.values()) yield* this.#emitRanks(index, series)
    const contents: Contents = {
      bodyAt: (row) => still.names.cells.bodyIn(this.#oldRows[row] as number),
      hasExpiry: ({ row }) => this.#hasExpiry[row] === 1
    }
    for (const scope of still.scopes) yield* encodeKeys(table, contents, scope, this.emit)
    const groups = new Map([...table.groups.values()].map((group, index) => [group, index]))
    yield* this.#forEach(table.blocks, (block) => this.#emitNames(block, groups))
    yield* this.#forEach(table.hashTable.segments.entries(), ([index, { depth, size, slots }]) => {
      if (index < 1 << depth) this.emit({ type: 'segment', index, depth, size, slots })
      this.#steps += slots.byteLength / charsPerStep
    })
    this.emit({
      type: 'summary',
      authors: [...this.#authors].map(([{ id }, { ordinaryBytes }]) => ({ id, ordinaryBytes })),
      groups: [...groups.keys()],
      end: still.end,
      stampMax: this.#bodies.stampMax,
      hashKey: table.key,
      segments: table.hashTable.segments.length,
      hasServerName: table.hasServerName,
      isScrubDue: still.isScrubDue,
      isTidy: still.isTidy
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

  /** Adds the earlier contents of one cell. They are of this host's identity, so they have no seals. */
  #addEarlier(earlier: readonly Change[], { isOwn, since, publishedTo }: StillWrites): void {
    const writes = { isOwn, since, publishedTo, earlierOf: () => earlier }
    for (const was of earlier) {
      const content = contentOf({ kind: this.#contents.kind, signing: null }, was)
      for (const key of earlierKeys(was, writes)) this.#addEntry([key, content])
    }
  }

  #addCell(cell: Change): void {
    const { author, name: { kind: kindName, text }, part, expire, body } = cell
    const kind = this.kinds.kind(kindName)
    // A start restores events after all other cells, and gives them to the event buffer.
    if (kindName === eventKind || kind.fleeting === true) return this.#addEntry([cellKey(cell), contentOf(this.#contents, cell)])
    const name = this.#table.find(kindName, text) ?? this.#table.add(kindName, text)
    const row = this.#cellCount
    const i = offsetOf(row)
    this.#cellCount += 1
    this.#oldRows[row] = cell.row
    name.add(author, part).write(cell.seq, expire, null, row + 1, 0)
    this.#arrivals.add(row, row + 1)
    this.#latestExpires[name.row] = latest(this.#latestExpires[name.row] ?? null, expire)
    this.#countCell(kind, cell, body, row)
    this.#addSeal(cell)
    this.#steps += cellSteps + (text.length + part.length + this.#bodies.add(kind, part, body)) / charsPerStep
    if (i === blockRows - 1) this.#emitCells()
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
    const isLasting = this.still.seals === null ? expire === null : momentOf(expire) === Infinity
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
    return this.still.seals === null || !isRemoval(kind, body)
  }

  #addSeal({ row }: Change): void {
    const { seals } = this.still
    if (seals === null) return
    this.#seals ??= { numbers: [], places: [] }
    this.#seals.numbers.push(seals.numbers[row] || undefined)
    this.#seals.places.push(seals.places[row] as number)
  }

  /** The cells of most names say all about their expiry. The others need their entry. */
  #addExpiry({ rows, expires, areEnded }: StillExpiries, i: number): void {
    const [expire = null, isEnded = false] = [expires[i], areEnded[i]]
    const { kind, text } = this.still.names.at(rows[i] as number)
    const name = this.#table.find(kind, text)
    const isImplied = name !== undefined && name.twin === undefined && !isEnded && expire !== null &&
      this.#latestExpires[name.row] === expire
    if (name !== undefined) this.#hasExpiry[name.row] = 1
    this.#steps += 1
    if (!isImplied) this.#addEntry([nameKey({ kind, text }), JSON.stringify(isEnded ? [expire] : expire)])
  }

  /** Emits the table's last block of cells. */
  #emitCells(): void {
    const { used, author, authors, seq, seqs, names, nexts, parts, expires } = this.#table.cells.blocks.at(-1) as CellBlock
    const indexOf = (one: Author | null): number => (this.#authors.get(one as Author) as AuthorSum).index
    this.emit({
      type: 'cells',
      used,
      author: indexOf(author),
      authors: authors && dense(used, (i) => indexOf(authors[i] ?? author)),
      seq,
      seqs: seqs && dense(used, (i) => seqs[i] ?? seq + i),
      names,
      nexts: nexts && dense(used, (i) => nexts[i] ?? noRow),
      parts: parts && dense(used, (i) => parts[i] ?? ''),
      expires: expires && dense(used, (i) => expires[i] ?? null),
      ...this.#bodies.endBlock(),
      special: this.#special,
      uncounted: this.#uncounted,
      seals: this.#seals
    })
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
    return new RankIndex<Change>(this.#table.cells, author, () => {})
  }

  #emitNames(block: NameBlock, groups: ReadonlyMap<Group, number>): void {
    const { used, texts, firsts, twins } = block
    const indexAt = (i: number): number => groups.get(groupIn(block, i)) as number
    const indexes: [number, Int32Array][] = []
    block.indexes?.forEach((index, i) => {
      if (index === null) return
      indexes.push([i, Int32Array.from(index.all(), ({ row }) => row)])
      this.#steps += index.size / 4
    })
    if (texts.strings !== null) texts.pack()
    this.emit({
      type: 'names',
      used,
      packed: texts.packed,
      starts: texts.starts,
      group: indexAt(0),
      groups: block.groups && dense(used, indexAt),
      firsts,
      twins: twins && dense(used, (i) => twins[i] ?? noRow),
      indexes
    })
    this.#steps += blockSteps + texts.packed.length / charsPerStep
  }
}

/** Groups the neighbours that are of one cell. */
function* byCell(changes: readonly Change[]): Generator<Change[], void, undefined> {
  let group: Change[] = []
  for (const change of changes) {
    if (group[0] !== undefined && group[0].row !== change.row) {
      yield group
      group = []
    }
    group.push(change)
  }
  yield group
}

/** An array without holes. V8 serializes one with holes as a slow dictionary. */
function dense<Item>(length: number, itemAt: (i: number) => Item): Item[] {
  const items: Item[] = []
  for (let i = 0; i < length; i += 1) items.push(itemAt(i))
  return items
}
