/**
 * Defines the content of an image: a list of small pieces that survive a structured clone.
 *
 * An image says the same as a journal that was compacted at that moment. The cells and their names
 * are columns, in the form in which a start would have built them from that journal. So the cell
 * in row `n` has the arrival `n + 1`. Everything else stays a journal entry (persistence/entries.ts).
 *
 * Nothing in an image depends on the clock or on whom the host follows. The start judges those
 * afterwards, as it does without an image.
 */
import type { HashKey } from '../../../lib/base/siphash.js'
import type { Expire } from '../../../lib/protocol/log/expire-time.js'
import type { RankEntries } from '../../../lib/protocol/log/rank-index.js'

export type Piece =
  | EntriesPiece
  | RunPiece
  | CellsPiece
  | RanksPiece
  | NamesPiece
  | SegmentPiece
  | ScopePiece
  | KeysPiece
  | SummaryPiece

/** Receives the next piece of an image, or the bytes of the next run. */
export type Emit = (piece: Piece | Buffer) => void

export type KeyValue = readonly [key: string, value: string]

/** Entries of the journal. The first entry of an image is the owner's. */
export type EntriesPiece = { type: 'entries'; entries: KeyValue[] }

/**
 * The frozen bodies of the cells from `row` on (bodies.ts). `starts` says where each begins in the run's
 * bytes, and where the last one ends. `stamps` has the stamp of a register's value, or marks another kind.
 */
export type RunPiece = { type: 'run'; row: number; stamps: Float64Array; starts: Uint32Array }

/** The next `CellBlock`. An author is an index into `SummaryPiece.authors`. */
export type CellsPiece = {
  type: 'cells'
  used: number
  author: number
  authors: number[] | null
  seq: number
  seqs: number[] | null
  names: Int32Array
  nexts: number[] | null
  parts: string[] | null
  expires: Expire[] | null
  /** The bodies that are numbers, and undefined for all others. */
  bodies: unknown[]
  /** The bodies that are not of a common kind. */
  others: [i: number, kind: string, text: string][]
  /** The indexes of the cells that are not ordinary (encode.ts), or that expire. */
  special: number[]
  /** The indexes of those special cells that are not ordinary. */
  uncounted: number[]
  /** In a signed store: the number of each cell's seal if the journal has it, and the cell's place in it. */
  seals: { numbers: (number | undefined)[]; places: number[] } | null
}

/** The next block of a `RankIndex`: of an author's series, or of the log's arrivals if `author` is null. */
export type RanksPiece = {
  type: 'ranks'
  author: number | null
  block: Pick<RankEntries, 'length' | 'row' | 'rows' | 'rank' | 'ranks'>
}

/** The next `NameBlock`. A group is an index into `SummaryPiece.groups`. */
export type NamesPiece = {
  type: 'names'
  used: number
  packed: string
  starts: Uint32Array
  group: number
  groups: number[] | null
  firsts: Int32Array
  twins: number[] | null
  /** The names that have a `CellIndex`, each with the rows of its cells in the order of that index. */
  indexes: [i: number, rows: Int32Array][]
}

/** A segment of the names' hash table. `index` is the first of its places in the list of segments. */
export type SegmentPiece = { type: 'segment'; index: number; depth: number; size: number; slots: Int32Array }

/** A prefix that the app has scanned for records. `unsorted` are the rows of its names that have no key in the image. */
export type ScopePiece = { type: 'scope'; prefix: string; offset: number; unsorted: Int32Array }

/** Some sort keys in their order, and the rows of their cells. */
export type KeyChunk = { keys: string[]; rows: number[] }

/** The next keys of a list of the last scope. */
export type KeysPiece = KeyChunk & { type: 'keys'; list: string }

/** The last piece. */
export type SummaryPiece = {
  type: 'summary'
  /** `ordinaryBytes` is what the author's ordinary cells count toward the quotas. */
  authors: { id: string; ordinaryBytes: number }[]
  groups: { kind: string; twinKind: string | null; hash: number; size: number }[]
  /** No entry of the journal up to the image stores a higher arrival. */
  end: number
  /** The highest stamp among the registers. */
  stampMax: number
  hashKey: HashKey
  segments: number
  hasServerName: boolean
}

/** The costs of emitting a block and its texts, in the steps of base/slices.ts. They include encrypting the piece. */
export const [blockSteps, charsPerStep] = [200, 128]

/** An array without holes. V8 serializes one with holes as a slow dictionary. */
export function dense<Item>(length: number, itemAt: (i: number) => Item): Item[] {
  const items: Item[] = []
  for (let i = 0; i < length; i += 1) items.push(itemAt(i))
  return items
}

/** A block has a column only if one of its items is not the usual one. */
export function columnOf<Item>(items: Item[], usualAt: (i: number) => Item): Item[] | null {
  return items.every((item, i) => item === usualAt(i)) ? null : items
}
