/**
 * Limits how much of a version vector goes into one message.
 */
import type { Limits } from '../../../base/limits.js'

/** Limits on entries in a `have`, and ranges in an entry: usually 10 kB, always under 300 kB. */
export const entriesMax = 256
export const rangesMax = 32

/** A range counts so much toward `batchBytes`. It takes about 15 bytes, or 50 with indentation. */
const rangeBytes = 64

/** How many entries go into one frame of the first vector, which may have a range for each change. */
export function countFitting(entries: readonly { ranges: readonly unknown[] }[], { batchBytes }: Limits): number {
  let count = 0
  for (let left = batchBytes; count < entriesMax && left > 0; count += 1)
    left -= rangeBytes * (entries[count]?.ranges.length ?? 0)
  return count
}
