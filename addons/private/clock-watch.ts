/**
 * Raises the alarm `clock` when a member's clock differs from its pub's.
 */
import type { Core } from '../../lib/host/core/core.js'

const units = [['years', 365 * 86_400_000], ['days', 86_400_000], ['hours', 3_600_000], ['minutes', 60_000]] as const

export class ClockWatch {
  /** The difference of the last alarm; 0 if the clocks have agreed since. */
  #aheadMs = 0

  constructor(private readonly core: Core) {}

  /**
   * Call at the start of a session. Returns the listener for the pub's time.
   *
   * A frame can wait for hours, as in a frozen tab. So the pub's time proves a fast clock only if it
   * lies before the session's start, and only the first one is compared.
   */
  begin(): (pubNow: number) => void {
    const beganAt = this.core.clock()
    let isCompared = false
    return (pubNow) => {
      if (isCompared) return
      isCompared = true
      const now = this.core.clock()
      this.#note(Math.round(pubNow > now ? now - pubNow : Math.max(0, Math.min(beganAt, now) - pubNow)))
    }
  }

  #note(aheadMs: number): void {
    const { core, core: { replica: { limits: { skewMsMax } } } } = this
    if (Math.abs(aheadMs) <= skewMsMax) this.#aheadMs = 0
    if (Math.abs(aheadMs - this.#aheadMs) <= skewMsMax) return
    this.#aheadMs = aheadMs
    core.notify('clock', { aheadMs, message: messageOf(aheadMs) })
  }
}

function messageOf(aheadMs: number): string {
  const ms = Math.abs(aheadMs)
  const [unit, unitMs] = units.find(([, one]) => ms >= 1.5 * one) ?? ['seconds', 1_000]
  return `This device's clock is about ${Math.round(ms / unitMs)} ${unit} ${aheadMs > 0 ? 'ahead of' : 'behind'} the server's. ` +
    'Edits may take effect in the wrong order, and entries may expire at the wrong time. ' +
    "Check the device's date, time and time zone. If they are right, tell the server's operator."
}
