/**
 * Defines the content of an image: a list of small pieces, each of which survives a structured clone.
 *
 * An image says the same as a journal that was compacted at that moment. The cells and their names
 * are columns, in the form in which a start would have built them from that journal. So the cell
 * in row `n` has the arrival `n + 1`. Everything else stays a journal entry (persistence/entries.ts).
 *
 * Nothing in an image depends on the clock or on whom the host follows. The start judges those
 * afterwards, as it does without an image.
 */
import type { HashKey } from '../../base/siphash.js'
import type { Expire } from '../../protocol/log/expire-time.js'

export type Piece = EntriesPiece | BodiesPiece | CellsPiece | NamesPiece | SegmentPiece | SummaryPiece

/** Receives the next piece of an image. */
export type Emit = (piece: Piece) => void

export type KeyValue = readonly [key: string, value: string]

/** Entries of the journal. The first entry of an image is the owner's. */
export type EntriesPiece = { type: 'entries'; entries: KeyValue[] }

/** The bodies of the next cells. See bodies.ts. */
export type BodiesPiece = { type: 'bodies'; items: unknown[]; stamps: number[] }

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
  /** The indexes of the cells that need more than their bytes counted. See `isOrdinary` in encode.ts. */
  special: number[]
  /** In a signed store: the number of each cell's seal, or 0 if the journal has none, and the cell's place in it. */
  seals: { numbers: Float64Array; places: Uint8Array } | null
}

/** The next `NameBlock`. A group is an index into `SummaryPiece.groups`. */
export type NamesPiece = {
  type: 'names'
  used: number
  packed: string
  starts: Uint32Array<ArrayBuffer>
  group: number
  groups: number[] | null
  firsts: Int32Array
  twins: number[] | null
  /** The names that have a `CellIndex`, each with the rows of its cells in the order of that index. */
  indexes: [i: number, rows: Int32Array][]
}

/** A segment of the names' hash table. `index` is the first of its places in the list of segments. */
export type SegmentPiece = { type: 'segment'; index: number; depth: number; size: number; slots: Int32Array }

/** The last piece. */
export type SummaryPiece = {
  type: 'summary'
  /** `ordinaryBytes` is what the author's ordinary cells count toward the quotas. */
  authors: { id: string; ordinaryBytes: number }[]
  groups: { kind: string; twinKind: string | null; hash: number; size: number }[]
  /** No entry of the journal up to the image stores a higher arrival. */
  end: number
  hashKey: HashKey
  segments: number
  hasServerName: boolean
  /** Whether the journal still holds values that were deleted or have expired. */
  isScrubDue: boolean
}
