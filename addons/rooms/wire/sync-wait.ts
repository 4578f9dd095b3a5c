/**
 * Tracks whether some rooms have got in sync with a stream's peer, with all writes so far. Later writes
 * do not hold that up.
 */
import type { RoomSession } from '../room-session.js'
import type { WantingEnd } from './wanting-end.js'

export class SyncWait {
  /** The rooms that are not there yet. */
  readonly left: Set<string>
  readonly #marks = new WeakMap<RoomSession, () => boolean>()

  constructor(readonly end: WantingEnd, names: Iterable<string>) {
    this.left = new Set(names)
  }

  /** Crosses off the rooms that are there, or no longer pending. Returns whether none is left. */
  review(isPending: (name: string) => boolean): boolean {
    for (const name of this.left) {
      if (isPending(name)) this.#crossOffIfAcknowledged(name)
      else this.left.delete(name)
    }
    return this.left.size === 0
  }

  /** The first look at a session fixes which writes its peer must acknowledge. */
  #crossOffIfAcknowledged(name: string): void {
    const session = this.end.sessionOf(name)
    if (session === null) return
    const isReached = this.#marks.get(session) ?? session.mark()
    this.#marks.set(session, isReached)
    if (isReached()) this.left.delete(name)
  }
}
