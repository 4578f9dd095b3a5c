/**
 * Measures a store's history for `statistics()`, and raises the alarm `filling` while there is time.
 *
 * The alarm is due once the history is larger than the space that a limit has left. A store that
 * grows steadily has then at least as long to go as it has run. So the alarm needs no clock, and
 * no state that a restart would lose.
 */
import { historyShareOf, type HistoryShare } from '../../protocol/replica/history-estimate.js'
import { cellBytes } from '../../protocol/replica/quota.js'
import type { Replica } from '../../protocol/replica/replica.js'

/**
 * The argument of the event `filling`. The store is filling up with history: tombstones of deleted
 * names, and the subtotals of hosts that no longer run. docs/operations/years.md has the remedies.
 */
export type Filling = {
  /** The name of the limit that the store is approaching. */
  limit: 'cellsMax' | 'bytesMax' | 'authorBytesMax' | 'authorsMax'
  /** The value of that limit. */
  max: number
  /** How much of the limit is used, in the limit's own unit. */
  used: number
  /** About how much of `used` is history. */
  history: number
  /** A sentence for the log, with the remedies. */
  message: string
}

/** The alarm repeats whenever the history has grown by another twentieth of the limit. */
const steps = 20

export class HistoryWatch {
  #share: HistoryShare = { cells: 0, bytes: 0 }
  /** How many changes the log had stored or dropped when `#share` was estimated. */
  #changes = 0
  #isCheckDue = false
  /** The twentieths of its limit that the history took at the last alarm. */
  reportedSteps = -Infinity

  constructor(private readonly replica: Replica, private readonly onFilling: (filling: Filling) => void) {
    const { cellsMax, bytesMax, authorBytesMax, authorsMax } = replica.limits
    const leastBytes = Math.min(bytesMax, authorBytesMax, cellBytes * Math.min(cellsMax, authorsMax))
    replica.quota.watchGrowth(leastBytes / steps / 4, () => this.#checkSoon())
  }

  /** Takes over the `reportedSteps` of an earlier core on the same journal, so that no alarm repeats. */
  continueFrom(reportedSteps: number): void {
    this.reportedSteps = reportedSteps
  }

  statistics(): { historyCells: number; historyBytes: number } {
    const { log, quota } = this.replica
    // A few changes hardly move the share, so a caller that polls a large store pays little.
    if (log.end + log.drops - this.#changes > log.size >> 8) {
      this.#share = historyShareOf(this.replica, log.arrivals)
      this.#changes = log.end + log.drops
    }
    return { historyCells: Math.round(this.#share.cells * log.size), historyBytes: Math.round(this.#share.bytes * quota.bytes) }
  }

  /** The alarm of the fullest limit that has one now; else null. */
  get filling(): Filling | null {
    const { replica, replica: { log, quota } } = this
    const [fullest = null] = [
      this.#alarmOf('cellsMax', log.size, () => this.statistics().historyCells),
      this.#alarmOf('bytesMax', quota.bytes, () => this.statistics().historyBytes),
      this.#alarmOfShare(),
      this.#alarmOf('authorsMax', log.authorsSize, () => log.authorsSize - 1 - replica.sessions.size)
    ].filter((one) => one !== null).sort((a, b) => b.used / b.max - a.used / a.max)
    return fullest
  }

  /** A start passes hundreds of steps in one turn, and each check may read a sample of the cells. */
  #checkSoon(): void {
    if (this.#isCheckDue) return
    this.#isCheckDue = true
    this.replica.soon(() => this.#reportIfFilling())
  }

  #reportIfFilling(): void {
    this.#isCheckDue = false
    const { filling } = this
    if (filling !== null) this.report(filling, filling.history)
  }

  /** Raises an alarm, unless `amount` is about the same share of its limit as at the last one. */
  report(filling: Filling, amount: number): void {
    const grown = steps * amount / filling.max - this.reportedSteps
    // Far less history than at the last alarm means that the store has shrunk, and now fills again.
    if (grown < 1 && grown > -2) return
    this.reportedSteps = steps * amount / filling.max
    this.onFilling(filling)
  }

  #alarmOfShare(): Filling | null {
    const { replica } = this
    const { authors, part, exemptBytes = 0 } = replica.nameRules.ownShare()
    const used = authors.reduce((sum, { bytes }) => sum + bytes, 0) - exemptBytes
    const estimate = (): number =>
      authors.reduce((sum, { bytes, series }) => sum + bytes * historyShareOf(replica, series).bytes, 0)
    return this.#alarmOf('authorBytesMax', used, () => Math.round(estimate()) - exemptBytes, part)
  }

  /** Writes are refused at `part` of the limit. */
  #alarmOf(limit: Filling['limit'], used: number, estimate: () => number, part = 1): Filling | null {
    const { limits, nameRules, own } = this.replica
    const max = limits[limit]
    const history = used < part * max / 2 ? 0 : estimate()
    if (history <= part * max - used) return null
    const percent = (part: number, whole: number): string => `${Math.round(100 * part / whole)} %`
    const cause = history < used / 100 ? '' : `, and ${percent(history, used)} of that is history`
    const problem = `"${own.host}" uses ${percent(used, max)} of ${limit} ${max}${cause}`
    const end = part === 1 ? 'the limit' : percent(part, 1)
    return { limit, max, used, history, message: `${problem}. At ${end}, ${nameRules.effectOf(limit)}` }
  }
}
