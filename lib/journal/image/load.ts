/**
 * Fills an empty replica from the pieces of an image.
 *
 * The replica is then as if it had read the entries of a compacted journal. The rest of the start
 * (persistence/restore.ts) does not know of the image. test/journal/image/twins.test.ts compares
 * every field of the two.
 */
import { Written } from '../../protocol/kinds/register.js'
import type { Author } from '../../protocol/log/author.js'
import { CellIndex } from '../../protocol/log/cell-index.js'
import type { CellBlock } from '../../protocol/log/cells.js'
import type { Change } from '../../protocol/log/change.js'
import type { Expire } from '../../protocol/log/expire-time.js'
import type { Log } from '../../protocol/log/log.js'
import { Segment } from '../../protocol/log/name-hash-table.js'
import type { Group, NameBlock, Names } from '../../protocol/log/names.js'
import { blockBits, offsetOf } from '../../protocol/log/rows.js'
import { nameKey } from '../../protocol/persistence/entries.js'
import type { Each } from '../../protocol/persistence/journal.js'
import type { Replica } from '../../protocol/replica/replica.js'
import type { BodiesPiece, CellsPiece, NamesPiece, Piece, SegmentPiece, SummaryPiece } from './pieces.js'

/**
 * Loads an image whose bodies are decoded, and passes its entries to `each`. Returns the function
 * that must get the journal's later entries.
 *
 * @throws GossipError `ERR_JOURNAL` from `each`, if the store refuses the journal's owner.
 */
export function loadImage(replica: Replica, pieces: readonly Piece[], each: Each): Each {
  const { log } = replica
  const summary = pieces.at(-1) as SummaryPiece
  const blocks = ofType(pieces, 'cells')
  const [owner, ...entries] = ofType(pieces, 'entries').flatMap((piece) => piece.entries)
  // The owner comes first, because a signed store takes its device from there.
  if (owner !== undefined) each(...owner)
  const authors = summary.authors.map(({ id }) => log.meet(id) as Author)
  for (const piece of blocks) loadCells(log, piece, authors)
  // Some entries store their arrival, and a plain start sorts by it. So new ones must get higher numbers.
  log.end = summary.end
  loadBodies(replica, ofType(pieces, 'bodies'))
  loadNames(log.names, ofType(pieces, 'names'), summary)
  loadHashTable(log.names, ofType(pieces, 'segment'), summary)
  summary.authors.forEach(({ ordinaryBytes }, i) => replica.quota.countBytes(authors[i] as Author, ordinaryBytes))
  blocks.forEach((piece, b) => countBlock(replica, piece, b << blockBits))
  if (summary.isScrubDue) replica.erasures.note()
  const eachLater = withImpliedExpiries(log.names, each)
  for (const [key, value] of entries) eachLater(key, value)
  return eachLater
}

function ofType<Type extends Piece['type']>(pieces: readonly Piece[], type: Type): Extract<Piece, { type: Type }>[] {
  return pieces.filter((piece): piece is Extract<Piece, { type: Type }> => piece.type === type)
}

/** Takes so many rows of a table, and returns their block. All earlier blocks must be full. */
function takeBlock<B>(table: { take(): number; blocks: B[] }, used: number): B {
  for (let i = 0; i < used; i += 1) table.take()
  return table.blocks.at(-1) as B
}

/** Gives a column one slot for each row of its block, as `newColumn` does. */
function sized<Item>(column: Item[] | null, { capacity }: CellBlock | NameBlock): Item[] | null {
  if (column !== null) column.length = capacity
  return column
}

/** Appends a block of cells without their bodies, and indexes them. */
function loadCells(log: Log, piece: CellsPiece, authors: readonly Author[]): void {
  const block = takeBlock(log.names.cells, piece.used)
  block.author = authors[piece.author] as Author
  block.authors = sized(piece.authors?.map((index) => authors[index] as Author) ?? null, block)
  block.seq = piece.seq
  block.seqs = sized(piece.seqs, block)
  block.arrival = block.first + 1
  block.names = piece.names
  block.nexts = sized(piece.nexts, block)
  block.parts = piece.parts
  block.expires = piece.expires
  block.bodies.length = block.capacity
  for (let i = 0; i < block.used; i += 1) {
    const { series } = block.authors?.[i] ?? block.author
    log.arrivals.add(block.first + i, block.arrival + i)
    series.add(block.first + i, block.seqs?.[i] ?? block.seq + i)
  }
}

