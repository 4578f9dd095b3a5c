/**
 * Lets the heartbeat of a stream speak for its sessions, so that idle ones need no timeouts and few pings.
 *
 * When the stream falls silent, each session stands alone again. It then doubts its peer, and asks for
 * what it has missed, like the session of any store.
 */
import { silentPings } from '../../../lib/base/limits.js'

/** An idle session pings once in so many intervals, which lets an audit find damage. */
const restPingsMin = 12

/** With many sessions, each adds so many intervals. So their pings together do not grow with their number. */
const restPingsEach = 2

/** A session that relies on the stream's heartbeat. */
type Relying = { standAlone(): void }

export class StreamHeartbeat {
  isSilent = false
  /** When the stream was last found silent. */
  noticedAt = -Infinity
  readonly #sessions = new Set<Relying>()

  /**
   * @param heardAt when the stream's last sign of life arrived
   * @param onChange is called when `isSilent` has changed
   */
  constructor(readonly pingMs: number, public heardAt: number, private readonly onChange: () => void) {}

  get silentAt(): number {
    return this.heardAt + silentPings * this.pingMs
  }

  /** The time between two pings of an idle session. */
  get restMs(): number {
    return Math.max(restPingsMin, restPingsEach * this.#sessions.size) * this.pingMs
  }

  add(session: Relying): void {
    this.#sessions.add(session)
  }

  remove(session: Relying): void {
    this.#sessions.delete(session)
  }

  /** Notes a sign of life. A process that was paused has not noticed the silence before it. */
  hear(now: number): void {
    this.check(now)
    this.heardAt = now
    if (!this.isSilent) return
    this.isSilent = false
    this.onChange()
  }

  check(now: number): void {
    if (this.isSilent || now < this.silentAt) return
    this.isSilent = true
    this.noticedAt = now
    for (const session of this.#sessions) session.standAlone()
    this.onChange()
  }
}
