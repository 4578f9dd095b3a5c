/**
 * Sums up a journal's entries, because classic-level reads its tables without checking them.
 *
 * The order of the entries does not matter, so a batch can update the sum. It shows a changed entry,
 * a missing one, and an old one that has come back.
 */
import { hashOf } from '../../../lib/base/siphash.js'

/** Returns `sum` with one entry added, or with `sign` -1 removed. A missing entry counts as 0. */
export function summed(sum: number, key: string, value: string | null | undefined, sign = 1): number {
  return value == null ? sum : (sum + sign * hashOf(wellFormed(value), [hashOf(wellFormed(key), [0, 0]), 0])) | 0
}

/** A database stores a lone surrogate as U+FFFD. */
function wellFormed(text: string): string {
  return text.replace(/\p{Surrogate}/gu, '\ufffd')
}
