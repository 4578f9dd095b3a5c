/**
 * Builds the body of a set's clear (set.ts).
 *
 * A clear replaces its author's earlier one, and so must include it. It includes the clears of other
 * authors only while it stays small. Otherwise each clear would name all authors that the set ever had.
 */
import { bytesOf } from '../../base/utf8.js'
import type { Author } from '../log/author.js'
import type { Change } from '../log/change.js'
import type { Name } from '../log/names.js'
import type { Seq } from '../log/seq-set.js'
import { addedOf, byAuthor, clearPart, keep, raise, Removal, removedOf, seenOf, singleAddsOf } from './set-body.js'
import type { Seen, Upto } from './set-body.js'

/** A clear includes others' clears up to this many authors. A small `removedBytesMax` lowers it. */
const includedMax = 64

/** The bytes of `removedBytesMax` for each such author. Most of them stay free for later clears. */
const bytesPerIncluded = 256

/**
 * The clears, the cells that remove adds, and at least one element's cell of each author that has
 * one. A clear is built from these. With `have`, the result also has the adds above it.
 *
 * A list of all cells of a large set would keep the garbage collector busy.
 */
export function outlineOf(name: Name, have: (author: string) => Seq = () => Infinity): Change[] {
  const uptos = new Map<Author, Seq>()
  return name.someCells(Infinity, ({ author, part, body }) => {
    if (part === clearPart) return true
    const upto = uptos.get(author)
    if (upto === undefined) uptos.set(author, have(author.id))
    return upto === undefined || body instanceof Removal || addedOf(body) > upto
  })
}

/**
 * The body for a clear by `own`. It covers each author's adds up to `upto`, and `adds`. `cells` is the
 * set's outline. The result may exceed `bytesMax`.
 */
export function clearOf(
  cells: readonly Change[],
  own: Author,
  upto: (author: string) => Seq,
  adds: Seen[],
  bytesMax: number
): unknown {
  const removed = new Map<string, Seq>()
  const include = ({ author, part, body }: Change): void => {
    raise(removed, author.id, upto(author.id))
    for (const [id, seq] of removedOf(body)) raise(removed, id, part === clearPart ? Math.max(seq, upto(id)) : upto(id))
    for (const add of singleAddsOf(body)) adds.push(add)
  }
  const isOptional = ({ author, part }: Change): boolean => part === clearPart && author !== own
  for (const cell of cells) if (!isOptional(cell)) include(cell)
  const namedMax = Math.max(removed.size + 1, Math.min(includedMax, bytesMax / bytesPerIncluded))
  for (const cell of cells) if (isOptional(cell) && staysWithin(namedMax, removed, cell)) include(cell)
  return keep(0, removed, above(removed, adds))
}

/** Whether `removed` has at most `max` authors once it includes a clear. */
function staysWithin(max: number, removed: Upto, { author, body }: Change): boolean {
  const named = removedOf(body)
  if (named.size > max) return false
  let size = removed.size + (removed.has(author.id) || named.has(author.id) ? 0 : 1)
  for (const id of named.keys()) {
    if (size > max) break
    if (!removed.has(id)) size += 1
  }
  return size <= max
}

/** The `earlier` clear of an author, with as much of `wanted` as fits into `spareBytes` more. */
export function shortened(wanted: unknown, earlier: unknown, spareBytes: number): unknown {
  const removed = new Map(removedOf(earlier))
  let left = spareBytes
  for (const [id, seq] of removedOf(wanted)) {
    const before = removed.get(id)
    const bytes = String(seq).length + (before === undefined ? bytesOf(JSON.stringify(id)) + 2 : -String(before).length)
    if (bytes > left) continue
    left -= bytes
    removed.set(id, seq)
  }
  return keep(0, removed, seenOf(earlier))
}

/** The seqs of the adds above `removed`, by author, ascending and without duplicates. */
function above(removed: Upto, adds: readonly Seen[]): Map<string, Seq[]> {
  const seen = byAuthor(adds.filter(([id, seq]) => seq > (removed.get(id) ?? 0)))
  return new Map([...seen].map(([id, seqs]) => [id, [...seqs].sort((a, b) => a - b)]))
}
