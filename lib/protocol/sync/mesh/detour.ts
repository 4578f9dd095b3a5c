/**
 * Times a *detour*, in which another peer sends an author's changes in place of a late one.
 *
 * The cause may be this host's own full line, where a detour only adds load. So the other peer is pinged
 * beforehand, and a late echo postpones the detour.
 *
 * That guess can be wrong, so a detour has two steps. The late sender is told to hold back, and is pinged.
 * The other peer is asked at that echo, when nothing is on its way any more. A needless detour then
 * costs a pause, and no copy. If the echo is far too late, the guess was right, and the wait ends.
 *
 * A sender that is *quiet* has nothing on its way, so the other peer is asked immediately. So it is
 * after a *relapse*: a source that is late again soon after a detour probably has too narrow a link.
 */
import type { Session } from '../session.js'

/** How long a stated change is awaited from a quiet sender, and how often the waits are checked. */
export const graceMs = 50

/** TCP repairs a loss within this time and two round trips. */
export const stallMs = 200

/** How long after its timeout the echo of a late sender is awaited. A narrow link may trickle for many seconds. */
const echoMs = 600

/** A longer round trip counts as this long. */
const farMs = 1_000

/** A full line loses packets. TCP may take this many times as long as the line's queue to repair that and catch up. */
const queueFactor = 8

/** The longest such wait. Jitter looks like a queue too, and a source that is really too slow piles up changes. */
const postponedMsMax = 2_000

/** A further detour waits this many times as long. That backoff fades within `backoffMs`. */
const backoffFactor = 4
const backoffMs = 30_000

/** Each step of a detour may last this many times as long as the wait before it, up to `backoffMs`. */
const stayFactor = 25

/** After each relapse, a detour lasts `backoffFactor` times as long, up to this time. */
const stayMsMax = 120_000

export class Detour {
  /** Whether `via` has sent one of the author's changes. */
  private hasBrought = false
  /** The timestamp of the last ping to `leaves` before this detour. */
  private readonly pingAt: number
  private stayMs: number
  private endedAt = -Infinity

  /**
   * @param leaves the late sender; null once `via` is asked
   * @param waitedMs how long the missing change was awaited
   * @param at when the current step began
   */
  constructor(readonly via: Session, public leaves: Session | null, private readonly waitedMs: number, private at: number) {
    this.pingAt = leaves?.heartbeat.sentAt ?? 0
    this.stayMs = Math.min(stayFactor * waitedMs, backoffMs)
  }

  /** Returns a detour if the source is late with a change that `via` stated at `since`; otherwise null. */
  static from(source: Session, via: Session, since: number, now: number): Detour | null {
    const waitedMs = now - since
    if (now >= source.heartbeat.heardAt + timeoutOf(source))
      return waitedMs < graceMs ? null : new Detour(via, null, waitedMs, now)
    return waitedMs < lateMsOf(source) ? null : new Detour(via, source, waitedMs, now)
  }

  /** Like `from`, if this detour's peer is late too. That peer first needs a round trip. */
  next(via: Session, since: number, now: number): Detour | null {
    if (now >= this.at + backoffMs) return Detour.from(this.via, via, since, now)
    const waitedMs = now - Math.max(since, this.at + lengthOf(this.via))
    // A peer that talks, but brings nothing, is quiet too. So it cannot keep the route by false statements.
    const heardAt = this.hasBrought ? this.via.heartbeat.heardAt : Math.min(this.at, this.via.heartbeat.heardAt)
    if (isLongQuiet(this.via, heardAt, now)) return waitedMs < graceMs ? null : new Detour(via, null, waitedMs, now)
    const patienceMs = backoffFactor * this.waitedMs * (1 - (now - this.at) / backoffMs)
    return waitedMs < Math.max(lateMsOf(this.via), patienceMs) ? null : new Detour(via, this.via, waitedMs, now)
  }

  /**
   * Whether this detour must not begin yet, because this host's own line may be why `sender` is late with a
   * change that `via` stated at `since`. A queue on that line delays the echo of `via` too.
   */
  isPremature(sender: Session, since: number): boolean {
    const { at, via, via: { heartbeat: { echoedTo, queueMs } } } = this
    if (isLongQuiet(sender, sender.heartbeat.heardAt, at)) return false
    // The echo of a distant peer takes too long even on a clear line.
    const awaitsEcho = echoedTo < since && since + lengthOf(via) <= at + stallMs
    return at < since + Math.min(awaitsEcho ? Infinity : queueFactor * queueMs, postponedMsMax)
  }

  /** Call when a session has brought one of the author's changes. */
  brought(session: Session): void {
    this.hasBrought ||= session === this.via
  }

  /** Whether the first step is over, because the late sender has echoed, or has taken too long for that. */
  canAsk(now: number): boolean {
    const { leaves } = this
    if (leaves === null) return false
    const { echoedTo, heardAt } = leaves.heartbeat
    const isEchoLate = now >= this.at + timeoutOf(leaves) + echoMs
    return echoedTo > this.pingAt || isEchoLate || isLongQuiet(leaves, heardAt, now) || this.isOver(now)
  }

  /** Begins the second step. */
  ask(now: number): void {
    this.leaves = null
    this.at = now
  }

  isOver(now: number): boolean {
    return now >= this.at + this.stayMs
  }

  end(now: number): void {
    this.endedAt = now
  }

  /** Call at the start, with the route's last detour that has ended. Handles a relapse. */
  follow(ended: Detour): void {
    if (this.at >= ended.endedAt + backoffMs) return
    this.leaves = null
    this.stayMs = Math.max(this.stayMs, Math.min(backoffFactor * ended.stayMs, stayMsMax))
  }
}

/** The length of a link: 1, and its shortest round trip in milliseconds. */
export function lengthOf({ heartbeat }: Session): number {
  return 1 + Math.floor(Math.min(heartbeat.rttMinMs, farMs))
}

/** The last round trip would include the lateness, so a slow sender would never be late. */
function lateMsOf(session: Session): number {
  return stallMs + 2 * lengthOf(session)
}

/** A ping waits behind the changes, so this grows with what a needless detour would send twice. */
function timeoutOf({ heartbeat }: Session): number {
  return stallMs + 2 * (heartbeat.rttMs ?? 0)
}

/** Most streams hear only whole frames. So if a second sender seems quiet too, the frames may just be large. */
function isLongQuiet(session: Session, heardAt: number, now: number): boolean {
  return now >= heardAt + backoffFactor * timeoutOf(session)
}
