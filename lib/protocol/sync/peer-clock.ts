/**
 * Tracks how far this host's clock is ahead of one peer's. vectors/gauge.ts tells the time.
 */
import type { Heartbeat } from './heartbeat.js'

export class PeerClock {
  /** The lead when the peer last told its time. */
  private readonly toldLeadMs: number
  /** The peer's time of day minus the sessions' clock, at most. */
  private readonly offsetMs: number

  /** The peer has sent `told` after the last ping that it has echoed. So a slow line is not taken for a wrong clock. */
  constructor(told: number, date: number, { beganAt, echoedTo, heardAt }: Heartbeat) {
    this.offsetMs = told - Math.max(echoedTo, beganAt)
    this.toldLeadMs = date - heardAt - this.offsetMs
  }

  /**
   * The least lead that is certain. It shrinks as soon as this host's clock is set back. It grows only when the
   * peer tells its time again, because the sessions' clock may stand still while a machine sleeps.
   */
  leadMs(date: number, now: number): number {
    return Math.min(this.toldLeadMs, date - now - this.offsetMs)
  }
}
