/**
 * Decides how long the first digests of a session wait for the peer's catch-up.
 *
 * Digests that are made halfway through a catch-up differ, so all of them would be sent. But a relay
 * must not put the comparison off by never claiming. So the wait lasts only while changes arrive.
 */
import type { Session } from '../sync/session.js'

/** A frame that comes this share of `pingMs` after the last change shows that the peer has stopped. */
const quietShare = 0.4

/** The wait may last so much longer for each carried author, whose digests take as long on a slow line. */
const authorMs = 250

export class CatchUpWait {
  /** When the session first had nothing else to send. */
  private beganAt = Infinity
  /** How many changes have arrived, and `session.heardAt` after the last of them. */
  private changesIn = -1
  private changedAt = 0

  constructor(private readonly session: Session) {}

  /** Call whenever the session has nothing else to send. */
  note(now: number): void {
    const { counts: { changesIn }, heardAt } = this.session
    this.beganAt = Math.min(this.beganAt, now)
    if (changesIn !== this.changesIn) this.changedAt = heardAt
    this.changesIn = changesIn
  }

  /** Whether the peer is still sending what this host lacked, or has just begun to follow. */
  get isUnderWay(): boolean {
    const { receives, peer, afterSilence } = this.session
    return receives && (peer?.claimed !== true || afterSilence.isOpen) && !this.isQuiet()
  }

  /** Whether time is left. Neither a trickle of changes nor of follows can extend it forever. */
  canWait(now: number): boolean {
    const { counts, peer, replica: { limits } } = this.session
    const carried = Math.min(peer?.vector.size ?? 0, counts.changesIn - counts.duplicates + counts.changesOut)
    return now < this.beganAt + limits.timeoutMs + authorMs * carried
  }

  /** Time alone would not show it, because one frame of changes may take many seconds on a slow line. */
  private isQuiet(): boolean {
    const { heardAt, replica: { limits } } = this.session
    return heardAt >= this.changedAt + quietShare * limits.pingMs
  }
}
