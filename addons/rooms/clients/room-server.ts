/**
 * Serves the clients of one room during one load, and holds the room while it has any.
 *
 * Clients that wait for the load, or for the data of the room's peers, do not hold the room. So a refused
 * client leaves no new room behind. The room's journal has the table of visits, by which a write that
 * is sent again counts once.
 */
import { GossipError, type GossipErrorCode } from '../../../lib/base/errors.js'
import { ignore } from '../../../lib/base/pull.js'
import { FirstSync, type PeerSurvey } from '../../common/first-sync.js'
import type { ClientServer } from '../../client/server/server.js'
import type { Core } from '../../../lib/host/core/core.js'
import { createStore } from '../../../lib/host/store/store.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { turnAway, type Why } from '../../transports/refuse-connection.js'
import type { LoadedStore } from '../loaded-store.js'
import type { Room, Visit } from '../room.js'
import type { Rooms } from '../rooms.js'

/** How long clients wait for the data of a room's peers, before they must dial again. They give up after ten seconds. */
const fetchMs = 5_000

export class RoomServer {
  isHolding = false
  /** Null until the room and the server's code are loaded, and for a group's room. */
  #server: ClientServer | null = null
  #firstSync: FirstSync | null = null
  #isStarted = false
  #waiting: Connection[] = []
  /** Set while the waiting clients wait for the room's peers. Ends that wait. */
  #stopFetching: (() => void) | null = null
  /** Stands for the waiting clients in the room. */
  readonly #visit: Visit = { isOurs: false, isDone: () => false, shut: () => this.#turnAway('close') }

  /**
   * @param isNew whether the room did not exist before these clients
   * @param onSize is called when `size` may have changed
   */
  constructor(
    private readonly rooms: Rooms,
    private readonly room: Room,
    private readonly isNew: boolean,
    private readonly onSize: (server: RoomServer) => void
  ) {}

  /** The clients that are connected, or wait. */
  get size(): number {
    return this.#waiting.length + (this.#server?.size ?? 0)
  }

  add(connection: Connection): void {
    if (this.#isStarted) return this.#admit(connection)
    this.#waiting.push(connection)
    if (this.#waiting.length === 1) {
      this.room.enter(this.#visit)
      this.#start().catch((error: unknown) => {
        this.#turnAway('failed')
        this.rooms.report('error', error, this.room.name)
      })
    }
    this.onSize(this)
  }

  /** Begins the first sync without a client. The peers' own clients may wait for it. */
  relay(store: LoadedStore): void {
    if (this.#firstSync !== null || this.#isOfGroup(store.core)) return
    const firstSync = this.#firstSyncOf(store)
    store.core.attach({ close: this.rooms.streams.fetch(this.room.name) })
    firstSync.review()
  }

  dismiss(): void {
    this.#turnAway('close')
    this.#server?.endAll('close')
  }

  close(): void {
    this.#turnAway('close')
    this.#server?.close()
  }

  async drained(): Promise<void> {
    await this.#server?.drained()
  }

  async #start(): Promise<void> {
    const { room } = this
    // The room itself reports a failed load. Programs without clients do not load their server.
    const [loaded, code] = await Promise.all([room.ready.catch(() => null), import('../../client/server/server.js')])
    if (loaded === null || room.phase === 'gone') return this.#turnAway('failed')
    if (this.#isOfGroup(loaded.core)) return this.#admitAll()
    if (this.#waiting.length === 0) return this.#release()
    this.#server ??= this.#serve(loaded, code.ClientServer)
    if (this.#server.firstSync.isServing) this.#admitAll()
    else if (this.#stopFetching === null) this.#fetch(this.#server)
  }

  /**
   * Asks the peers for the room. The server calls `#admitAll` when it may serve. The data may still
   * be out of date, because a server that has the room stored, but no clients in it, sends its copy
   * without first waiting for its own peers.
   */
  #fetch({ firstSync }: ClientServer): void {
    const { rooms: { streams, time }, room } = this
    const stops = [time.after(fetchMs, () => {
      firstSync.review()
      if (firstSync.isServing) return
      this.#turnAway('sync')
      this.#report(refusedError('ERR_TIMEOUT', 'the room has not caught up with the servers that it is synced with'))
    }, true)]
    this.#stopFetching = () => stops.forEach((stop) => stop())
    stops.push(streams.fetch(room.name))
    firstSync.review()
  }

  #admitAll(): void {
    this.#isStarted = true
    // The room stays for the clients that have waited in vain, or their next wait would begin anew.
    if (this.#waiting.length === 0) return
    for (const connection of this.#waiting.splice(0)) this.#admit(connection)
    this.#release()
  }

  /** Call when the waiting clients are in, or are refused. */
  #release(): void {
    const { rooms, room } = this
    this.#endWait()
    if (this.isNew && room.canGo && room.visits.size === 0) rooms.cache.putAway(room)
  }

  /** A member would show the group's data in clear, and a pub would take writes that are not boxed. */
  #isOfGroup(core: Core): boolean {
    return core.encryption !== undefined || this.room.options.roomDigest === 'vector'
  }

  #firstSyncOf(store: LoadedStore): FirstSync {
    return this.#firstSync ??= new FirstSync(store.core, !store.wasEmpty, () => this.#surveyPeers(store))
  }

  /** The clients of a room that this host has written to do not wait for a lost peer, whether or not it was unloaded since. */
  #surveyPeers({ hasOwnWrites }: LoadedStore): PeerSurvey {
    const peers = this.rooms.streams.surveyPeers(this.room.name)
    const isSkipped = this.#server !== null && hasOwnWrites && peers.lostAt !== null && !peers.isFetching
    return isSkipped ? { ...peers, lostAt: -Infinity } : peers
  }

