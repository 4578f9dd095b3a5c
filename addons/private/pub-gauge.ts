/**
 * Keeps what the pub of one session has said of its time and space, and warns when it is filling.
 *
 * A pub can lie here. So the figures set no clock, and change no stored value.
 */
import type { Core } from '../../lib/host/core/core.js'
import type { Gauge } from '../../lib/protocol/wire/message.js'
import { defaultBytesMax } from './pub-room-options.js'

/** A pub cannot tell tombstones from values, so all that it holds counts toward the alarm. */
const fillingPercent = 50

export class PubGauge {
  /** A pub need not have the feature `gauge`. Its room then counts as one of the default size. */
  max = defaultBytesMax
  used: number
  /** The pub's clock minus this host's monotonic one. */
  #offsetMs: number | null = null
  #percent = 0

  constructor(private readonly core: Core, private readonly onTime: (now: number) => void) {
    this.used = core.replica.quota.bytes
  }

  /** The time at the pub; null unless the pub has told it. */
  get now(): number | null {
    return this.#offsetMs === null ? null : this.core.time.now() + this.#offsetMs
  }

  take([now, used, max]: Gauge): void {
    const { time, history, replica } = this.core
    this.#offsetMs = now - time.now()
    this.used = used
    this.max = max
    this.onTime(now)
    const percent = Math.floor(100 * used / max)
    replica.quota.isPeerFilling = percent >= fillingPercent
    if (percent === this.#percent || percent < fillingPercent) return
    this.#percent = percent
    const message = `the group of "${replica.own.host}" uses ${percent} % of its pub's bytesMax ${max}. ` +
      'At the limit, the pub refuses writes. Delete large values, raise the limit at the pub, or renew the group.'
    history.report({ limit: 'bytesMax', max, used, history: Math.min(used, history.statistics().historyBytes), message }, used)
  }

  /** Counts bytes that are on their way to the pub, until its next figures. */
  add(bytes: number): void {
    this.used += bytes
  }
}
