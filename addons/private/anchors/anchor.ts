/**
 * Defines anchors, and reads them from a log.
 *
 * An *anchor* is the one cell in which a member says what it holds. It travels in a box, so a pub
 * cannot alter it. It is also its author's last change, and keeps that author's entry in version
 * vectors from being cut when other members delete the rest.
 *
 * A life that ends within a second of several writes, as by a loss of power, has no last anchor. If
 * the members drop its last cell, their vectors differ from the pub's. Each connect then costs a
 * session, until the group moves to a new secret.
 *
 * The core stores anchors as an unknown kind, so their bodies are JSON text.
 */
import { isCount } from '../../../lib/base/limits.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import type { Author } from '../../../lib/protocol/log/author.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import type { Sum } from '../../../lib/protocol/log/hash-lanes.js'
import type { Log } from '../../../lib/protocol/log/log.js'
import type { Seq } from '../../../lib/protocol/log/seq-set.js'
import { anchorKind } from '../../../lib/protocol/replica/name-visibility.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { isLadder, type Ladder } from './expiry-ladder.js'

/** The name of all anchors. */
export const anchorName = '_'

export type Sums = {
  /** A checksum of the names that never expire. */
  readonly forever: string
  /** The checksums of the other names; null in an anchor that 0.5.0 stored. */
  readonly ladder: Ladder | null
}

/** What a member holds. Equal marks must mean equal checksums. */
export type Holdings = Sums & {
  /** A hash of each author's last write that is no anchor; '' if nothing was written. */
  readonly mark: string
  /** The number of cells in `forever`. */
  readonly cells: number
  /** The last writes of other authors that their own anchors do not name, by author id. */
  readonly unanchored: readonly (readonly [id: string, last: Seq])[]
  /**
   * `forever` of the built-in kinds alone, and the kinds that the member holds without knowing them.
   * Null if it holds only built-in kinds, and in an anchor that 0.6.0 stored.
   */
  readonly kinds: readonly [builtIn: string, ...unknown: string[]] | null
}

/** What a member held when its last write was `last`. */
export type Base = Sums & { readonly last: Seq }

/** What a member notes beside its holdings. */
export type Notes = {
  /** See offline-writes.ts. */
  readonly base: Base | null
  /** A difference that no match has ended, and the visits since it was last certain. */
  readonly suspicion: readonly [residue: number, visits: number, isSure: boolean] | null
  /** The last exchange for a member that is away. */
  readonly resent: readonly [peer: string, minute: number] | null
  /** Some writes that the member refuses, because their stamps are in its future. */
  readonly early: readonly (readonly [id: string, seq: Seq])[]
  /** See partial-values.ts. */
  readonly hasPartial: boolean
}

/** `last` is the seq of the author's last write that is no anchor. */
export type Anchor = Holdings & Notes & { readonly author: Author; readonly seq: Seq; readonly last: Seq }

/** The content of an anchor that only carries a note. No member has its mark. */
export const blankAnchor: Holdings & Notes = {
  mark: '-',
  forever: '',
  ladder: null,
  cells: 0,
  unanchored: [],
  kinds: null,
  base: null,
  suspicion: null,
  resent: null,
  early: [],
  hasPartial: false
}

/**
 * The body of an anchor at `seq`. It has the distance to `last`, which stays right if the writes
 * move to a new author.
 */
export function bodyOf(seq: Seq, last: Seq, holdings: Holdings, notes: Notes): string {
  const { base, suspicion, resent, early, hasPartial } = notes
  const { mark, forever, unanchored, ladder, cells, kinds } = holdings
  const rest = [
    base && [seq - base.last, base.forever, base.ladder],
    suspicion,
    resent,
    early.length > 0 ? early : null,
    kinds,
    hasPartial || null
  ]
  while (rest.at(-1) === null) rest.pop()
  // Two places are unused. They stay, because stored anchors have the later fields behind them.
  return JSON.stringify([seq - last, mark, forever, 0, '', unanchored, ladder, cells, ...rest])
}

/** Returns undefined for a body that is no anchor. Later versions may add fields. */
function anchorOf({ author, seq, body }: Change): Anchor | undefined {
  const fields = parseJson(body as string)
  const [back, mark, forever, , , unanchored, ladder, cells, base, suspicion, resent, early, kinds, partial] = itemsOf(fields)
  if (!isCount(back) || !Array.isArray(unanchored) || !unanchored.every(isTextAndCount)) return undefined
  if (typeof mark !== 'string' || typeof forever !== 'string') return undefined
  return {
    author,
    seq,
    last: Math.max(0, seq - back),
    mark,
    forever,
    unanchored,
    ladder: isLadder(ladder) ? ladder : null,
    cells: isCount(cells) ? cells : Infinity,
    base: baseOf(seq, itemsOf(base)),
    suspicion: suspicionOf(itemsOf(suspicion)),
    resent: isTextAndCount(resent) ? resent : null,
    early: itemsOf(early).filter(isTextAndCount),
    kinds: kindsOf(itemsOf(kinds)),
    hasPartial: partial === true
  }
}

function kindsOf([builtIn, ...unknown]: unknown[]): Holdings['kinds'] {
  return typeof builtIn === 'string' ? [builtIn, ...unknown.filter((kind) => typeof kind === 'string')] : null
}

function baseOf(seq: Seq, [back, forever, ladder]: unknown[]): Base | null {
  if (!isCount(back) || back > seq || typeof forever !== 'string') return null
  return { last: seq - back, forever, ladder: isLadder(ladder) ? ladder : null }
}

function suspicionOf([residue, visits, isSure]: unknown[]): Notes['suspicion'] {
  return isCount(residue) && isCount(visits) ? [residue, visits, isSure === true] : null
}

function itemsOf(value: unknown): unknown[] {
  return Array.isArray(value) ? value : []
}

function isTextAndCount(entry: unknown): entry is [string, number] {
  return Array.isArray(entry) && typeof entry[0] === 'string' && isCount(entry[1])
}

/** The anchors of all authors. */
export function anchorsIn({ names }: Log): Map<Author, Anchor> {
  const anchors = names.find(anchorKind, anchorName)?.cells('').flatMap((cell) => anchorOf(cell) ?? []) ?? []
  return new Map(anchors.map((anchor) => [anchor.author, anchor]))
}

/** This host's anchor in its present life. */
export function ownAnchorOf({ log, own }: Replica): Anchor | undefined {
  const cell = log.names.find(anchorKind, anchorName)?.find(own, '')
  return cell && anchorOf(cell)
}

/** The seq of this host's last write that is no anchor. */
export function lastWriteOf({ log, own }: Replica): Seq {
  const cell = log.names.find(anchorKind, anchorName)?.find(own, '')
  return (cell?.seq === own.held.have ? anchorOf(cell)?.last : undefined) ?? own.held.have
}

/** The minute after that in which an anchor was written; undefined if it has no ladder. */
export function minuteOf({ ladder }: Anchor): number | undefined {
  return ladder?.[0]?.[0]
}

/** Reads the low 32 bits of what `textOf` has written. */
export function lowLaneOf(text: string): number {
  return parseInt(text.slice(7), 36)
}

/** Writes 64 bits as 14 digits of base 36. */
export function textOf({ low, high }: Sum): string {
  return [high, low].map((lane) => (lane >>> 0).toString(36).padStart(7, '0')).join('')
}
