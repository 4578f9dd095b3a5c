/**
 * Lets a closed group stay `saved` during a short fetch.
 *
 * The pub cannot tell a heartbeat from data, so it announces both as news. Each heartbeat of each
 * member would otherwise show the group as `syncing`.
 */
import type { RoomsPeer } from '../../rooms/port/peer.js'
import type { GroupsContext } from '../context.js'
import type { HeldJournal } from '../tabs/held-journal.js'

const fetchMsMax = 2_000

export class SyncingGracePeriod {
  #peer: RoomsPeer | undefined
  /** The rooms that were in sync with `#peer`, and not opened since. Each has the instant at which its fetch is long. */
  readonly #longAt = new Map<string, number>()

  constructor(private readonly context: GroupsContext, private readonly journal: HeldJournal) {
    journal.onOpen = (room) => void this.#longAt.delete(room)
  }

  /** Whether a room was in sync with this peer a moment ago, and has been closed since. */
  covers(peer: RoomsPeer, room: string): boolean {
    return peer === this.#peer && this.context.time.now() < (this.#longAt.get(room) ?? -Infinity)
  }

  review(peer: RoomsPeer | undefined): void {
    const { context, journal } = this
    if (peer !== this.#peer) this.#longAt.clear()
    this.#peer = peer
    if (peer === undefined) return
    const survey = peer.survey()
    for (const { room } of context.catalog.value.groups) {
      if (journal.isOpen(room)) continue
      if (survey.isInSync(room)) this.#longAt.set(room, Infinity)
      else if (this.#longAt.get(room) === Infinity) {
        const longAt = context.time.now() + fetchMsMax
        this.#longAt.set(room, longAt)
        context.reviewAt(longAt)
      }
    }
  }
}
