/**
 * Defines all that a layer above rooms may use beyond their public calls. Groups stand on it, and
 * test/repository/layers.ts keeps them from reaching further.
 */
import { ignore } from '../../../lib/base/pull.js'
import type { Store } from '../../../lib/host/store/store.js'
import { measure, pauseJournal, type Measure, type Vector } from '../loads/writes.js'
import type { RoomsStreamOptions } from '../options.js'
import type { OpenRoom, Rooms } from '../rooms.js'
import type { RoomsStream } from '../wire/rooms-stream.js'
import { RoomsPeer } from './peer.js'

export type { Measure, Vector } from '../loads/writes.js'
export type { RoomsStream }

type PublicCall = 'host' | 'on' | 'has' | 'names' | 'drop' | 'rename' | 'review' | 'connect' | 'createStream' | 'close'

/** The calls of rooms that need no port. */
export type RoomCalls = Pick<Rooms<Store>, PublicCall>

export type StoreHooks = {
  /** Runs before each write, and throws to refuse it. */
  guard?: ((store: { readonly isClosed: boolean }) => void) | undefined
  /** Runs at the first call of the store's `close`. */
  onClose: () => void
}

export class RoomsPort {
  readonly #rooms: Rooms<Store>

  constructor(rooms: Rooms<Store>) {
    this.#rooms = rooms
  }

  get calls(): RoomCalls {
    return this.#rooms
  }

  /** Like `rooms.open`. */
  async open(name: string, { guard, onClose }: StoreHooks): Promise<OpenRoom<Store>> {
    const store = await this.#rooms.lend(name, onClose)
    if (guard !== undefined) store.guardWrites(() => guard(store))
    return store
  }

  /** Call it in a listener of `close`, so that the microtasks queued by then can still write. */
  expectCleanups(): void {
    this.#rooms.expectCleanups()
  }

  /** Whether a room is in memory, or is being loaded. */
  isInMemory(name: string): boolean {
    return this.#rooms.cache.find(name) !== undefined
  }

  /** Whether a room is known to be closed, with all its changes on the disk. */
  isAtRest(name: string): boolean {
    return !this.isInMemory(name) && this.#rooms.cache.digest(name) !== ''
  }

  /** The last writes of some hosts to a room; null unless the room is loaded. It causes no load. */
  measure(name: string, isChosen: (host: string) => boolean): Measure | null {
    const store = this.#rooms.cache.find(name)?.store
    return store ? measure(store.core, isChosen) : null
  }

  /**
   * Keeps the later changes of a loaded room from the disk and from all peers, until the returned
   * function is called. Its stores cannot finish closing meanwhile.
   */
  pause(name: string): () => void {
    const store = this.#rooms.cache.find(name)?.store
    return (store && pauseJournal(store.core)) ?? ignore
  }

  /** Creates a stream to other rooms of this device. Their acknowledgements do not count for `settled`. */
  createLocalStream(options: RoomsStreamOptions): RoomsStream {
    return this.#rooms.streams.create({ ...options, isLocal: true })
  }

  /** Watches the other end of a stream. `onProgress` is called whenever an answer of the result may have changed. */
  watchPeer(stream: RoomsStream, onProgress: () => void): RoomsPeer {
    stream.watch(onProgress)
    return new RoomsPeer(this.#rooms, stream)
  }

  /** Calls `onEnd` at the end of each session of a stream, with the last answer of `RoomsPeer.lacking`. */
  watchSessionEnds(stream: RoomsStream, onEnd: (name: string, lacking: Vector) => void): void {
    stream.link.watchShuts(({ name, session }) => onEnd(name, session?.writes.lacking() ?? {}))
  }
}
