/**
 * Hashes and compares the contents of cells for audits, in which two hosts check that they hold the
 * same data. The content of a cell is its body in wire form, and its `expire`.
 *
 * Audits hash every cell, so `hashSaid` avoids building JSON text. Bodies rarely differ, so
 * `compared` can afford to build it.
 */
import { isObject } from '../../base/json.js'
import type { Json } from '../../base/json.js'
import type { Change } from '../log/change.js'
import { latest } from '../log/expire-time.js'
import type { Expire } from '../log/expire-time.js'
import { aboveOf, hashFrom, scrambled } from '../log/hash-lanes.js'
import { byBytes, bytesOf } from '../../base/utf8.js'
import { placeOf } from '../log/tags.js'
import type { Kind } from './kind.js'

const emptyHash = 0x6e756c6c
const [falseHash, trueHash] = [0x66616c73, 0x74727565]
const [numberSeed, textSeed, listSeed, keySeed, objectSeed] = [0x6e756d62, 0x74657874, 0x6c697374, 0x6b657973, 0x6f626a65]

const float = new Float64Array(1)
const halves = new DataView(float.buffer)

/** The hash of a JSON value. The order of object keys does not affect it. */
export function hashOf(value: Json): number {
  if (typeof value === 'number') return hashOfNumber(value)
  if (typeof value === 'string') return hashFrom(textSeed, value)
  if (value === null) return emptyHash
  if (typeof value === 'boolean') return value ? trueHash : falseHash
  if (Array.isArray(value)) {
    let hash = listSeed ^ value.length
    for (const item of value as readonly Json[]) hash = combine(hash, hashOf(item))
    return hash
  }
  let sum = objectSeed
  for (const [key, item] of Object.entries(value as Record<string, Json>)) {
    sum = (sum + combine(hashFrom(keySeed, key), hashOf(item))) | 0
  }
  return scrambled(sum)
}

/** The hash of an array of two items, computed from the items' hashes. */
export function hashOfPair(first: number, second: number): number {
  return combine(combine(listSeed ^ 2, first), second)
}

/** The hash of an empty `removed`. */
const hashOfNone = /* @__PURE__ */ hashOf({})

/** The hash of a cell's content. */
export function hashSaid(kind: Kind, { body, part, expire }: Change): number {
  // A fast path for the most common cell of a set, which only adds.
  const isAdd = typeof body === 'number' && kind.kind === 'set' && placeOf(part) !== ''
  const hash = isAdd ? hashOfPair(hashOfNumber(body), hashOfNone) : hashOf(kind.encode(body, part))
  return expire === null ? hash : combine(hash, hashOfNumber(expire))
}

/**
 * Canonical JSON text, which is the same at every host: no spaces, and object keys sorted by bytes.
 */
export function canonical(value: Json): string {
  if (!isObject(value)) return JSON.stringify(value)
  if (Array.isArray(value)) return `[${(value as readonly Json[]).map(canonical).join()}]`
  const entries = Object.entries(value as Record<string, Json>).sort(([a], [b]) => byBytes(a, b))
  return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${canonical(item)}`).join()}}`
}

/** The content of a cell, with the body in stored form. */
export type Said = { expire: Expire; body: unknown }

/**
 * Orders two versions of one change (same cell and seq), so that all hosts choose the same one. The
 * result is positive if `a` is greater, and zero if both are equal.
 *
 * The later expiry is greater. If the expiries are equal, the longer canonical JSON is greater, so
 * a number with more digits wins. If the lengths are equal too, byte order decides.
 */
export function compared(kind: Kind, part: string, a: Said, b: Said): number {
  if (a.expire !== b.expire) return latest(a.expire, b.expire) === a.expire ? 1 : -1
  const [one, other] = [a, b].map(({ body }) => canonical(kind.encode(body, part))) as [string, string]
  // This is the usual case: an audit also resends the equal cells near a cell that differs.
  if (one === other) return 0
  return bytesOf(one) - bytesOf(other) || byBytes(one, other)
}

export function hashOfNumber(n: number): number {
  if (Number.isSafeInteger(n) && n >= 0) return scrambled(numberSeed ^ (n | 0) ^ aboveOf(n))
  float[0] = n + 0
  return scrambled(combine(~numberSeed ^ halves.getInt32(0, true), halves.getInt32(4, true)))
}

/** Combines a hash with the hash of the next item. */
function combine(hash: number, next: number): number {
  return scrambled((Math.imul(hash, 0x9e3779b1) + next) | 0)
}
