/**
 * Keeps the parked sessions of a wanting end: at most one for each room.
 */
import type { RoomCache } from '../room-cache.js'
import type { Channel } from './channel.js'
import type { ParkedSession } from './parked-session.js'
import type { WantingEnd } from './wanting-end.js'

export class ParkedSessions {
  readonly #byName = new Map<string, ParkedSession>()

  constructor(private readonly cache: RoomCache, private readonly end: Pick<WantingEnd, 'news' | 'sessionOf'>) {}

  get(name: string): ParkedSession | undefined {
    return this.#byName.get(name)
  }

  has(name: string): boolean {
    return this.#byName.has(name)
  }

  names(): Iterable<string> {
    return this.#byName.keys()
  }

  /** Takes over the session of a channel that is being shut, if its room is held. */
  adopt(channel: Channel): void {
    const { name } = channel
    if (!this.cache.isHeld(name) || this.has(name)) return
    const parked = channel.park({
      spoke: () => (this.cache.isHeld(name) ? this.end.news(name) : this.get(name)?.end()),
      ended: () => {
        this.#byName.delete(name)
        this.end.sessionOf(name)?.setHidden(false)
      }
    })
    if (parked !== null) this.#byName.set(name, parked)
  }
}
