/**
 * Tells a peer this host's time, and how full this host is, if the peer's hello asks for that.
 *
 * A host that cannot read a change cannot refuse its stamp, nor say what is history. With these
 * figures, the writer does both itself.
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

  /** Adds the field `gauge` to a `have`, if it is due. Only a peer that may read all gets a gauge. */
  tell(have: Have): void {
    const { session, session: { replica } } = this
    const getsGauge = session.peer?.greeting.features.has(gaugeFeature) === true && session.options.send && !session.withholds
    if (session.signed !== null || !getsGauge) return
    const { clock, quota: { bytes }, limits: { bytesMax } } = replica
    const now = Math.floor(clock())
    const hasGrown = Math.abs(bytes - this.toldBytes) >= stepShare * bytesMax
    if (Math.abs(now - this.toldAt) < stepMs && !hasGrown) return
    this.toldAt = now
    this.toldBytes = bytes
    have.gauge = [now, Math.ceil(bytes), bytesMax]
  }
}
