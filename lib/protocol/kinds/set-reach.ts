/**
 * Defines the *reach* of a set's clear (set.ts): which adds it leaves alone, although its `removed` covers their seqs.
 */
import { areDigits, digitsOf, numberIn } from '../../base/base64-digits.js'
import { countBefore } from '../../base/binary-search.js'
import type { Seq } from '../log/seq-set.js'

export class Reach {
  /** `spared` in its wire form. */
  readonly packed: Readonly<Record<string, string>>

  constructor(
    /**
     * The clear's start, or 0. It removes no add that had expired by this time, because a peer may have kept that alive.
     */
    readonly from: number,
    /** By author, the rising seqs of the adds that stay. No list is empty. */
    readonly spared: ReadonlyMap<string, readonly Seq[]>
  ) {
    this.packed = Object.fromEntries([...spared].map(([id, seqs]) => [id, packSeqs(seqs)]))
  }
}

/** The reach of a body that removes all that it names. */
export const wholeReach = /* @__PURE__ */ new Reach(0, /* @__PURE__ */ new Map())

/** Whether a list of rising seqs has that one. */
export function hasSeq(seqs: readonly Seq[] | undefined, seq: Seq): boolean {
  return seqs !== undefined && seqs[countBefore(seqs, (one) => one < seq)] === seq
}

/**
 * Writes the steps between rising seqs as base64url digits. A digit has five bits of a step, the lowest first,
 * and its sixth bit says that the step goes on. So the adds of a full set mostly fit into one change.
 */
export function packSeqs(seqs: readonly Seq[]): string {
  return seqs.map((seq, i) => packStep(seq - (seqs[i - 1] ?? 0))).join('')
}

function packStep(step: number): string {
  return step < 32 ? digitsOf(step, 1) : digitsOf(32 + step % 32, 1) + packStep(Math.floor(step / 32))
}

/** The reverse of `packSeqs`; null for any text that it does not write, or for an empty one. */
export function unpackSeqs(text: unknown): Seq[] | null {
  if (typeof text !== 'string' || text === '' || !areDigits(text)) return null
  const seqs: Seq[] = []
  let [seq, unit] = [0, 1]
  for (let at = 0; at < text.length; at += 1) {
    const digit = numberIn(text, at, 1)
    seq += digit % 32 * unit
    if (digit === 0 || !Number.isSafeInteger(seq)) return null
    if (digit < 32) seqs.push(seq)
    unit = digit < 32 ? 1 : 32 * unit
  }
  return unit === 1 ? seqs : null
}
