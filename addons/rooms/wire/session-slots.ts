/**
 * Limits how many sessions of a wanting end run at the same time, and chooses those that make way. A
 * session has its slot for one *turn*. A session that the peer keeps needs no slot.
 */
import type { Channel } from './channel.js'
import type { StreamContext } from './context.js'
import type { Outbox } from './outbox.js'
import type { SyncTask } from './sync-task.js'

/** Running sessions are checked in this interval, because that of a held room need never end. */
export const checkMs = 2_500

/** While others wait, an unfinished session may run for so many times `turnMs`. */
const unfinishedTurns = 5
const heldUnfinishedTurns = 10

/** A channel that this end has opened, until the peer's `shut`. `isSlow`: its catch-up needs about its whole turn, or more. */
export type Attempt = {
  readonly channel: Channel
  readonly task: SyncTask
  readonly since: number
  hasLateNews: boolean
  isSlow: boolean
}

export function isUnfinished({ channel, hasLateNews }: Attempt): boolean {
  return hasLateNews || !(channel.isShut ? channel.wasDone : channel.isCaughtUp() && channel.session?.isAsking === false)
}

export class SessionSlots {
  readonly #attempts = new Set<Attempt>()
  /** The sessions that may be open now: `sessionsMax`, or fewer on a slow link. */
  #width: number
  /** While the host closes, the only rooms that still get a turn. */
  #lastRooms: ReadonlySet<string> | null = null

  constructor(private readonly context: StreamContext, private readonly outbox: Outbox) {
    this.#width = context.limits.sessionsMax
  }

  get isFull(): boolean {
    return this.#attempts.size >= this.#width
  }

  get isReserved(): boolean {
    return this.#lastRooms !== null
  }

  reserveFor(names: ReadonlySet<string>): void {
    this.#lastRooms = names
  }

  isOpenTo(name: string): boolean {
    return this.#lastRooms?.has(name) ?? true
  }

  /** The sessions that a closing host needs no more. Each keeps a place at the peer. */
  deliveredAmong(attempts: Iterable<Attempt>): Attempt[] {
    return [...attempts].filter(({ channel }) => !channel.isShut && !this.isOpenTo(channel.name) && channel.isDone())
  }

  begin(attempt: Attempt): void {
    this.#attempts.add(attempt)
  }

  end(attempt: Attempt): void {
    if (this.#attempts.delete(attempt)) this.#width = this.widthAfter(attempt, this.#width)
  }

  /** Asks the peer to keep a session, if its room is held and has caught up. */
  askToKeep(attempt: Attempt | undefined): void {
    const { cache, limits: { keptMax } } = this.context
    if (attempt === undefined || !this.#attempts.has(attempt) || keptMax === 0) return
    const { name, number, isShut, session } = attempt.channel
    if (cache.isHeld(name) && !isShut && session?.isLive === true) this.outbox.say('keep', number)
  }

  /** Takes the peer's agreement, and returns whether it frees a slot. */
  keep(attempt: Attempt): boolean {
    const { keptMax, sessionsMax } = this.context.limits
    if (keptMax === 0 || !this.#attempts.has(attempt)) return false
    this.#attempts.delete(attempt)
    if (!attempt.isSlow) this.#width = Math.min(sessionsMax, this.#width + 1)
    return true
  }

  /** Notes slow sessions. Call it in each `checkMs`, with the number of rooms that wait. */
  check(waiting: number): void {
    const { time, limits: { turnMs, sessionsMax } } = this.context
    for (const attempt of this.#attempts) {
      // The turn may end before the next check.
      attempt.isSlow ||= attempt.channel.isCatchingUp() && time.now() + checkMs - attempt.since >= unfinishedTurns * turnMs
    }
    if (waiting === 0 && this.hasNoBacklog) this.#width = sessionsMax
  }

  /**
   * Chooses the sessions that make way for a waiting room: the finished ones, or else the oldest that
   * has had its turn. On a slow link a catch-up gets a longer turn, unless the waiting room is held.
   *
   * With the default limits, a closed room can therefore wait five minutes for each large room
   * ahead of it.
   */
  sessionsToEnd(now: number, isForHeld: boolean, waiting: number): Attempt[] {
    const { cache, limits: { turnMs, sessionsMax } } = this.context
    const attempts = [...this.#attempts]
    const finished = attempts.filter(({ channel }) => {
      if (channel.isShut) return false
      if (this.#lastRooms !== null) return !this.#lastRooms.has(channel.name)
      return !cache.isHeld(channel.name) && channel.isDone()
    })
    if (finished.length > 0 || attempts.some(({ channel }) => channel.isShut)) return finished
    const served = attempts.filter(({ channel, since }) => now - since >= turnMs && channel.isDone())
    if (served.length > 0) return served.slice(0, Math.max(1, waiting))
    return attempts.filter(({ channel, since }) => {
      const turns = cache.isHeld(channel.name) ? heldUnfinishedTurns : unfinishedTurns
      const stretch = isForHeld || !channel.isCatchingUp() ? 1 : sessionsMax / this.#width
      return now - since >= stretch * turns * turnMs
    }).slice(0, 1)
  }

  /**
   * Fits the number of sessions to the link. If too many share a slow one, each is ended while its
   * frames are on their way, and the next session sends those again.
   */
  private widthAfter({ channel, isSlow }: Attempt, width: number): number {
    if (isSlow) return channel.wasDone ? width : Math.ceil(width / 2)
    return channel.wasDone ? Math.min(this.context.limits.sessionsMax, width + 1) : width
  }

  private get hasNoBacklog(): boolean {
    return [...this.#attempts].every(({ channel }) => channel.hasRun && !channel.isCatchingUp())
  }
}
