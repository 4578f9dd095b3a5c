/**
 * Chooses the changes that *lead* a catch-up, for a peer that has asked for the newest first.
 *
 * They go out in a few rounds. Each round reaches further down from the top of each author's changes.
 *
 * A relay cannot read when a change was written. Its order of arrival is the best guess, and costs
 * the same for any number of authors. But a journal or a catch-up may have grouped that order by
 * author. So every second round takes a number of changes from each author.
 */
import type { Author } from '../../log/author.js'
import type { Change } from '../../log/change.js'
import type { Log } from '../../log/log.js'
import type { RankIndex } from '../../log/rank-index.js'
import type { Seq } from '../../log/seq-set.js'

export const newestFeature = 'newest'

/** The first round takes one change for so many of `batchBytes`: 128 changes by default. */
const bytesPerChange = 512

/** A round by author takes this share of the previous round's count from each author. */
const authorShare = 1 / 4

/** The size of each pair of rounds, in relation to the first pair. */
const factors = [1, 8]

/** How much a change counts that cannot lead. Without a weight, a search would pass any number of them. */
const passedWeight = 1 / 16

/** Returns the seq above which a round takes an author's changes. The peer holds those up to `have`. */
export type Round = (author: Author, have: Seq) => Seq

/**
 * Whether a change may overtake earlier ones of its author. An event may not: buffers drop events in
 * order of arrival. Inside a box, only its part and its expiry show that a change may be an event.
 * A part that tells the start of a use is not an event's.
 */
export function canLead({ part, expire }: Change): boolean {
  return part === '' || expire === null || part.startsWith('@')
}

/**
 * Whether an author is the peer itself. Its changes keep their order, because a peer with an old
 * journal tells from that order which ones it has lost (lives/returned-writes.ts).
 */
export function isPeersOwn({ host, life }: Author, peer: Pick<Author, 'host' | 'life'> | null): boolean {
  return host === peer?.host && life === peer.life
}

export function roundsOf(log: Log, batchBytes: number): Round[] {
  return factors.flatMap((factor): Round[] => {
    const count = factor * batchBytes / bytesPerChange
    const since = beforeLast(count, log.arrivals, 0)?.arrival ?? 0
    return [
      ({ series }, have) => series.last(({ arrival }) => arrival <= since)?.seq ?? have,
      ({ series }, have) => beforeLast(authorShare * count, series, have)?.seq ?? have
    ]
  })
}

/** Returns the change before the last `count` ones. The search ends early at a seq up to `have`. */
function beforeLast(count: number, changes: RankIndex<Change>, have: Seq): Change | undefined {
  let left = count
  return changes.last((change) => {
    if (left <= 0 || change.seq <= have) return true
    left -= canLead(change) ? 1 : passedWeight
    return false
  })
}
