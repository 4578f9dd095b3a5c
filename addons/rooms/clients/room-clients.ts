/**
 * Implements `rooms.accept`: checks each client against the host's limits, and hands it to the
 * `RoomServer` of its room.
 */
import { reportable, shown, wrongOption, type GossipError } from '../../../lib/base/errors.js'
import { checkOptions, flag, hasCalls, text } from '../../../lib/base/option-rules.js'
import { subprotocol } from '../../client/messages.js'
import { copyOfCarrier, type Connection } from '../../../lib/transport/connection.js'
import { turnAway } from '../../transports/refuse-connection.js'
import { duplexOf, type WebSocketLike } from '../../transports/websocket.js'
import { isRoomName } from '../options.js'
import type { Room } from '../room.js'
import type { Rooms } from '../rooms.js'
import type { Sharing } from '../storage/shared-storage.js'
import { LoadPace } from '../wire/load-pace.js'
import type { AcceptedSocket, AcceptOptions, Clients } from './options.js'
import { fullError, refusedError, RoomServer } from './room-server.js'

/** The `readyState` of an open WebSocket. */
const open = 1

export class RoomClients implements Clients {
  size = 0
  /** A room server lasts as long as its room stays in memory, also without clients. */
  readonly #servers = new WeakMap<Room, RoomServer>()
  /** The room servers that have clients, each with its part of `size`. */
  readonly #inUse = new Map<RoomServer, number>()
  readonly #pace: LoadPace
  #closed: RoomServer[] = []

  constructor(private readonly rooms: Rooms) {
    this.#pace = new LoadPace(rooms.limits.allLoadsPerSecondMax)
  }

  accept(name: string, socket: AcceptedSocket, options: AcceptOptions): void {
    checkOptions(options, { user: text, address: text, create: flag, keyless: flag }, 'accept')
    const connection = connectionOf(socket)
    if (connection === null) return
    if (this.rooms.isClosed) return turnAway(connection, 'close')
    const { user = connection.user, address = connection.remoteAddress, keyless, create = false } = options
    const client: Connection = { ...connection, user, remoteAddress: address, client: keyless === true ? 'keyless' : 'default' }
    const { shared } = this.rooms.loader
    const refusal = refusalOf(name, socket)
    if (refusal !== null) this.#refuse(name, client, refusal)
    else if (shared === null) this.#place(name, client, create, this.rooms.has(name))
    else void this.#placeAfterRead(name, client, create, shared)
  }

  relay(name: string): void {
    const room = this.rooms.cache.find(name)
    if (room?.store?.wasEmpty === true) this.#serverFor(room, false).relay(room.store)
  }

  holdsOf(name: string): number {
    return this.#serverOf(name)?.isHolding === true ? 1 : 0
  }

  dismiss(name: string): void {
    this.#serverOf(name)?.dismiss()
  }

  close(): void {
    this.#closed = [...this.#inUse.keys()]
    for (const server of this.#closed) server.close()
  }

  drained(): Promise<unknown> {
    return Promise.all(this.#closed.map((server) => server.drained()))
  }

  #serverOf(name: string): RoomServer | undefined {
    const room = this.rooms.cache.find(name)
    return room && this.#servers.get(room)
  }

  /** Other servers may have created the room, or written to it. The client counts while it waits. */
  async #placeAfterRead(name: string, client: Connection, canCreate: boolean, shared: Sharing): Promise<void> {
    const { rooms } = this
    const exceeded = this.#exceededBy(name)
    if (exceeded !== null) return this.#refuse(name, client, exceeded)
    this.size += 1
    try {
      const [isKnown] = await Promise.all([rooms.exists(name), shared.refresh(name)]).finally(() => {
        this.size -= 1
      })
      if (rooms.isClosed) turnAway(client, 'close')
      else this.#place(name, client, canCreate, isKnown)
    } catch (error) {
      turnAway(client, rooms.isClosed ? 'close' : 'disk')
      if (!rooms.isClosed)
        rooms.report('refused', refusedError('ERR_DISK', `the storage has failed (${String(reportable(error))})`), name)
    }
  }

  /** Hands a client to its room's server, or refuses it. */
  #place(name: string, client: Connection, canCreate: boolean, isKnown: boolean): void {
    const refusal = canCreate || isKnown
      ? this.#exceededBy(name)
      : refusedError('ERR_RIGHT', 'the room does not exist (open it first, or accept with create: true)')
    if (refusal !== null) return this.#refuse(name, client, refusal)
    if (this.rooms.cache.find(name) === undefined) this.#pace.count(this.rooms.time.now())
    const room = this.rooms.cache.take(name)
    if (room === null) return this.#refuse(name, client, fullError('openMax or loadedBytesMax'))
    this.#serverFor(room, !isKnown).add(client)
  }

  #serverFor(room: Room, isNew: boolean): RoomServer {
    const server = this.#servers.get(room) ?? new RoomServer(this.rooms, room, isNew, (counted) => this.#count(counted))
    this.#servers.set(room, server)
    return server
  }

  #refuse(name: string, client: Connection, error: GossipError): void {
    turnAway(client, error.code === 'ERR_FULL' ? 'full' : 'right')
    this.rooms.report('refused', error, isRoomName(name) ? name : null)
  }

  #exceededBy(name: string): GossipError | null {
    const { limits, cache, time } = this.rooms
    if (this.size >= limits.allClientsMax) return fullError('allClientsMax')
    if ((this.#serverOf(name)?.size ?? 0) > 0) return null
    if (this.#inUse.size >= limits.clientRoomsMax) return fullError('clientRoomsMax')
    return cache.find(name) === undefined && this.#pace.waitMs(time.now()) > 0 ? fullError('allLoadsPerSecondMax') : null
  }

  #count(server: RoomServer): void {
    this.size += server.size - (this.#inUse.get(server) ?? 0)
    if (server.size > 0) this.#inUse.set(server, server.size)
    else this.#inUse.delete(server)
  }
}

/** The name may come from a request, so a wrong one is no misuse. */
function refusalOf(name: string, socket: AcceptedSocket): GossipError | null {
  if ('protocol' in socket && socket.protocol !== subprotocol) {
    return refusedError('ERR_HELLO', `the WebSocket lacks the subprotocol ${subprotocol} (pass a host's socket to replicate)`)
  }
  return isRoomName(name) ? null : refusedError('ERR_RIGHT', `${shown(name)} is not a room's name`)
}

/**
 * Returns null for a WebSocket that has closed.
 *
 * @throws GossipError `ERR_OPTION`
 */
function connectionOf(socket: AcceptedSocket): Connection | null {
  if (hasCalls(socket, ['source', 'sink', 'destroy'])) return copyOfCarrier(socket as Connection)
  if (!hasCalls(socket, ['send', 'close', 'addEventListener'])) {
    throw wrongOption("a client's socket", "a WebSocket, or a connection of connectionOf in 'pull-gossip/stream'", socket)
  }
  const webSocket = socket as WebSocketLike
  // Also a closing socket needs a listener for its errors.
  const connection = duplexOf(webSocket)
  return webSocket.readyState > open ? null : connection
}
