/**
 * Listens for the members of a pub, and gives each connection a stream of rooms, within a host's
 * limits on inbound links.
 *
 * A "guest" is a connection that has named no room that the pub serves. It may be a member whose
 * group is about to be admitted, so it stays until another connection needs its place.
 */
import { isGossipError } from '../../lib/base/errors.js'
import type { Limits } from '../../lib/base/limits.js'
import { mismatchOf } from '../../lib/node/links/link-refusals.js'
import { connectionOf, type Transports } from '../../lib/node/links/transports.js'
import { InboundLimits } from '../../lib/protocol/dial/inbound-limits.js'
import { pipeFrames } from '../../lib/protocol/wire/pipe.js'
import type { RoomsStream } from '../../lib/rooms/wire/rooms-stream.js'
import type { Connection } from '../../lib/transport/connection.js'
import type { Listener } from '../../lib/transport/transport.js'
import { turnAway } from '../../lib/transport/turn-away.js'
import { Failure, messageOf } from '../common/failure.js'
import type { Groups } from './groups.js'
import type { PubLog } from './log.js'

/** `peer` is null until the greeting has arrived. */
type Link = { readonly address: string | null; peer: RoomsStream | null; isMember: boolean }

export class Inbound {
  /** The connections that were refused since the start, by limit or reason. */
  readonly refusals = new Map<string, number>()
  /** The members' requests that were refused since the start, by reason. */
  readonly refusedRequests = new Map<string, number>()
  readonly #limits: InboundLimits
  readonly #listeners: Listener[] = []
  /** Oldest first. */
  readonly #guests = new Set<Link>()
  #isClosed = false

  constructor(private readonly groups: Groups, limits: Limits, private readonly log: PubLog) {
    this.#limits = new InboundLimits(limits)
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
    const limit = this.#exceededBy(address)
    if (limit !== null) {
      turnAway(connection, 'full')
      return this.#countRefusal(limit, address)
    }
    const link: Link = { address, peer: null, isMember: false }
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
    this.#limits.add(link)
    stream.watch(() => {
      if (link.peer !== null || !stream.isGreeted || !rooms.streams.open.has(stream)) return
      this.#limits.countHello(link)
      link.peer = stream
      this.#guests.add(link)
    })
    pipeFrames(stream, connection, rooms.limits)
  }

  /** Returns the limit that refuses one more connection. The oldest guest makes way first. */
  #exceededBy(address: string | null): string | null {
    const { streams, limits, time } = this.groups.rooms
    const exceeded = (): string | null =>
      this.#limits.exceededBy(address, time.now()) ?? (streams.open.size >= limits.streamsMax ? 'streamsMax' : null)
    const limit = exceeded()
    const [guest] = this.#guests
    if (guest === undefined || (limit !== 'inboundMax' && limit !== 'streamsMax')) return limit
    guest.peer?.close()
    return exceeded()
  }

  #noteRoom(link: Link, name: string, isAllowed: boolean): void {
    if (isAllowed) {
      if (!link.isMember) this.log.noteConnect(link.address)
      link.isMember = true
      this.#guests.delete(link)
    } else if (!this.groups.rules.isRetired(name)) {
      this.log.noteUnknownRoom(link.address, name)
      this.groups.findTypo(name).catch((error: unknown) => this.log.noteError(error, null))
    }
  }

  #ended(link: Link, error: Error | null): void {
    this.#limits.delete(link)
    this.#guests.delete(link)
    const mismatch = mismatchOf(error)
    if (mismatch !== null) {
      this.#limits.countFault(link.address, this.groups.rooms.time.now())
      this.#countRefusal(mismatch.why, link.address, mismatch.error)
    }
    if (link.isMember) this.log.noteDisconnect(link.address, isGossipError(error) ? error : null)
  }

  #countRefusal(bound: string, address: string | null, error?: Error): void {
    this.refusals.set(bound, (this.refusals.get(bound) ?? 0) + 1)
    this.log.noteRefused(bound, address, error)
  }
}
