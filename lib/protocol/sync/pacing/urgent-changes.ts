/**
 * Finds the changes that a pause could lose, so that the pause ends in time (send-pacer.ts).
 *
 * In a proxy's buffer, a change is safe. In the store it can expire, and an event can be dropped
 * from a full event buffer, or once the peer counts as silent.
 */
import { eventKind } from '../../kinds/event.js'
import type { Change } from '../../log/change.js'
import { endsAt } from '../../replica/lifetime.js'
import type { Session } from '../session.js'

/** A change may wait for this fraction of its remaining lifetime. It needs the rest for its way. */
const lifetimeFraction = 1 / 4

/** An event leaves this long before the peer would count as silent, because a timer can be late. */
const silenceMarginMs = 200

export class UrgentChanges {
  /** The log positions between which the changes were checked during this pause. */
  private from = Infinity
  private to = 0
  private hasWaitingEvent = false

  constructor(private readonly session: Session) {}

  /** Returns how long the changes may wait that have joined the backlog since the last call. */
  check(): number {
    const { number, replica, replica: { log }, sender: { backlog } } = this.session
    // The peer has asked for changes, for example for missing events.
    if (!backlog.caughtUp) return 0
    // A release of held-back changes sets the cursor back.
    if (backlog.cursor < this.from) this.to = backlog.cursor
    const clock = replica.clock()
    let waitMs = Infinity
    log.arrivals.after(Math.max(this.to, backlog.cursor), (change) => {
      if (change.from === number) return true
      if (change.name.kind === eventKind) this.hasWaitingEvent = true
      waitMs = Math.min(waitMs, this.waitMsOf(change, clock))
      return waitMs > 0
    })
    this.from = backlog.cursor
    this.to = log.end
    if (!this.hasWaitingEvent) return waitMs
    // The peer's own events fill the buffer too, and can push a waiting event out.
    return this.isBufferTight() ? 0 : Math.min(waitMs, this.msUntilSilence())
  }

  private waitMsOf({ name }: Change, clock: number): number {
    return (endsAt(name) - clock) * lifetimeFraction
  }

  private msUntilSilence(): number {
    const { silentAt, pulledAt } = this.session.heartbeat
    return silentAt - silenceMarginMs - pulledAt
  }

  private isBufferTight(): boolean {
    const { eventBuffer, limits } = this.session.replica
    return (eventBuffer?.bytes ?? 0) > limits.bufferBytesMax / 2
  }
}
