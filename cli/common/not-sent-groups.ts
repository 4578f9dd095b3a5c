/**
 * Groups the reasons why peers lack the changes of a name, for `explain` and the page.
 */
import { notSentSentences } from './not-sent-sentences.js'

/** A cell in an answer. A later host may add codes. */
type Cell = { pending: readonly { host: string; why: string }[] }

/** The changes that one host has not acknowledged for one reason. */
export type PendingGroup = {
  host: string
  /** The code of the reason. It comes from the host that was asked, so escape it. */
  why: string
  /** Follows the host's name: "has not acknowledged 2 of 3 changes". */
  summary: string
  /** The reason, as a sentence. */
  reason: string
}

const sentences = new Map(Object.entries(notSentSentences))

/** Returns one group for each host and reason, sorted by host. */
export function groupPending(cells: readonly Cell[]): PendingGroup[] {
  const counts = new Map<string, Map<string, number>>()
  for (const { pending } of cells) {
    for (const { host, why } of pending) {
      const byReason = counts.get(host) ?? new Map<string, number>()
      counts.set(host, byReason.set(why, (byReason.get(why) ?? 0) + 1))
    }
  }
  return [...counts].sort(([a], [b]) => (a < b ? -1 : 1)).flatMap(([host, byReason]) => [...byReason].map(([why, count]) => ({
    host,
    why,
    summary: `has not acknowledged ${shareOf(count, cells.length)}`,
    reason: sentences.get(why) ?? 'This program is too old to describe the reason.'
  })))
}

function shareOf(count: number, total: number): string {
  return total === 1 ? 'the change' : `${count.toLocaleString('en')} of ${total.toLocaleString('en')} changes`
}
