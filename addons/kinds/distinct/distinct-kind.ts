/**
 * Implements distinct counts: estimates how many different texts were added, in constant memory
 * (HyperLogLog, Flajolet et al. 2007, with the estimator of Ertl 2017).
 *
 * The state is a sketch: 4,096 small numbers, called registers (unrelated to the kind `register`).
 * The hash of a text selects one register. The text's rank is 1 plus the number of leading zeros in
 * the rest of the hash. Each register keeps the greatest rank that it has seen. Sketches merge by
 * the maximum of each register. So a text counts once, even if it is added twice or at two hosts.
 *
 * An author writes the merge of all sketches that it knows. One sketch covers another if none of
 * its registers is lower. A cell whose sketch is covered by another cell is dropped.
 *
 * The body is a string of base-64 digits, in the shorter of two forms:
 * - Dense: one digit for the rank of each register.
 * - Sparse: for each non-zero register, two digits for its number and one for its rank.
 */
import type { Json } from '../../../lib/base/json.js'
import { isSame, type Change } from '../../../lib/protocol/log/change.js'
import { latest } from '../../../lib/protocol/log/expire-time.js'
import type { Folding } from '../../../lib/protocol/log/cached-fold.js'
import { lanesOf } from '../../../lib/protocol/log/hash-lanes.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import { byBytes } from '../../../lib/base/utf8.js'
import { DistinctIndex, type Sketch } from './distinct-index.js'
import type { Kind } from '../../../lib/protocol/kinds/kind.js'

const digits = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz~'
const valueOf = new Uint8Array(128).fill(255)
for (let i = 0; i < digits.length; i += 1) valueOf[digits.charCodeAt(i)] = i

const registerBits = 12
export const registers = 1 << registerBits
/** The bits of a hash that remain after the register is selected. */
const rankBits = 64 - registerBits
const rankMax = rankBits + 1

/** The register and the rank of a text. */
export type Mark = { register: number; rank: number }

export class DistinctKind implements Kind {
  readonly kind = 'distinct'
  readonly empty = ''

  decode(body: unknown, part: string): unknown {
    if (part !== '' || typeof body !== 'string') return undefined
    if (body.length === registers) return isDense(body) ? body : undefined
    return body.length < registers && isSparse(body) ? body : undefined
  }

  encode(kept: unknown): Json {
    return kept as string
  }

  bytes(kept: unknown): number {
    return 2 + (kept as string).length
  }

  weight(kept: unknown): number {
    return 24 + (kept as string).length
  }

  /**
   * The cells that a new change covers, and the change itself if another cell covers it. The other
   * cells were already compared with each other when they arrived.
   */
  superseded(change: Change): Change[] {
    const { name } = change
    if (name.sole !== null) return []
    const sketch = sketchOf(change.body as string)
    const superseded: Change[] = []
    let isCovered = false
    for (const other of rivalsOf(name, sketch)) {
      if (isSame(other, change)) continue
      const { isAll, isWithin } = compare(sketch, other.body as string)
      if (isAll && covers(change, other, isWithin)) superseded.push(other)
      else if (isWithin && covers(other, change, isAll)) isCovered = true
    }
    return isCovered ? [...superseded, change] : superseded
  }

  /** An `add` that only extends the expiry. */
  repeats(cell: Change | undefined, body: unknown): boolean {
    return body === (cell?.body ?? this.empty)
  }

  /** Whether adding a text with this mark would change the sketch. */
  lacks(name: Name | undefined, { register, rank }: Mark): boolean {
    if (name?.isCrowded === true) return (name.fold(merging)[register] as number) < rank
    return name === undefined || name.cells().every(({ body }) => rankAt(body as string, register) < rank)
  }

  /** The body for the merge of all cells of a name and some more marks. */
  with(name: Name | undefined, marks: readonly Mark[]): string {
    const all = this.merged(name)
    for (const { register, rank } of marks) all[register] = Math.max(all[register] as number, rank)
    return textOf(all)
  }

  /** The maximum rank of each register over all cells of a name. */
  merged(name: Name | undefined): Uint8Array {
    return name?.isCrowded === true ? name.fold(merging).slice() : merging.of(name?.cells() ?? [])
  }
}

/** The cells that may cover a sketch, or that it may cover. */
function rivalsOf(name: Name, sketch: Sketch): Change[] {
  const index = name.tracker('rivals', (all) => new DistinctIndex(all.cells(), sketchOf))
  return index === null ? name.cells() : [...index.rivalsOf(sketch)].map((author) => name.find(author, '') as Change)
}

const merging: Folding<Uint8Array> = {
  key: 'ranks',
  of: (cells) => merging.join(cells.map(({ body }) => ranksOf(body as string))),
  join: (sketches) => {
    const all = new Uint8Array(registers)
    for (const ranks of sketches) {
      for (let i = 0; i < registers; i += 1) if ((ranks[i] as number) > (all[i] as number)) all[i] = ranks[i] as number
    }
    return all
  }
}

export function markOf(text: string): Mark {
  const { low, high } = lanesOf(text)
  const rest = low << registerBits
  const rank = high !== 0 ? Math.clz32(high) + 1 : Math.min(32 + Math.clz32(rest) + 1, rankMax)
  return { register: low >>> (32 - registerBits), rank }
}

