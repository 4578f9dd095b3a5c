/**
 * Fills an empty replica from the pieces of an image.
 *
 * The replica is then as if it had read the entries of a compacted journal. The rest of the start
 * (persistence/restore.ts) does not know of the image. test/addons/journal/image/twins.test.ts compares
 * every field of the two.
 *
 * This file writes the fields of the log's tables directly. Methods for that would be in every page's bundle.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import { RegisterWrite } from '../../../lib/protocol/kinds/register.js'
import type { Author } from '../../../lib/protocol/log/author.js'
import { CellIndex } from '../../../lib/protocol/log/cell-index.js'
import type { CellBlock } from '../../../lib/protocol/log/cells.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import type { Expire } from '../../../lib/protocol/log/expire-time.js'
import type { Log } from '../../../lib/protocol/log/log.js'
import { Segment } from '../../../lib/protocol/log/name-hash-table.js'
import type { Group, NameBlock, Names } from '../../../lib/protocol/log/names.js'
import { RankEntries, type RankIndex } from '../../../lib/protocol/log/rank-index.js'
import { blockBits, offsetOf, type Block } from '../../../lib/protocol/log/row-allocator.js'
import { nameKey } from '../../../lib/protocol/persistence/entries.js'
import type { Each } from '../../../lib/protocol/persistence/journal.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { FrozenBlock } from './bodies.js'
import type { Content } from './image-file.js'
import type { CellsPiece, NamesPiece, Piece, RanksPiece, RunPiece, SegmentPiece, SummaryPiece } from './pieces.js'
import { StartupShortcuts } from './startup-shortcuts.js'

/** `each` must get the journal's later entries. */
export type Loaded = { each: Each; shortcuts: StartupShortcuts }

/**
 * Loads an image, and passes its entries to `each`. Call `decodeOthers` for its cells first.
 *
 * @throws GossipError `ERR_JOURNAL` from `each`, if the store refuses the journal's owner.
 */
export function loadImage(replica: Replica, { pieces, runs }: Content, each: Each): Loaded {
  const { log } = replica
  const summary = pieces.at(-1) as SummaryPiece
  const blocks = ofType(pieces, 'cells')
  const [owner, ...entries] = ofType(pieces, 'entries').flatMap((piece) => piece.entries)
  // The owner comes first, because a signed store takes its device from there.
  if (owner !== undefined) each(...owner)
  const authors = summary.authors.map(({ id }) => log.meet(id) as Author)
  for (const piece of blocks) loadCells(log, piece, authors)
  ofType(pieces, 'run').forEach((piece, i) => loadRun(replica, piece, runs[i] as Buffer))
  for (const piece of ofType(pieces, 'ranks')) loadRanks(authors[piece.author ?? -1]?.series ?? log.arrivals, piece)
  // Some entries store their arrival, and a plain start sorts by it. So new ones must get higher numbers.
  log.raiseEnd(summary.end)
  loadNames(log.names, ofType(pieces, 'names'), summary)
  loadHashTable(log.names, ofType(pieces, 'segment'), summary)
  summary.authors.forEach(({ ordinaryBytes }, i) => replica.quota.countBytes(authors[i] as Author, ordinaryBytes))
  blocks.forEach((piece, b) => countBlock(replica, piece, b << blockBits))
  replica.kind('register').witness?.(new RegisterWrite(summary.stampMax, null))
  loadSeals(replica, blocks)
  const shortcuts = new StartupShortcuts(replica)
  for (const piece of pieces) if (piece.type === 'scope' || piece.type === 'keys') shortcuts.addSorted(piece)
  const eachLater = watchingRemovals(log.names, shortcuts, each)
  for (const [key, value] of entries) eachLater(key, value)
  return { each: eachLater, shortcuts }
}

function ofType<Type extends Piece['type']>(pieces: readonly Piece[], type: Type): Extract<Piece, { type: Type }>[] {
  return pieces.filter((piece): piece is Extract<Piece, { type: Type }> => piece.type === type)
}

/** Takes so many rows of a table, and returns their block. All earlier blocks must be full. */
function allocateBlock<B extends Block>(table: { allocate(): number; blocks: B[] }, used: number): B {
  table.allocate()
  const block = table.blocks.at(-1) as B
  if (used === 1) return block
  // The table takes the last row itself, and so notices if the block is full.
  while (block.capacity < used) block.grow()
  block.used = used - 1
  table.allocate()
  return block
}

/** Gives a column one slot for each row of its block, as `newColumn` does. */
function sized<Item>(column: Item[] | null, { capacity }: CellBlock | NameBlock): Item[] | null {
  if (column !== null) column.length = capacity
  return column
}

