/**
 * Computes the hashes that are summed into checksums of a host's contents. They are fast, need no
 * key, and are the same at every host.
 *
 * A 64-bit hash is kept as two 32-bit halves, called lanes, because JavaScript's bit operators work
 * on 32 bits. Each lane is summed separately.
 */
import type { Seq } from './seq-set.js'

/** A 64-bit hash or checksum, as two 32-bit lanes. */
export type Sum = { low: number; high: number }

/**
 * The checksum of a group of cells, such as a subtree of the hash tree. It is unrelated to the
 * `part` of a change.
 * - `low` and `high` cover which changes the cells hold, and `bodies` covers their values.
 * - `cells` is the number of cells.
 * - `touched` is roughly when the group last changed (see `Checksums.mark`).
 */
export type Part = Sum & { bodies: number; cells: number; touched: number }

export function emptyPart(): Part {
  return { low: 0, high: 0, bodies: 0, cells: 0, touched: 0 }
}

/** Adds a part to `sum`, or subtracts it if `sign` is -1. */
export function addPart(sum: Part, { low, high, bodies, cells, touched }: Part, sign: 1 | -1 = 1): void {
  sum.low = (sum.low + sign * low) | 0
  sum.high = (sum.high + sign * high) | 0
  sum.bodies = (sum.bodies + sign * bodies) | 0
  sum.cells = (sum.cells + sign * cells) | 0
  if (touched > sum.touched) sum.touched = touched
}

/** The seed of all these hashes. It is the same at every host, because hosts compare their checksums. */
const positionSeed = 0x70756c6c

/** The seed for the names of a kind. */
export function seedOf(kind: string): number {
  return hashFrom(positionSeed, kind)
}

/** The hash of an author's id. */
export function lanesOf(id: string): Sum {
  const low = hashFrom(positionSeed, id)
  return { low, high: hashFrom(~low, id) }
}

/**
 * A fast hash of a text, which reads two UTF-16 code units at a time.
 *
 * Collisions are easy to construct. They make hosts compare more, but hide no difference.
 */
export function hashFrom(seed: number, text: string): number {
  let hash = seed ^ text.length
  const last = text.length - 1
  for (let i = 0; i < last; i += 2) {
    hash = Math.imul(hash ^ (text.charCodeAt(i) | (text.charCodeAt(i + 1) << 16)), 0x9e3779b1)
    hash ^= hash >>> 15
  }
  if ((last & 1) === 0) hash = Math.imul(hash ^ text.charCodeAt(last), 0x9e3779b1)
  return scrambled(hash)
}

/** Reduces a sum to 32 bits. The salt determines which sums collide. */
export function shortened({ low, high }: Sum, salt: number): number {
  return scrambled(scrambled(low ^ salt) + high)
}

/**
 * The low lane of a cell's hash; `highOf` is the other lane. The arguments are the hash of the
 * cell's name and part (`position`), the hash of its author, and its seq.
 */
export function lowOf(position: number, { low }: Sum, seq: Seq): number {
  return scrambled(position ^ low ^ Math.imul(seq, 0x9e3779b1) ^ aboveOf(seq))
}

export function highOf(position: number, { high }: Sum, seq: Seq): number {
  return scrambled(Math.imul(position, 0x27d4eb2f) + (high ^ Math.imul(seq, 0x165667b1)) + aboveOf(seq))
}

/** The finalizer of MurmurHash3: each input bit changes about half of the output bits. */
export function scrambled(x: number): number {
  let y = Math.imul(x ^ (x >>> 16), 0x85ebca6b)
  y = Math.imul(y ^ (y >>> 13), 0xc2b2ae35)
  return y ^ (y >>> 16)
}

/** A hash of an integer's bits above the lowest 32; 0 if the integer fits in 32 bits. */
export function aboveOf(n: number): number {
  return n > 0xffffffff ? Math.imul(Math.floor(n / 0x100000000), 0x85ebca77) : 0
}
