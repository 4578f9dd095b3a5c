/**
 * Builds the hash table of an image's names (log/name-hash-table.ts), with only one segment in memory at a time.
 */
import { portionSteps, type Work } from '../../../lib/base/slices.js'
import { noRow } from '../../../lib/protocol/log/change.js'
import { firstSlots, Segment, segmentSlots } from '../../../lib/protocol/log/name-hash-table.js'
import type { Emit } from './pieces.js'

/** The names of a bucket, on average. The hashes are random, so no bucket comes near a segment's size. */
const bucketNamesMax = segmentSlots / 8

/** The names that one step of base/slices.ts puts into a bucket, or into a segment. */
const [chainedPerStep, addedPerStep] = [32, 4]

/**
 * Emits the segments for the names with these hashes, and returns the length of the list of segments.
 * `links` is overwritten, and must be as long as `hashes`.
 */
export function* encodeHashTable(hashes: Int32Array, links: Int32Array, emit: Emit): Work<number> {
  // The names are chained into buckets by the lowest bits of their hashes. A segment consists of whole buckets.
  let buckets = 1
  while (buckets * bucketNamesMax < hashes.length) buckets *= 2
  const [heads, sizes] = [new Int32Array(buckets).fill(noRow), new Int32Array(buckets)]
  for (let row = 0; row < hashes.length; row += 1) {
    const bucket = (hashes[row] as number) & (buckets - 1)
    links[row] = heads[bucket] as number
    heads[bucket] = row
    sizes[bucket] = (sizes[bucket] as number) + 1
    if (row % (chainedPerStep * portionSteps) === 0) yield portionSteps
  }

  function* emitOrSplit(index: number, depth: number): Work<number> {
    const stride = 1 << depth
    let size = 0
    for (let bucket = index; bucket < buckets; bucket += stride) size += sizes[bucket] as number
    if (!Segment.fits(size, segmentSlots))
      return Math.max(yield* emitOrSplit(index, depth + 1), yield* emitOrSplit(index + stride, depth + 1))
    let capacity = depth === 0 ? firstSlots : segmentSlots
    while (!Segment.fits(size, capacity)) capacity *= 2
    const segment = new Segment(depth, capacity)
    for (let bucket = index; bucket < buckets; bucket += stride) {
      for (let row = heads[bucket] as number; row !== noRow; row = links[row] as number) segment.add(hashes[row] as number, row)
    }
    emit({ type: 'segment', index, depth, size, slots: segment.slots })
    yield size / addedPerStep
    return stride
  }
  return yield* emitOrSplit(0, 0)
}