function loadBodies(replica: Replica, pieces: readonly BodiesPiece[]): void {
  const { blocks } = replica.log.names.cells
  const registers = replica.kind('register')
  let row = 0
  for (const { items, stamps } of pieces) {
    for (let i = 0; i < items.length; i += 1) {
      const { bodies } = blocks[(row + i) >> blockBits] as CellBlock
      bodies[offsetOf(row + i)] = items[i]
    }
    row += items.length
    if (stamps.length > 0) registers.witness?.(new Written(Math.max(...stamps), null))
  }
}

function loadNames(names: Names, pieces: readonly NamesPiece[], { groups, hasServerName }: SummaryPiece): void {
  for (const group of groups) names.groups.set(group.kind, group)
  names.hasServerName = hasServerName
  for (const piece of pieces) {
    const block = takeBlock(names, piece.used)
    block.texts.packed = piece.packed
    block.texts.starts = piece.starts
    block.group = groups[piece.group] as Group
    block.groups = sized(piece.groups?.map((index) => groups[index] as Group) ?? null, block)
    block.id = names.made + 1
    block.firsts = piece.firsts
    block.twins = sized(piece.twins, block)
    names.made += piece.used
    for (const [i, rows] of piece.indexes) (block.indexes ??= [])[i] = indexOf(names, rows)
  }
}

function indexOf({ cells }: Names, rows: Int32Array): CellIndex {
  const index = new CellIndex(cells)
  for (const row of rows) index.add(cells.at(row))
  return index
}

function loadHashTable(names: Names, pieces: readonly SegmentPiece[], summary: SummaryPiece): void {
  const segments = new Array<Segment>(summary.segments)
  for (const { index, depth, size, slots } of pieces) {
    const segment = new Segment(depth, slots.length / 2)
    segment.slots.set(slots)
    segment.size = size
    for (let i = index; i < segments.length; i += 1 << depth) segments[i] = segment
  }
  names.key = summary.hashKey
  names.hashTable.segments = segments
}

/** Does the bookkeeping for the block of cells that begins at the row `first`. */
function countBlock(replica: Replica, { used, special, seals }: CellsPiece, first: number): void {
  for (const i of special) countSpecial(replica, replica.log.names.cells.at(first + i))
  if (seals === null) return
  for (let i = 0; i < used; i += 1) {
    const number = seals.numbers[i] as number
    if (number > 0) replica.signing?.journal.loadPlace(first + i, number, seals.places[i] as number)
  }
}

/** Does what `Replica.put` and `CellLoader` do for a new cell, after the log has stored it. */
function countSpecial(replica: Replica, cell: Change): void {
  const { author, name, part, expire, body } = cell
  const kind = replica.kind(name.kind)
  replica.quota.count(kind, author, name.text, part, undefined, body)
  if (kind.mentions !== undefined) replica.mentions.replace(undefined, kind.mentions(body))
  kind.witness?.(body)
  replica.signing?.put(cell)
  replica.lifetimes.extend(name, expire, cell)
}

/**
 * An image leaves out the entry of an expiry that the name's cells imply. If a later entry removes
 * one of those cells, the returned function passes the omitted entry to `each` first.
 */
function withImpliedExpiries(names: Names, each: Each): Each {
  const implied = names.blocks.map(({ expiries }) => expiries?.map((expiry): Expire => expiry?.expire ?? null))
  if (implied.every((expires) => expires === undefined)) return each
  const passed = new Set<string>()
  const passImplied = (cellKey: string): void => {
    const [kind, text] = JSON.parse(cellKey.slice(1)) as [string, string]
    const name = names.find(kind, text)
    const expire = name && implied[name.row >> blockBits]?.[offsetOf(name.row)]
    const key = nameKey({ kind, text })
    if (expire == null || passed.has(key)) return
    passed.add(key)
    each(key, JSON.stringify(expire))
  }
  return (key, value) => {
    if (key[0] === 'n') passed.add(key)
    else if (key[0] === 'c' && value === null) passImplied(key)
    each(key, value)
  }
}