function loadCells(log: Log, piece: CellsPiece, authors: readonly Author[]): void {
  const block = allocateBlock(log.names.cells, piece.used)
  block.author = authors[piece.author] as Author
  block.authors = sized(piece.authors?.map((index) => authors[index] as Author) ?? null, block)
  block.seq = piece.seq
  block.seqs = sized(piece.seqs, block)
  block.arrival = block.first + 1
  block.names.set(piece.names)
  block.nexts = sized(piece.nexts, block)
  block.parts = piece.parts
  block.expires = piece.expires
  block.bodies = sized(piece.bodies, block) as unknown[]
}

function loadRun(replica: Replica, piece: RunPiece, bytes: Buffer): void {
  const block = replica.log.names.cells.blocks[piece.row >> blockBits] as CellBlock
  const frozen = block.frozen instanceof FrozenBlock ? block.frozen : new FrozenBlock(replica, block)
  frozen.addRun(piece, bytes)
  block.frozen = frozen
}

function loadRanks(index: RankIndex<Change>, { block }: RanksPiece): void {
  index.blocks.push(Object.assign(new RankEntries(), block))
  index.size += block.length
  index.entries += block.length
}

function loadNames(names: Names, pieces: readonly NamesPiece[], { groups, hasServerName }: SummaryPiece): void {
  for (const group of groups) names.groups.set(group.kind, group)
  names.hasServerName = hasServerName
  for (const piece of pieces) {
    const block = allocateBlock(names, piece.used)
    block.texts.packed = piece.packed
    block.texts.starts = piece.starts
    block.group = groups[piece.group] as Group
    block.groups = sized(piece.groups?.map((index) => groups[index] as Group) ?? null, block)
    block.id = names.made + 1
    block.firsts.set(piece.firsts)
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
    const segment = new Segment(depth, slots.length / 2, slots)
    segment.size = size
    for (let i = index; i < segments.length; i += 1 << depth) segments[i] = segment
  }
  names.key = summary.hashKey
  names.hashTable.segments = segments
}

/**
 * Does what `Replica.put` and `CellLoader` do for new cells after the log has stored them, in the block
 * that begins at the row `first`.
 */
function countBlock(replica: Replica, { special, uncounted }: CellsPiece, first: number): void {
  const isUncounted = new Set(uncounted)
  for (const i of special) {
    const cell = replica.log.names.cells.at(first + i)
    if (isUncounted.has(i)) countCell(replica, cell)
    else replica.signing?.expiry.put(cell)
    replica.lifetimes.extend(cell.name, cell.expire, cell)
  }
}

function countCell(replica: Replica, cell: Change): void {
  const { author, name, part, body } = cell
  const kind = replica.kind(name.kind)
  replica.quota.count(kind, author, name.text, part, undefined, body)
  if (kind.mentions !== undefined) replica.mentions.replace(undefined, kind.mentions(body))
  kind.witness?.(body)
  replica.signing?.put(cell)
}

function loadSeals({ signing }: Replica, blocks: readonly CellsPiece[]): void {
  if (signing === null) return
  // `concat` is many times as fast as `flat`.
  signing.journal.numbers = signing.journal.numbers.concat(...blocks.map(({ seals }) => seals?.numbers ?? []))
  signing.journal.places = signing.journal.places.concat(...blocks.map(({ seals }) => seals?.places ?? []))
}

/**
 * Returns a function that passes entries to `each`, and prepares for those that remove a cell.
 *
 * An image leaves out the entry of an expiry that the name's cells imply. If one of those cells is
 * removed, the omitted entry is passed first.
 */
function watchingRemovals(names: Names, shortcuts: StartupShortcuts, each: Each): Each {
  const implied = names.blocks.map(({ expiries }) => expiries?.map((expiry): Expire => expiry?.expire ?? null))
  const passed = new Set<string>()
  const beforeRemoval = (cellKey: string): void => {
    const [kind, text] = parseJson(cellKey.slice(1)) as [string, string]
    const name = names.find(kind, text)
    if (name === undefined) return
    shortcuts.noteRemoval(name)
    const expire = implied[name.row >> blockBits]?.[offsetOf(name.row)]
    const key = nameKey(name)
    if (expire == null || passed.has(key)) return
    passed.add(key)
    each(key, JSON.stringify(expire))
  }
  return (key, value) => {
    if (key[0] === 'n') passed.add(key)
    else if (key[0] === 'c' && value === null) beforeRemoval(key)
    each(key, value)
  }
}
