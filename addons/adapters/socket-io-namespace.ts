/**
 * Implements the adapter of one namespace. Each call acts on the local sockets, and is sent to the
 * other servers as a command.
 *
 * A delayed command acts only on sockets that it would have found when it was sent. So the adapter
 * records when each socket connected, and when it joined each of its rooms.
 */
// A named import would fail with a SyntaxError where an old version is installed.
import * as installed from 'socket.io-adapter'
import type { Adapter, BroadcastOptions, Room, SocketId } from 'socket.io-adapter'
import type { Time } from '../../lib/base/time.js'
import type { Cluster, Receiver } from './socket-io-cluster.js'
import { Type, type Answer, type Command, type Target } from './socket-io-messages.js'

/** The parts of Socket.IO's objects that the adapter uses. */
export type Namespace = {
  name: string
  server: { opts?: { connectionStateRecovery?: unknown } }
  _onServerSideEmit(packet: unknown[]): void
}
type Socket = { id: SocketId; handshake: { sessionStore?: unknown }; rooms: Set<Room>; data: unknown }

type Reply = (answer: Answer) => void

/** A room that exists only while a delayed command runs. It has the sockets that came too late. */
const tooLate = '\0too late'

function targetOf({ rooms, except = new Set(), flags }: BroadcastOptions): Target {
  return { rooms: [...rooms], except: [...except], flags }
}

/** Version 1 of `socket.io-adapter` has no such export. This file must still load then. */
const Base = (installed as Partial<typeof installed>).Adapter ?? Object as unknown as typeof Adapter

/** Whether the installed `socket.io-adapter` is of version 2.4 or later. */
export const isSupported = 'broadcastWithAck' in Base.prototype

export class NamespaceAdapter extends Base implements Receiver {
  readonly uid: string
  readonly #namespace: Namespace
  readonly #cluster: Cluster
  readonly #time: Time
  readonly #createdAt: number
  readonly #arrivals = new Map<SocketId, { connectedAt: number; joinedAt: Map<Room, number> }>()
  /** When the delayed command that is running was sent. Its joins count from then. */
  #commandAt: number | null = null

  constructor(nsp: Namespace, cluster: Cluster, time: Time) {
    super(nsp)
    this.#namespace = nsp
    this.#cluster = cluster
    this.#time = time
    this.#createdAt = time.now()
    this.uid = this.#cluster.id + nsp.name
    // Not in `init`, which older servers do not call.
    this.#cluster.add(nsp.name, this)
  }

  override close(): void {
    this.#cluster.remove(this.#namespace.name, this)
  }

