/**
 * Stands for a peer with which this host wants rooms: during one stream, or during all of a connection.
 */
import type { Link } from './link.js'

/**
 * What a peer is to one room.
 *
 * | standing | the peer |
 * |---|---|
 * | `unwanted` | is not asked for this room |
 * | `awaited` | has greeted, or is dialled for the first time |
 * | `refusing` | does not allow the room |
 * | `away` | is dialled again, or has not met the room and is silent, full, or fails to serve it |
 * | `gone` | has lost its stream, and is not dialled |
 *
 * A frozen or full peer becomes `away` only after about ten seconds, so `ready()` of a newly opened
 * room waits that long for it.
 */
export type Standing = 'unwanted' | 'awaited' | 'refusing' | 'away' | 'gone'

/** What a connection adds to its streams. */
export interface Dialling {
  wants(name: string): boolean
  /** Whether a dial has failed, or a stream has ended. */
  hasFailed(): boolean
  isClosed(): boolean
  /** The application has opened a room. */
  opened(name: string): void
}

export class Contact {
  #link: Link | null = null
  #reachedAt: number

  constructor(readonly id: string | null, now: number, readonly dialling: Dialling | null = null) {
    this.#reachedAt = now
  }

  /** When the peer was last heard. If it has never greeted: when this host began to try. */
  get reachedAt(): number {
    return this.#link?.isGreeted === true ? this.#link.heartbeat.heardAt : this.#reachedAt
  }

  /** Null while there is no stream. */
  get link(): Link | null {
    return this.#link?.isEnded === false ? this.#link : null
  }

  get isGone(): boolean {
    return this.link === null && this.dialling?.isClosed() !== false
  }

  /** Whether a room that has arrived goes on expecting the peer when it is gone. A store does that for a stream with an `id`. */
  get isExpectedBack(): boolean {
    return this.id !== null && this.dialling === null
  }

  use(link: Link): void {
    this.#reachedAt = this.reachedAt
    this.#link = link
  }

  standingIn(name: string): Standing {
    const { link, dialling } = this
    if (this.isGone) return 'gone'
    if (dialling !== null && link?.isGreeted !== true) {
      if (!dialling.wants(name)) return 'unwanted'
      return dialling.hasFailed() ? 'away' : 'awaited'
    }
    if (link?.wanting?.list.has(name) !== true) return 'unwanted'
    const { wanting, isAnswering } = link
    if (wanting.sessionOf(name)?.hasRun === true || wanting.parkedSessions.has(name)) return 'awaited'
    const reason = wanting.reasonOf(name)
    if (wanting.isUnavailable(name)) return reason === 'forbidden' ? 'refusing' : 'away'
    const isFull = wanting.isStalled(name) && reason === 'busy'
    return isAnswering && !isFull ? 'awaited' : 'away'
  }
}
