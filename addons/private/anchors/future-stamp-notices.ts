/**
 * Lets readers tell a writer that they refuse its stamps. A pub's time may be wrong, and a pub
 * need not tell it.
 *
 * In a group where `stamps` is `'near'`, the writer's `settled()` can then wait until the future
 * date of the refused write has come.
 */
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { anchorsIn, minuteOf, type Notes } from './anchor.js'
import { minuteMs } from './content-sums.js'

/** An anchor names one write each of so many authors at most. */
const authorsMax = 4

/** The writes that this host's anchor reports. */
export function refusedAsEarly({ sessions }: Replica): Notes['early'] {
  const refused = [...sessions].flatMap(({ refusals }) => refusals.all()).filter(({ code }) => code === 'skew')
  return [...new Map(refused.map(({ author, seq }) => [author, seq]))].slice(0, authorsMax)
}

/** Whether a reader refuses a write of this host. The report lasts as long as the reader had to wait. */
export function isReportedAsEarly(replica: Replica): boolean {
  const { log, own, clock } = replica
  return [...anchorsIn(log).values()].some((anchor) => anchor.early.some(([id, seq]) => {
    const write = log.author(id)?.liveAt(seq)
    if (write?.author.host !== own.host) return false
    const waitMsAt = (now: number): number => replica.kind(write.name.kind).aheadMs?.(write.body, now, write.name.text) ?? 0
    return waitMsAt(clock() - waitMsAt((minuteOf(anchor) ?? 0) * minuteMs) - 2 * replica.limits.skewMsMax) > 0
  }))
}

/** Whether another host has written its anchor far later than `now`, by its own clock. */
export function isAnotherAhead({ log, own, limits }: Replica, now: number): boolean {
  return [...anchorsIn(log).values()].some((anchor) => {
    return anchor.author.host !== own.host && ((minuteOf(anchor) ?? 0) - 1) * minuteMs > now + limits.skewMsMax
  })
}
