/**
 * Gives a room in memory the `authorize` and `key` that `options` returns now.
 *
 * `options` may have read the rights at the load, and a room can stay in memory for months. Its other
 * results cannot change without a load.
 */
import { ignore } from '../../lib/base/pull.js'
import { isGroupRoom, onlyBoxes } from '../../lib/host/core/group-part.js'
import type { LoadedStore } from './loaded-store.js'
import type { Room } from './room.js'
import type { Rooms } from './rooms.js'

/** After `options` has failed, it is called again in this interval. */
const retryMs = 5_000

export class RightsReview {
  /** The rooms that wait for `options`, each with whether a later review has outdated that call. */
  readonly #asking = new Map<Room, boolean>()
  /** The rooms that admit no peer because `options` has failed, each with a function that cancels its retry. */
  readonly #locked = new WeakMap<Room, () => void>()

  constructor(private readonly rooms: Rooms) {}

  begin(room: Room): void {
    const isAsking = this.#asking.has(room)
    this.#asking.set(room, isAsking)
    if (!isAsking) void this.#run(room)
  }

  async #run(room: Room): Promise<void> {
    const store = room.store ?? await room.ready.catch(ignore)
    do {
      this.#asking.set(room, false)
      this.#locked.get(room)?.()
      if (store === undefined || this.#isGone(room)) break
      await this.#renew(room, store).catch((error: unknown) => this.#lock(room, store, error))
    } while (this.#asking.get(room) === true)
    this.#asking.delete(room)
  }

  async #renew(room: Room, store: LoadedStore): Promise<void> {
    const { authorize, key, signed } = await room.askOptions()
    if (this.#isGone(room)) return
    // The application may keep the `signed` of its last call, for `follow`.
    signed?.forwardTo(room.options.signed)
    const hasNewKey = store.core.encryption === undefined && JSON.stringify(key) !== JSON.stringify(room.options.key)
    if (!hasNewKey && authorize === room.options.authorize && !this.#locked.has(room)) return
    if (hasNewKey) {
      // These sessions begin again without an error.
      for (const visit of [...room.visits]) visit.shut()
      store.setKey(key)
    }
    store.setAuthorize(authorize)
    room.noteAccess({ authorize, key })
    const wasLocked = this.#locked.delete(room)
    if (wasLocked || hasNewKey) this.rooms.streams.changed(room.name)
  }

  /** The rights are unknown, so the room admits no peer, as after a failed load. */
  #lock(room: Room, store: LoadedStore, error: unknown): void {
    const { rooms } = this
    if (this.#isGone(room) || isGuardedByTicket(room)) return
    if (room.canGo) return rooms.cache.putAway(room)
    const wasLocked = this.#locked.has(room)
    this.#locked.set(room, rooms.time.after(retryMs, () => this.begin(room), true))
    store.setAuthorize(() => false)
    if (!wasLocked) rooms.report('error', error, room.name)
  }

  #isGone(room: Room): boolean {
    return room.phase === 'gone' || this.rooms.isClosed
  }
}

/** Whether only its ticket guards a room. `options` fails once an application has forgotten the group, which is no fault. */
function isGuardedByTicket({ name, options }: Room): boolean {
  return isGroupRoom(name) && (options.authorize ?? onlyBoxes) === onlyBoxes
}