/** Estimates how many distinct texts produced these ranks. It is unbiased even for small counts. */
export function estimateOf(ranks: Uint8Array): number {
  const counts = new Uint32Array(rankMax + 1)
  for (const rank of ranks) counts[rank] = (counts[rank] as number) + 1
  let z = registers * tau(1 - (counts[rankMax] as number) / registers)
  for (let rank = rankBits; rank >= 1; rank -= 1) z = 0.5 * (z + (counts[rank] as number))
  z += registers * sigma((counts[0] as number) / registers)
  return (registers * registers) / (2 * Math.LN2 * z)
}

/** x + Σ x^(2^k) 2^(k-1). */
function sigma(x: number): number {
  if (x === 1) return Infinity
  let [power, weight, sum] = [x, 1, x]
  for (let before = -1; before !== sum;) {
    power *= power
    before = sum
    sum += power * weight
    weight += weight
  }
  return sum
}

/** (1 - x - Σ (1 - x^(2^-k))² 2^-k) / 3. */
function tau(x: number): number {
  if (x === 0 || x === 1) return 0
  let [root, weight, sum] = [x, 1, 1 - x]
  for (let before = -1; before !== sum;) {
    root = Math.sqrt(root)
    before = sum
    weight *= 0.5
    sum -= (1 - root) ** 2 * weight
  }
  return sum / 3
}

function digitAt(text: string, i: number): number {
  return valueOf[text.charCodeAt(i)] ?? 255
}

function isDense(text: string): boolean {
  for (let i = 0; i < text.length; i += 1) if (digitAt(text, i) > rankMax) return false
  return true
}

/** Whether a text is a valid sparse body: groups of three digits, in ascending register order. */
function isSparse(text: string): boolean {
  if (text.length % 3 !== 0) return false
  let last = -1
  for (let i = 0; i < text.length; i += 3) {
    const [high, low, rank] = [digitAt(text, i), digitAt(text, i + 1), digitAt(text, i + 2)]
    const register = high * 64 + low
    if (high > 63 || low > 63 || register <= last || rank === 0 || rank > rankMax) return false
    last = register
  }
  return true
}

/** The rank of one register, without decoding the whole body. */
function rankAt(text: string, register: number): number {
  if (text.length === registers) return digitAt(text, register)
  for (let low = 0, high = text.length / 3; low < high;) {
    const middle = (low + high) >> 1
    const there = digitAt(text, 3 * middle) * 64 + digitAt(text, 3 * middle + 1)
    if (there === register) return digitAt(text, 3 * middle + 2)
    if (there < register) low = middle + 1
    else high = middle
  }
  return 0
}

function ranksOf(text: string): Uint8Array {
  const ranks = new Uint8Array(registers)
  if (text.length === registers) {
    for (let i = 0; i < registers; i += 1) ranks[i] = digitAt(text, i)
  } else for (let i = 0; i < text.length; i += 3) ranks[digitAt(text, i) * 64 + digitAt(text, i + 1)] = digitAt(text, i + 2)
  return ranks
}

function sketchOf(text: string): Sketch {
  const ranks = ranksOf(text)
  const marked: number[] = []
  if (text.length === registers) {
    for (let i = 0; i < registers; i += 1) if (ranks[i] !== 0) marked.push(i)
  } else for (let i = 0; i < text.length; i += 3) marked.push(digitAt(text, i) * 64 + digitAt(text, i + 1))
  return { ranks, marked }
}

function textOf(ranks: Uint8Array): string {
  let sparse = ''
  let dense = ''
  ranks.forEach((rank, i) => {
    dense += digits[rank]
    if (rank > 0 && sparse.length < registers) sparse += `${digits[i >> 6]}${digits[i & 63]}${digits[rank]}`
  })
  return sparse.length < registers ? sparse : dense
}

/**
 * Compares a sketch with the ranks in a body. `isAll` means that the sketch covers the body.
 * `isWithin` means that the body covers the sketch.
 *
 * For the cells of two hosts, usually both are false, and the loop ends after a few registers.
 */
function compare({ ranks, marked }: Sketch, text: string): { isAll: boolean; isWithin: boolean } {
  const isDenseText = text.length === registers
  let [isAll, isWithin, met] = [true, true, 0]
  for (let i = 0; i < text.length && (isAll || isWithin); i += isDenseText ? 1 : 3) {
    const rank = digitAt(text, isDenseText ? i : i + 2)
    const mine = ranks[isDenseText ? i : digitAt(text, i) * 64 + digitAt(text, i + 1)] as number
    if (mine > 0) met += 1
    if (mine < rank) isAll = false
    if (mine > rank) isWithin = false
  }
  return { isAll, isWithin: isWithin && met === marked.length }
}

/**
 * Whether `by`, whose ranks cover those of `cell`, can replace it: `by` must not expire earlier.
 * Between two equal cells, the author's id decides, so that all hosts keep the same one.
 */
function covers(by: Change, cell: Change, isEqual: boolean): boolean {
  if (latest(by.expire, cell.expire) !== by.expire) return false
  return !isEqual || by.expire !== cell.expire || byBytes(by.author.id, cell.author.id) > 0
}
