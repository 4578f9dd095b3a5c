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
import { startIn } from '../log/tags.js'
import { endedAt, outlasts } from '../log/uses.js'
import {
  addedOf,
  byAuthor,
  clearPart,
  isClearPart,
  keep,
  nothing,
  raise,
  reachOf,
  Removal,
  removedOf,
  seenOf,
  singleAddsOf,
  visit
} from './set-body.js'
import type { Seen, Upto } from './set-body.js'
import { packSeqs, Reach } from './set-reach.js'
import { clearedIn, removedBy } from './set-removal-lookup.js'

/** What the writer of a clear holds of the set. */
export type Holding = {
  /** Returns the seq up to which it has received all changes of an author. */
  have: (author: string) => Seq
  /** The start of the use that it shows (log/uses.ts). */
  start: number
  /** Returns the part at which it writes a place. `canReplace` may forbid to overwrite a cell, if that has a tag. */
  partAt: (place: string, canReplace?: (cell: Change) => boolean) => string
}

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
    if (isClearPart(part)) return true
    const upto = uptos.get(author)
    if (upto === undefined) uptos.set(author, have(author.id))
    return upto === undefined || body instanceof Removal || addedOf(body) > upto
  })
}

/**
 * The body for a clear by `own`. It covers each author's adds up to `have`, and `adds`. `outline` is the
 * set's outline. The result may exceed `bytesMax`.
 */
export function clearOf(
  name: Name,
  outline: readonly Change[],
  own: Author,
  { have, start }: Holding,
  adds: Seen[],
  bytesMax: number
): unknown {
  const [removed, from] = [new Map<string, Seq>(), fromOf(name, start)]
  // A clear with a later `from` does not list the older adds that stay, and this host may still lack some.
  const cells = outline.filter(({ body }) => reachOf(body).from <= from)
  const cleared = removedBy(cells.filter(({ part }) => isClearPart(part)))
  // A new host knows past authors only from the clears.
  const upto = (id: string): Seq => Math.max(have(id), cleared.uptoOf(id))
  const include = ({ author, part, body }: Change): void => {
    raise(removed, author.id, upto(author.id))
    for (const [id, seq] of removedOf(body)) raise(removed, id, isClearPart(part) ? Math.max(seq, upto(id)) : upto(id))
    for (const add of singleAddsOf(body)) adds.push(add)
  }
  const isOptional = ({ author, part }: Change): boolean => isClearPart(part) && author !== own
  for (const cell of cells) if (!isOptional(cell)) include(cell)
  const namedMax = Math.max(removed.size + 1, Math.min(includedMax, bytesMax / bytesPerIncluded))
  for (const cell of cells) if (isOptional(cell) && staysWithin(namedMax, removed, cell)) include(cell)
  return keep(0, removed, above(removed, adds), new Reach(from, nothing))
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

/** By author, the seqs of the adds that pass a test. `test` gets every cell that outlasts `from`. */
export function addsWhere(name: Name, from: number, test: (cell: Change) => boolean): Map<string, Seq[]> {
  const adds = new Map<string, Seq[]>()
  visit(name, (cell) => {
    if (!outlasts(cell, from) || !test(cell)) return
    const seqs = adds.get(cell.author.id)
    if (seqs === undefined) adds.set(cell.author.id, [addedOf(cell.body)])
    else seqs.push(addedOf(cell.body))
  })
  return adds
}

/**
 * Returns a clear that leaves alone the adds in `staying`, and those that this host lacks. `have` is as in
 * `Holding`. `dead` lists adds above it that need not stay: a new host knows no seqs of past authors.
 */
export function sparing(
  clear: unknown,
  name: Name,
  have: (author: string) => Seq,
  staying: ReadonlyMap<string, readonly Seq[]>,
  dead: readonly Seen[]
): unknown {
  const [removed, cleared, deadSeqs] = [removedOf(clear), clearedIn(name), byAuthor(dead)]
  const lists = new Map([...removed.keys()].map((id): [string, Seq[]] => [id, []]))
  const spare = (id: string, seq: Seq): unknown => seq <= (removed.get(id) ?? 0) && lists.get(id)?.push(seq)
  for (const [id, seqs] of staying) for (const seq of seqs) spare(id, seq)
  // Above `have`, the clear repeats what earlier clears say.
  for (const [id, seqs] of name.cells(clearPart).flatMap(({ body }) => [...reachOf(body).spared])) {
    const complete = have(id)
    for (const seq of seqs) if (seq > complete && !cleared.has(id, seq) && deadSeqs.get(id)?.has(seq) !== true) spare(id, seq)
  }
  const spared = new Map([...lists].filter(([, seqs]) => seqs.length > 0).map(([id, seqs]) => [id, rising(seqs)]))
  return keep(0, removed, seenOf(clear), new Reach(reachOf(clear).from, spared))
}

/** The `from` of a clear in the use that began at `start`. It is 0 if that use shows a cell without a start. */
export function fromOf(name: Name, start: number): number {
  return start > 0 && endedAt(name) === 0 && name.someCells(1, ({ part }) => startIn(part) === 0).length > 0 ? 0 : start
}

/** The `earlier` clear of an author, with as much of `wanted` as fits into `spareBytes` more. */
export function shortened(wanted: unknown, earlier: unknown, spareBytes: number): unknown {
  const [removed, spared] = [new Map(removedOf(earlier)), new Map(reachOf(earlier).spared)]
  let left = spareBytes
  for (const [id, wantedUpto] of removedOf(wanted)) {
    const free = left + bytesOfAuthor(id, removed.get(id), spared.get(id))
    let [upto, seqs] = [wantedUpto, reachOf(wanted).spared.get(id) ?? []]
    while (seqs.length > 0 && bytesOfAuthor(id, upto, seqs) > free) {
      upto = (seqs[seqs.length >> 1] as Seq) - 1
      seqs = seqs.slice(0, seqs.length >> 1)
    }
    const bytes = bytesOfAuthor(id, upto, seqs)
    if (bytes > free || upto < (removed.get(id) ?? 1)) continue
    left = free - bytes
    removed.set(id, upto)
    if (seqs.length > 0) spared.set(id, seqs)
    else spared.delete(id)
  }
  const from = Math.max(reachOf(earlier).from, reachOf(wanted).from)
  return keep(0, removed, seenOf(earlier), new Reach(from, spared))
}

/** The bytes that an author's entries take in a clear. */
function bytesOfAuthor(id: string, upto: Seq | undefined, spared: readonly Seq[] = []): number {
  const key = bytesOf(JSON.stringify(id)) + ':,'.length
  const seqs = spared.length === 0 ? 0 : key + packSeqs(spared).length + '""'.length + ',0,{}'.length
  return upto === undefined ? 0 : key + String(upto).length + seqs
}

/** The seqs of the adds above `removed`, by author. */
function above(removed: Upto, adds: readonly Seen[]): Map<string, Seq[]> {
  const seen = byAuthor(adds.filter(([id, seq]) => seq > (removed.get(id) ?? 0)))
  return new Map([...seen].map(([id, seqs]) => [id, rising(seqs)]))
}

/** Sorts seqs, and leaves out duplicates. */
function rising(seqs: Iterable<Seq>): Seq[] {
  return [...Float64Array.from(seqs).sort().filter((seq, i, all) => seq !== all[i - 1])]
}
