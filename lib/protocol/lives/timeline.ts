/**
 * Reads and compares the timelines of authors, and finds where two of them fork.
 *
 * A *timeline* lists the starts of a host in which an author wrote. Each start has a random token,
 * and its first seq. A restored journal reuses seqs, but under a new token. So timelines show which
 * changes two hosts share, even if the other changes have equal content.
 */
import { isWhole } from '../../base/limits.js'
import { isLife, type Start, type Timeline } from '../log/author.js'
import { chanceDigits } from '../log/author-age.js'
import type { Seq } from '../log/seq-set.js'

export type { Timeline }

/** A timeline in frames, journals and exports. A partial timeline ends with null. */
export type TimelineJson = (Start | null)[]

/** A timeline keeps this many starts. */
export const startsMax = 32

/** Returns null for another shape, which a later version may send. */
export function readTimeline(json: unknown): Timeline | null {
  if (!Array.isArray(json)) return null
  const isPartial = json.at(-1) === null
  const starts: Start[] = []
  for (const start of (isPartial ? json.slice(0, -1) : json).slice(-startsMax) as unknown[]) {
    const [token, first] = Array.isArray(start) ? start as unknown[] : []
    if (!isLife(token) || !isWhole(first) || first <= (starts.at(-1)?.[1] ?? 0)) return null
    starts.push([token, first])
  }
  return starts.length === 0 ? null : { starts, isPartial }
}

export function jsonOf({ starts, isPartial }: Timeline): TimelineJson {
  return isPartial ? [...starts, null] : [...starts]
}

export function lastOf({ starts }: Timeline): Start {
  return starts.at(-1) as Start
}

/** Returns the starts that began up to a seq; null if there are none. */
export function cutAt(timeline: Timeline | null, seq: Seq): Timeline | null {
  const starts = timeline?.starts.filter(([, first]) => first <= seq) ?? []
  return starts.length === 0 ? null : { starts, isPartial: false }
}

/**
 * What two timelines of one author share.
 *
 * - `upto`: both mean the same changes up to this seq; `Infinity` if they end with the same start.
 * - `hasOther`: their timeline has a later start that ours lacks.
 * - `isCertain`: their changes above `upto` are not ours.
 */
export type Shared = { upto: Seq; hasOther: boolean; isCertain: boolean }

/**
 * Compares two timelines. Our changes above `since` are unconfirmed. Returns null if the timelines
 * prove nothing: one is unknown, or no longer has the starts that would decide.
 */
export function sharedBy(ours: Timeline | null, theirs: Timeline | null, since: Seq): Shared | null {
  if (ours === null || theirs === null) return null
  for (let i = ours.starts.length - 1; i >= 0; i -= 1) {
    const [token, first] = ours.starts[i] as Start
    const j = theirs.starts.findIndex((start) => start[1] === first && start[0] === token)
    if (j < 0) continue
    const [ourNext, theirNext] = [ours.starts[i + 1]?.[1] ?? Infinity, theirs.starts[j + 1]?.[1] ?? Infinity]
    const hasOther = theirNext < Infinity
    return { upto: Math.min(ourNext, theirNext) - 1, hasOther, isCertain: hasOther || !theirs.isPartial }
  }
  return describes(ours, since + 1) && describes(theirs, since + 1) ? { upto: 0, hasOther: false, isCertain: true } : null
}

/** Whether a timeline says which start wrote a seq. */
function describes(timeline: Timeline | null, seq: Seq): boolean {
  return timeline?.isPartial === false && timeline.starts.some(([, first]) => first <= seq)
}

/**
 * Returns the life and the timeline of the author that takes over the changes above `cut`. Their
 * seqs fall by `cut`. Returns null if the timeline does not say which start wrote them.
 *
 * The result depends only on the arguments. So every copy of a journal makes the same move.
 */
export function branchOf(timeline: Timeline | null, cut: Seq): { life: string; timeline: Timeline } | null {
  const before = cutAt(timeline, cut + 1)
  if (timeline === null || before === null) return null
  const [token, first] = lastOf(before)
  // A cut inside a start gives another life than a cut before that start.
  const digits = (parseInt(token.slice(-chanceDigits), 36) + cut + 1 - first) % 36 ** chanceDigits
  const life = token.slice(0, -chanceDigits) + digits.toString(36).padStart(chanceDigits, '0')
  const later = timeline.starts.slice(before.starts.length).map(([next, seq]): Start => [next, seq - cut])
  return { life, timeline: { starts: [[life, 1], ...later], isPartial: false } }
}
