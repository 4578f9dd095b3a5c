/**
 * Says how each wanted room stands at the other end of one stream. No question loads a room.
 *
 * A room without a session is judged by the stream: equal digests, or a session that has finished.
 * A room with a session is judged by the peer's version vector. groups/pub/sent-writes.ts
 * compares these answers in a table.
 */
import { obstacleOf } from '../connect.js'
import type { PendingReason, PendingRoom } from '../events.js'
import { isData, isDataOrEvent, type Vector } from '../loads/writes.js'
import type { RoomSession } from '../room-session.js'
import type { Rooms } from '../rooms.js'
import type { RoomsStream } from '../wire/rooms-stream.js'

/** The state of all rooms at one instant. Use it only in the turn in which it was made. */
export interface Survey {
  /** The room's row of `pending()`, if it has one. */
  pendingOf(name: string): PendingRoom | null
  /** Whether the peer has all data of the room, whatever this host lacks or refuses. */
  isDelivered(name: string): boolean
  /** Whether each end has all data and events of the other. */
  isInSync(name: string): boolean
}

export class RoomsPeer {
  readonly #rooms: Rooms
  readonly #stream: RoomsStream

  constructor(rooms: Rooms, stream: RoomsStream) {
    this.#rooms = rooms
    this.#stream = stream
  }

  get isOpen(): boolean {
    return !this.#rooms.isClosed && this.#rooms.streams.open.has(this.#stream)
  }

  /** Whether the stream is open, and the peer's greeting has arrived. */
  get isGreeted(): boolean {
    return this.isOpen && this.#stream.isGreeted
  }

  /** Whether the two ends have the same changes in all wanted rooms. */
  get isEqual(): boolean {
    return this.#stream.isSynced && this.#stream.pending().length === 0
  }

  /** Ends the stream after the frames that wait. */
  close(): void {
    this.#stream.close()
  }

  survey(): Survey {
    const pending = new Map(this.#stream.pending().map((row) => [row.name, row]))
    const isEqual = (name: string): boolean => !pending.has(name) && this.#isTracked(name)
    return {
      pendingOf: (name) => pending.get(name) ?? null,
      isDelivered: (name) => isEqual(name) || this.#hasAll(name, isData),
      isInSync: (name) => isEqual(name) || (this.isReceived(name) && this.#hasAll(name, isDataOrEvent))
    }
  }

  /** Why a room is not in sync, apart from the comparison of its digest; null if it is. */
  reasonOf(name: string): PendingReason | null {
    return this.#stream.link.wanting?.reasonOf(name) ?? null
  }

  /** Why waiting alone may not bring a room in sync. */
  errorOf(pending: PendingRoom): Error | null {
    const { wanting } = this.#stream.link
    return pending.error ?? (wanting && obstacleOf([pending], wanting))
  }

  /** Null until the room's running session has caught up. `refused` has the codes with which this host refuses changes. */
  fetched(name: string): { refused: string[] } | null {
    const session = this.#sessionOf(name)
    return session?.isLive ? { refused: session.writes.refused } : null
  }

  /** Whether a running session has brought all that the peer has of a room. */
  isReceived(name: string): boolean {
    const session = this.#sessionOf(name)
    return session !== null && session.isLive && !session.isAsking && session.writes.canReceive
  }

  /** Whether a session runs, in which only time keeps this host's writes from the peer. */
  isSending(name: string): boolean {
    return this.#sessionOf(name)?.writes.canSend ?? false
  }

  /** Each author's last write, if the peer lacks it. Only data from before the running session counts. */
  lacking(name: string): Vector {
    return this.#sessionOf(name)?.writes.lacking() ?? {}
  }

  /**
   * Returns a test of whether a running session has delivered a room's data and events. Only the
   * writes up to the first test in that session count.
   */
  awaitDelivery(name: string): () => boolean {
    const marks = new WeakMap<RoomSession, () => boolean>()
    return () => {
      const session = this.#sessionOf(name)
      if (session === null) return false
      const isDelivered = marks.get(session) ?? session.writes.mark(isDataOrEvent)
      marks.set(session, isDelivered)
      return isDelivered()
    }
  }

  /** Whether `pending()` would list the room if it differed. The stream hears of a write only after its turn. */
  #isTracked(name: string): boolean {
    const isWanted = this.#stream.link.wanting?.list.has(name) ?? false
    return this.isGreeted && isWanted && !this.#rooms.cache.find(name)?.hasNews
  }

  #hasAll(name: string, counts: typeof isData): boolean {
    return this.#sessionOf(name)?.writes.isDelivered(counts) ?? false
  }

  #sessionOf(name: string): RoomSession | null {
    return this.#stream.link.wanting?.sessionOf(name) ?? null
  }
}
