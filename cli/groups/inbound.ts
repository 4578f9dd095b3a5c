/**
 * Listens for the members of a pub, and gives each connection a stream of rooms, within a host's
 * limits on inbound links.
 *
 * A "guest" is a connection that has named no room that the pub serves. It may be a member whose
 * group is about to be admitted, so it stays until another connection needs its place.
 */
import { isGossipError } from '../../lib/base/errors.js'
import type { Limits } from '../../lib/base/limits.js'
import { mismatchOf } from '../../addons/node/links/link-refusals.js'
import { connectionOf, type Transports } from '../../addons/node/links/transports.js'
import { InboundLimits, type InboundLimit } from '../../addons/dial/inbound-limits.js'
import { pipeFrames } from '../../addons/common/pipe.js'
import type { RoomsStream } from '../../addons/rooms/wire/rooms-stream.js'
import type { Connection } from '../../lib/transport/connection.js'
import type { Listener } from '../../lib/transport/transport.js'
import { turnAway } from '../../addons/transports/refuse-connection.js'
import { Failure, messageOf } from '../common/exit-codes.js'
import type { PubGroups } from './pub-groups.js'
import type { PubLog } from './log.js'
import type { TrustedProxies } from './trusted-proxies.js'

type Link = {
  /** The address for the log. */
  readonly from: string | null
  /** The address for the limits. Null for a trusted proxy's own, which all its members would share. */
  readonly address: string | null
  /** Null until the greeting has arrived. */
  peer: RoomsStream | null
  isMember: boolean
}

type Limit = InboundLimit | 'streamsMax'

export class InboundConnections {
  /** The connections that were refused since the start, by limit or reason. */
  readonly refusals = new Map<string, number>()
  /** The members' requests that were refused since the start, by reason. */
  readonly refusedRequests = new Map<string, number>()
  readonly #counts: InboundLimits
  readonly #listeners: Listener[] = []
  /** Oldest first. */
  readonly #guests = new Set<Link>()
  #isClosed = false

  constructor(
    private readonly groups: PubGroups,
    private readonly limits: Limits,
    private readonly proxies: TrustedProxies | null,
    private readonly log: PubLog
  ) {
    this.#counts = new InboundLimits(limits)
  }

  /** The connections that this server takes. */
  get peersMax(): number {
    return Math.min(this.limits.inboundMax, this.groups.rooms.limits.streamsMax)
  }

  /** Rejects with a `Failure` if the pub cannot listen at an address. */
  async listen(transports: Transports, uris: readonly string[]): Promise<void> {
    for (const uri of uris) {
      const listener = await transports.of(uri).listen(
        uri,
        (connection, address) => this.#accept(connectionOf(connection), address),
        (address, error) => this.#countRefusal(mismatchOf(error)?.why ?? 'right', address, error)
      ).catch((error: unknown) => {
        throw new Failure(messageOf(error))
      })
      if (this.#isClosed) return listener.close()
      this.#listeners.push(listener)
      this.log.say('listening', { uri: listener.uri }, `${this.groups.host} listens at ${listener.uri}`)
    }
  }

  /** Stops listening. The rooms end the open connections. */
  close(): void {
    this.#isClosed = true
    for (const listener of this.#listeners.splice(0)) listener.close()
  }

  #accept(connection: Connection, address: string | null): void {
    const { rooms, pub } = this.groups
    if (rooms.isClosed) return connection.destroy()
    const fault = this.groups.storage.faultOf(rooms)
    if (fault !== null) {
      connection.destroy()
      return this.#countRefusal('database', address, fault)
    }
    const isProxy = address !== null && this.proxies !== null && this.proxies.has(address)
    if (isProxy) this.log.noteUnforwarded(address)
    const link: Link = { from: address, address: isProxy ? null : address, peer: null, isMember: false }
    this.#makeWayFor(link)
    const limit = this.#exceededBy(link)
    if (limit !== null) {
      turnAway(connection, 'full')
      this.log.noteLimit(limit, limit === 'streamsMax' ? rooms.limits[limit] : this.limits[limit], address)
      return this.#countRefusal(limit, address)
    }
    const stream = pub.createWatchedStream(
      { id: address ?? undefined, onEnd: (error) => this.#ended(link, error) },
      {
        onRoom: (name, isAllowed) => this.#noteRoom(link, name, isAllowed),
        onRefusal: (reason, owner) => {
          this.refusedRequests.set(reason, (this.refusedRequests.get(reason) ?? 0) + 1)
          this.log.noteRefusedRequest(address, owner, reason)
        }
      }
    )
    this.#counts.add(link)
    this.#noteCrowding(link)
    stream.watch(() => {
      if (link.peer !== null || !stream.isGreeted || !rooms.streams.open.has(stream)) return
      this.#counts.countHello(link)
      link.peer = stream
      this.#guests.add(link)
    })
    pipeFrames(stream, connection, rooms.limits)
  }

  /** Warns of a proxy that `--trust-proxy` lacks, while its members are still let in. */
  #noteCrowding({ address }: Link): void {
    if (address === null) return
    const limit = this.#counts.nearedBy(address)
    if (limit !== null) this.log.noteCrowding(limit, this.limits[limit], address)
  }

  /** Closes the oldest guest if the server is full. */
  #makeWayFor(link: Link): void {
    const limit = this.#exceededBy(link)
    const [guest] = this.#guests
    if (limit === 'inboundMax' || limit === 'streamsMax') guest?.peer?.close()
  }

  /** Returns the limit that refuses one more connection. */
  #exceededBy({ address }: Link): Limit | null {
    const { streams, limits, time } = this.groups.rooms
    return this.#counts.exceededBy(address, time.now()) ?? (streams.open.size >= limits.streamsMax ? 'streamsMax' : null)
  }

  #noteRoom(link: Link, name: string, isAllowed: boolean): void {
    if (isAllowed) {
      if (!link.isMember) this.log.noteConnect(link.from)
      link.isMember = true
      this.#guests.delete(link)
    } else if (!this.groups.rules.isRetired(name) && !this.groups.rules.isHeld(name)) {
      this.log.noteUnknownRoom(link.from, name)
    }
  }

  #ended(link: Link, error: Error | null): void {
    this.#counts.delete(link)
    this.#guests.delete(link)
    const mismatch = mismatchOf(error)
    if (mismatch !== null) {
      this.#counts.countFault(link.address, this.groups.rooms.time.now())
      this.#countRefusal(mismatch.why, link.from, mismatch.error)
    }
    if (link.isMember) this.log.noteDisconnect(link.from, isGossipError(error) ? error : null)
  }

  #countRefusal(bound: string, address: string | null, error?: Error): void {
    this.refusals.set(bound, (this.refusals.get(bound) ?? 0) + 1)
    this.log.noteRefused(bound, address, error)
  }
}
