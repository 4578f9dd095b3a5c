/**
 * Tells a peer this host's time, and how full this host is, if the peer's hello asks for that.
 *
 * A host that cannot read a change cannot refuse its stamp, nor say what is history. With these
 * figures, the writer does both itself.
 *
 * Other peers get only the time, and only while this host holds a value with an expiry. A peer whose clock is
 * ahead then begins no new use of a value that has not expired here (sync/peer-clock.ts).
 */
import type { Have } from '../../wire/message.js'
import type { Session } from '../session.js'

export const gaugeFeature = 'gauge'

/** The figures are told again once they have moved by this much: in time, or as a share of `bytesMax`. */
const stepMs = 30_000
const stepShare = 0.01

export class GaugeSender {
  private toldAt = -Infinity
  private toldBytes = 0

  constructor(private readonly session: Session) {}

  /** Adds the field `gauge` or `now` to a `have`, if it is due. Only a peer that may read all gets a gauge. */
  tell(have: Have): void {
    const { session, session: { replica } } = this
    const getsGauge = session.peer?.greeting.features.has(gaugeFeature) === true && session.options.send && !session.withholds
    if (session.signed !== null || (!getsGauge && replica.lifetimes.size === 0)) return
    const { clock, quota: { bytes }, limits: { bytesMax } } = replica
    const now = Math.floor(clock())
    const hasGrown = getsGauge && Math.abs(bytes - this.toldBytes) >= stepShare * bytesMax
    if (Math.abs(now - this.toldAt) < stepMs && !hasGrown) return
    this.toldAt = now
    this.toldBytes = bytes
    if (getsGauge) have.gauge = [now, Math.ceil(bytes), bytesMax]
    else have.now = now
  }
}
