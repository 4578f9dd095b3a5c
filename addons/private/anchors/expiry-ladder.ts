/**
 * Describes the names that expire, so that a member can compare them at any later time.
 *
 * A reader has dropped what has expired since an anchor was written. So an anchor has a *ladder*:
 * for several minutes, the checksum of the names that expire in that minute or later.
 */
import { isCount } from '../../../lib/base/limits.js'

/** `sum` holds for each minute from `from` to `from + length`. Minutes count from 1970. */
type Rung = readonly [from: number, length: number, sum: number]

/** Rungs in order of time. The last one has no names, and holds for all later minutes too. */
export type Ladder = readonly Rung[]

/** If names expire in more minutes than this, a ladder leaves out some rungs. */
const exactMax = 12

/** Builds the ladder that begins at `first`. `sums` has the checksum of each minute's names from then on. */
export function ladderOf(first: number, sums: ReadonlyMap<number, number>): Ladder {
  const minutes = Float64Array.from(sums.keys()).sort()
  const rungs: Rung[] = []
  let [from, step, sum] = [first, 1, 0]
  for (const one of sums.values()) sum = (sum + one) >>> 0
  for (const minute of minutes) {
    const isKept = minutes.length <= exactMax || from === first || minute >= gridAfter(first, step) || minute === minutes.at(-1)
    if (isKept) rungs.push([from, minute - from, sum])
    while (minute >= gridAfter(first, step)) step *= 2
    sum = (sum - (sums.get(minute) ?? 0)) >>> 0
    from = minute + 1
  }
  return [...rungs, [from, 0, 0]]
}

/** A multiple of `step`, one to two steps ahead. Ladders of different ages share such minutes. */
function gridAfter(minute: number, step: number): number {
  return (Math.floor(minute / step) + 2) * step
}

/** Returns undefined if the ladder has no rung for that minute. */
export function sumAt(ladder: Ladder, minute: number): number | undefined {
  return ladder.find(([from, length], i) => minute >= from && (minute <= from + length || i === ladder.length - 1))?.[2]
}

/** The first minute from `first` on for which each ladder has a rung. */
export function commonMinuteOf(ladders: readonly Ladder[], first: number): number {
  const minutes = ladders.flat().map(([from]) => Math.max(from, first))
  return Math.min(...minutes.filter((minute) => ladders.every((ladder) => sumAt(ladder, minute) !== undefined)))
}

export function isLadder(value: unknown): value is Ladder {
  const isRung = (rung: unknown): boolean => Array.isArray(rung) && rung.length === 3 && rung.every(isCount)
  return Array.isArray(value) && value.length > 0 && value.every(isRung)
}