  #serve(store: LoadedStore, Server: typeof ClientServer): ClientServer {
    const { core } = store
    const { rooms, room: { name, options } } = this
    const server = new Server(createStore({ gossip: core, expireDefault: options.expireDefault }), {
      session: () => undefined,
      send: ignore,
      full: (limit) => this.#report(fullError(`${limit} of the room`)),
      mismatch: (error) => this.#report(error),
      warn: (message) => rooms.report('error', new GossipError('ERR_OPTION', message), name),
      firstSync: this.#firstSyncOf(store),
      serving: () => this.#isStarted || this.#admitAll(),
      left: () => this.#update()
    }, options.random)
    // The application can close the core, which it gets as `gossip`.
    core.attach({ close: () => rooms.isClosed || server.endAll('close') })
    return server
  }

  #admit(connection: Connection): void {
    if (this.#server === null) {
      turnAway(connection, 'right')
      this.#report(refusedError('ERR_RIGHT', 'the room belongs to a private group, which has no clients'))
    } else if (this.room.options.key !== undefined && connection.client !== 'keyless') {
      turnAway(connection, 'key')
      this.#report(refusedError('ERR_KEY', 'the room has a key, and a client has none (accept with keyless: true)'))
    } else this.#server.accept(connection, connection.remoteAddress ?? null)
    this.#update()
  }

  #turnAway(why: Why): void {
    for (const connection of this.#waiting.splice(0)) turnAway(connection, why)
    this.#endWait()
    this.onSize(this)
  }

  #endWait(): void {
    this.#stopFetching?.()
    this.#stopFetching = null
    this.room.leave(this.#visit)
  }

  /** Holds or releases the room. */
  #update(): void {
    const { rooms, room, isHolding: wasHolding } = this
    this.isHolding = (this.#server?.size ?? 0) > 0
    this.onSize(this)
    if (this.isHolding === wasHolding) return
    if (wasHolding) return rooms.cache.release(room)
    room.hold()
    // The room reports a failure, and tries again.
    rooms.loader.shared?.keep(room.name).catch(ignore)
    rooms.streams.opened(room.name)
  }

  #report(error: GossipError): void {
    this.rooms.report('refused', error, this.room.name)
  }
}

export function refusedError(code: GossipErrorCode, problem: string): GossipError {
  return new GossipError(code, `${problem}; a client was refused.`)
}

export function fullError(limit: string): GossipError {
  return refusedError('ERR_FULL', `the limit ${limit} is reached`)
}
