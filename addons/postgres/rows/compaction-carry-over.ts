/**
 * Chooses the runs that a compaction copies from the old rows. Other servers may need them, although
 * this server's memory lacks them.
 */
import { eventKind } from '../../../lib/protocol/kinds/event.js'
import type { Row, Run } from './row.js'

/** A block in one server's option `follow` does not reach the other servers, which may still need the runs. */
const blockedMs = 7 * 86_400_000

/** Memory has only the newest events. A server that has not read the others within this time is stale. */
const eventsMs = 10_000

/** The runs of an unfollowed author are copied without a deadline, unless it is blocked: this server's list may be out of date. */
export function carriedRuns(
  rows: readonly Row[],
  unfollowed: ReadonlySet<string>,
  isBlocked: (author: string) => boolean,
  now: number
): Run[] {
  const untilOf = ({ at, isCompaction }: Row, { author, kind, carriedUntil }: Run): number | undefined => {
    if (unfollowed.has(author)) return isBlocked(author) ? carriedUntil ?? now + blockedMs : undefined
    if (kind !== eventKind) return 0
    return Math.min(at + eventsMs, isCompaction === true ? carriedUntil ?? 0 : Infinity)
  }
  return rows.flatMap((row) => row.runs.map((run) => ({ ...run, carriedUntil: untilOf(row, run) })))
    .filter(({ carriedUntil }) => (carriedUntil ?? Infinity) > now)
}