  override serverCount(): Promise<number> {
    return Promise.resolve(1 + this.#others)
  }

  override addAll(id: SocketId, rooms: Set<Room>): Promise<void> | void {
    const at = this.#commandAt ?? this.#time.now()
    const arrival = this.#arrivals.get(id) ?? { connectedAt: at, joinedAt: new Map<Room, number>() }
    this.#arrivals.set(id, arrival)
    for (const room of rooms) arrival.joinedAt.set(room, Math.min(at, arrival.joinedAt.get(room) ?? at))
    return super.addAll(id, rooms)
  }

  override del(id: SocketId, room: Room): Promise<void> | void {
    this.#arrivals.get(id)?.joinedAt.delete(room)
    return super.del(id, room)
  }

  override delAll(id: SocketId): void {
    super.delAll(id)
    this.#arrivals.delete(id)
  }

  override broadcast(packet: unknown, opts: BroadcastOptions): void {
    this.#send(opts, { type: Type.broadcast, data: { packet, opts: targetOf(opts) } })
    super.broadcast(packet, opts)
  }

  override broadcastWithAck(
    packet: unknown,
    opts: BroadcastOptions,
    count: (clients: number) => void,
    ack: (value: unknown) => void
  ): void {
    if (opts.flags?.local) {
      // Socket.IO waits for a count from each server, also for a local broadcast.
      for (let left = this.#others; left > 0; left -= 1) count(0)
    } else {
      const requestId = this.#cluster.requests.acknowledge(this.#namespace.name, opts.flags?.timeout, count, ack)
      this.#send(opts, { type: Type.broadcast, data: { packet, requestId, opts: targetOf(opts) } })
    }
    super.broadcastWithAck(packet, opts, count, ack)
  }

  override addSockets(opts: BroadcastOptions, rooms: Room[]): void {
    this.#send(opts, { type: Type.join, data: { opts: targetOf(opts), rooms } })
    super.addSockets(opts, rooms)
  }

  override delSockets(opts: BroadcastOptions, rooms: Room[]): void {
    this.#send(opts, { type: Type.leave, data: { opts: targetOf(opts), rooms } })
    super.delSockets(opts, rooms)
  }

  override disconnectSockets(opts: BroadcastOptions, close: boolean): void {
    this.#send(opts, { type: Type.disconnect, data: { opts: targetOf(opts), close } })
    super.disconnectSockets(opts, close)
  }

  override async fetchSockets(opts: BroadcastOptions): Promise<unknown[]> {
    const local: unknown[] = await super.fetchSockets(opts)
    if (opts.flags?.local || this.#others === 0) return local
    return new Promise((resolve, reject) => {
      const requestId = this.#cluster.requests.collect(this.#namespace.name, opts.flags?.timeout, (error, remote) => {
        if (error === null) resolve([...local, ...remote])
        else reject(error)
      })
      this.#send(opts, { type: Type.fetch, data: { opts: targetOf(opts), requestId } })
    })
  }

  /** Returns the rooms of all servers, like the method of the Redis adapter. */
  async allRooms(): Promise<Set<Room>> {
    const sockets = await this.fetchSockets({ rooms: new Set() }) as { rooms: Iterable<Room> }[]
    return new Set(sockets.flatMap(({ rooms }) => [...rooms]))
  }

  override serverSideEmit(packet: unknown[]): void {
    const { name } = this.#namespace
    const last = packet.at(-1)
    if (typeof last !== 'function') return this.#cluster.send(name, { type: Type.serverEmit, data: { packet } })
    const done = last as (error: Error | null, values: unknown[]) => void
    if (this.#others === 0) return done(null, [])
    const requestId = this.#cluster.requests.collect(name, undefined, done)
    this.#cluster.send(name, { type: Type.serverEmit, data: { packet: packet.slice(0, -1), requestId } })
  }

  receive(command: Command, sentAt: number | null, reply: Reply): void {
    if (command.type === Type.serverEmit) {
      if (sentAt === null || sentAt >= this.#createdAt) this.#emitHere(command.data, reply)
      return
    }
    const { rooms, except, flags = {} } = command.data.opts
    const opts = { rooms: new Set(rooms), except: new Set(except), flags }
    if (sentAt === null) return this.#run(command, opts, reply)
    this.rooms.set(tooLate, this.#arrivedAfter(sentAt, rooms))
    opts.except.add(tooLate)
    this.#commandAt = sentAt
    try {
      this.#run(command, opts, reply)
    } finally {
      this.#commandAt = null
      this.rooms.delete(tooLate)
    }
  }

  get #others(): number {
    return this.#cluster.roster.of(this.#namespace.name).length
  }

  #send({ flags }: BroadcastOptions, command: Command): void {
    if (!flags?.local) this.#cluster.send(this.#namespace.name, command)
  }

  /** Returns the sockets of `rooms` that were in none of them at `at`. No room means all sockets. */
  #arrivedAfter(at: number, rooms: readonly Room[]): Set<SocketId> {
    const ids = rooms.length === 0 ? [...this.sids.keys()] : rooms.flatMap((room) => [...this.rooms.get(room) ?? []])
    return new Set(ids.filter((id) => {
      const arrival = this.#arrivals.get(id)
      if (arrival === undefined) return false
      return rooms.length === 0
        ? arrival.connectedAt > at
        : rooms.every((room) => (arrival.joinedAt.get(room) ?? Infinity) > at)
    }))
  }

  /** Runs another server's command on the local sockets. */
  #run({ type, data }: Exclude<Command, { type: typeof Type.serverEmit }>, opts: BroadcastOptions, reply: Reply): void {
    switch (type) {
      case Type.join:
        return super.addSockets(opts, data.rooms)
      case Type.leave:
        return super.delSockets(opts, data.rooms)
      case Type.disconnect:
        return super.disconnectSockets(opts, data.close)
      case Type.fetch:
        return void super.fetchSockets(opts).then((sockets: Socket[]) => {
          reply({ type: Type.fetched, data: { requestId: data.requestId, sockets: sockets.map(detailsOf) } })
        })
      case Type.broadcast: {
        const { packet, requestId } = data
        if (requestId === undefined) return super.broadcast(packet, opts)
        const count = (clientCount: number): void => reply({ type: Type.clientCount, data: { requestId, clientCount } })
        const ack = (value: unknown): void => reply({ type: Type.clientAck, data: { requestId, packet: value } })
        return super.broadcastWithAck(packet, opts, count, ack)
      }
    }
  }

  #emitHere({ packet, requestId }: { packet: unknown[]; requestId?: string }, reply: Reply): void {
    if (requestId === undefined) return this.#namespace._onServerSideEmit(packet)
    let hasAnswered = false
    this.#namespace._onServerSideEmit([...packet, (value: unknown) => {
      if (!hasAnswered) reply({ type: Type.serverAck, data: { requestId, packet: value } })
      hasAnswered = true
    }])
  }
}

/** Omits the `sessionStore` that express-session adds, because it may have cycles. */
function detailsOf({ id, handshake, rooms, data }: Socket): object {
  return { id, handshake: { ...handshake, sessionStore: undefined }, rooms: [...rooms], data }
}
