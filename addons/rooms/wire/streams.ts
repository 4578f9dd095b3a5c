/**
 * Creates and tracks the open streams of a host's rooms, and passes the rooms' news to them.
 */
import { isGossipError } from '../../../lib/base/errors.js'
import { isLost, isOwnAbort, warnOfFailure } from '../../../lib/base/failure-warnings.js'
import { tooManyStreams } from '../../../lib/base/connection-failures.js'
import { countConnection } from '../../../lib/base/few-connections.js'
import { encoder } from '../../../lib/base/json.js'
import type { Limits } from '../../../lib/base/limits.js'
import { ignore } from '../../../lib/base/pull.js'
import { sha256 } from '../../../lib/base/sha256.js'
import type { PeerSurvey } from '../../common/first-sync.js'
import { hexOf } from '../../../lib/host/core/random-ids.js'
import { disconnected, type PendingRoom } from '../events.js'
import type { RoomRule, RoomsStreamOptions } from '../options.js'
import type { RoomCache } from '../room-cache.js'
import type { RoomContext } from '../room.js'
import { Contact } from './contact.js'
import { testOf, type StreamContext } from './context.js'
import { ExpectedPeers } from './expected-peers.js'
import { deliverLastWrites } from './flush-before-close.js'
import type { LinkOptions } from './link.js'
import { LoadPace } from './load-pace.js'
import { RoomsStream } from './rooms-stream.js'
import type { WantingEnd } from './wanting-end.js'
import { anyRoom, Watchers } from './watchers.js'

const tokenDigits = 16

/** The rooms that own the streams. `emitError` returns whether a listener got the error. */
type Owner = { readonly host: string; readonly isClosed: boolean; emitError(error: unknown): boolean; relay(name: string): void }

export class Streams {
  /** The streams whose links have not ended. */
  readonly open = new Set<RoomsStream>()
  /** The rooms that peers have asked for in vain. */
  refusals = 0
  readonly #wanting = new Set<WantingEnd>()
  readonly #contacts = new Set<Contact>()
  readonly #contactOf = new WeakMap<object, Contact>()
  /** For each room in memory that the application has opened, or that was loaded while the host had peers. */
  readonly #expected = new Map<string, ExpectedPeers>()
  /** The rooms whose clients wait for the peers' data. Nothing holds them yet. */
  readonly #fetching = new Set<{ name: string }>()
  /** The rooms that ended streams with `whole` have wanted, each with its stream's `id`. */
  readonly #cutOff = new Map<string, string | null>()
  /** The last of those streams. It stands for the rooms that are created after its end. */
  #lastWhole: { id: string | null; wants: (name: string) => boolean } | null = null
  #isClosing = false
  readonly #context: StreamContext
  /** The streams that have a direction left. */
  #unfinished = 0
  #onIdle: () => void = ignore

  constructor(
    context: RoomContext,
    cache: RoomCache,
    private readonly limits: Limits,
    private readonly rooms: Owner
  ) {
    const { host, random } = context.given
    this.#context = {
      ...context,
      cache,
      watchers: new Watchers(),
      refused: new Watchers(),
      kept: new Set(),
      reviewPeer: (link, name) => this.reviewPeer(this.#contactOf.get(link), name),
      serve: (link, name) => {
        const ownCount = this.#contactOf.has(link) ? 1 : 0
        if (this.#contacts.size > ownCount) rooms.relay(name)
      },
      pace: new LoadPace(context.limits.allLoadsPerSecondMax),
      // The hosts of a simulation may have equal seeds.
      token: sha256(encoder.encode(host + hexOf(tokenDigits, random))).slice(0, tokenDigits),
      random: random ?? Math.random,
      countRefusal: () => {
        this.refusals += 1
      }
    }
  }

  /** @throws GossipError `ERR_PEERS` */
  create(options: LinkOptions, contact?: Contact): RoomsStream {
    const { open } = this
    const { streamsMax } = this.#context.limits
    if (open.size >= streamsMax) throw tooManyStreams({ limit: `streamsMax (${streamsMax})` })
    const stream = new RoomsStream(this.#context, this.limits, options, {
      onEnd: (error) => this.#ended(stream, options, error),
      onDone: () => {
        countConnection(this.#context.time, -1)
        this.#unfinished -= 1
        if (this.#unfinished === 0) this.#onIdle()
      }
    })
    countConnection(this.#context.time, 1)
    this.#unfinished += 1
    open.add(stream)
    const { link, link: { wanting } } = stream
    if (wanting === null) return stream
    this.#wanting.add(wanting)
    if (link.isLocal) return stream
    for (const name of [...this.#expected.keys()]) wanting.list.consider(name)
    const peer = contact ?? new Contact(link.id, this.#context.time.now())
    peer.use(link)
    this.#contactOf.set(link, peer)
    this.expect(peer)
    for (const { name } of this.#fetching) wanting.hold(name)
    return stream
  }

  /** A caller may drop a room that is not listed. So a stream with `whole` must not take its rooms off the list by ending. */
  pending(): PendingRoom[] {
    const open = [...this.open]
    const whole = open.flatMap(({ link }) => (link.isWhole ? link.wanting ?? [] : []))
    const cutOff = [...this.#cutOff].filter(([name]) => !whole.some(({ wants }) => wants(name)))
    return [...open.flatMap((stream) => stream.pending()), ...cutOff.map(([name, id]) => disconnected(name, id))]
  }

  /** Lets the loaded rooms expect a peer, until it is gone. */
  expect(contact: Contact): void {
    this.#contacts.add(contact)
    this.reviewPeer(contact)
  }

  /** Asks `allow` and `want` again. For one room, it visits only the streams that the room concerns. */
  reviewRights(name: string | undefined): void {
    if (name === undefined) {
      for (const { link } of this.open) link.review(undefined)
      return
    }
    const { watchers, refused } = this.#context
    for (const end of new Set([...watchers.of(name), ...refused.of(name), ...refused.of(anyRoom)])) end.review(name)
    for (const end of this.#wanting) end.list.consider(name, true)
  }

  /** Tells one loaded room, or all, which peers to expect now. */
  reviewPeers(name?: string): void {
    this.#tellRooms(this.#contacts, name)
  }

  /** Like `reviewPeers`, if nothing has changed about the other peers. A stream that wants no rooms has no contact. */
  reviewPeer(contact: Contact | undefined, name?: string): void {
    if (contact === undefined) return
    if (name === undefined && contact.isGone) this.#contacts.delete(contact)
    this.#tellRooms([contact], name)
  }

  /** Tells the open rooms why a dial or a stream has failed, for the messages of their waits. */
  noteFailure(error: Error, id: string | null): void {
    for (const { store } of this.#expected.values()) store.core.lastFailure.note(error, id)
  }

  /** Turns the option `want` into a test that never throws. */
  testOf(want: RoomRule): (name: string) => boolean {
    return testOf('want', want, this.#context)
  }

  /** How many peers want a room here, with or without a session. */
  peersOf(name: string): number {
    return this.#context.watchers.count(name)
  }

  /** A room has stored changes. */
  changed(name: string): void {
    this.#reviewCutOff(name)
    this.#context.watchers.tell(name)
    for (const end of this.#wanting) end.news(name)
    if (this.#expected.get(name)?.isBlank === true) this.reviewPeers(name)
  }

  /** A room may have been created or removed. */
  listed(name: string): void {
    for (const end of this.#wanting) end.list.consider(name)
    this.#reviewCutOff(name)
  }

  /**
   * Lets a room expect its peers even if it is loaded only to sync. Otherwise the room would drop
   * counters whose expiry its peers have extended.
   */
  loaded(name: string): void {
    if (this.#contacts.size === 0) return
    this.#watchPeers(name)
    this.reviewPeers(name)
    // A peer with an equal digest gets no session, and only a session frees such writes.
    const room = this.#context.cache.find(name)
    if (room === undefined || room.peerVisits === 0 || room.store?.hasKeptWrites !== true) return
    for (const end of this.#wanting) end.news(name)
  }

  /** Begins the sessions of a room that the application has opened, at once: it may write and close in this turn. */
  opened(name: string): void {
    for (const end of this.#wanting) end.hold(name)
    if (!this.#expected.has(name)) this.#watchPeers(name)
    this.reviewPeers(name)
    for (const { dialling } of this.#contacts) dialling?.opened(name)
  }

  /** Like `opened`, and also gives the room a session on each later stream. Returns a function that ends this. */
  fetch(name: string): () => void {
    const entry = { name }
    this.#fetching.add(entry)
    this.opened(name)
    return () => void this.#fetching.delete(entry)
  }

  /** Says whose data a room has that was `opened`. */
  surveyPeers(name: string): PeerSurvey {
    return this.#expected.get(name)?.survey() ?? { received: 0, awaiting: [], isFetching: false, changes: 0, lostAt: null }
  }

  /** Resolves when the peers have the writes of the rooms in memory, or are too slow. Null if there is no need to wait. */
  deliver(): Promise<unknown> | null {
    this.#isClosing = true
    const deliveries = [...this.open].flatMap((stream) => deliverLastWrites(stream, this.#context) ?? [])
    return deliveries.length === 0 ? null : Promise.all(deliveries)
  }

  /** Opens the sessions that are due now, and none later. */
  stop(): void {
    for (const end of this.#wanting) {
      end.openDue()
      end.stop()
    }
  }

  /** Ends all streams, and resolves when their peers have too, or after `closeMs`. */
  close(): Promise<void> {
    for (const stream of this.open) stream.close()
    return this.#unfinished === 0 ? Promise.resolve() : new Promise((resolve) => {
      this.#onIdle = resolve
    })
  }

  #reviewCutOff(name: string): void {
    const last = this.#lastWhole
    if (last === null) return
    if (!this.#context.loader.has(name)) this.#cutOff.delete(name)
    else if (last.wants(name)) this.#cutOff.set(name, last.id)
  }

  #tellRooms(contacts: Iterable<Contact>, name: string | undefined): void {
    if (name !== undefined) return this.#expected.get(name)?.review(contacts, this.#isClosing)
    for (const peers of this.#expected.values()) peers.review(contacts, this.#isClosing)
  }

  #watchPeers(name: string): void {
    const store = this.#context.cache.find(name)?.store
    if (store?.core.isClosed !== false) return
    const { core } = store
    const peers = new ExpectedPeers(name, store)
    this.#expected.set(name, peers)
    core.attach({ close: () => void this.#expected.delete(name) })
    const review = ({ host }: { host: string }): void => this.#tellRooms(peers.contactsOf(host), name)
    core.on('connect', review).on('sync', review).on('disconnect', review)
  }

  #ended(stream: RoomsStream, { onEnd }: RoomsStreamOptions, error: Error | null): void {
    this.open.delete(stream)
    const { id, isWhole, wanting } = stream.link
    if (isWhole && wanting !== null) {
      this.#lastWhole = { id, wants: wanting.wants }
      for (const { name } of stream.pending()) this.#cutOff.set(name, id)
    }
    if (error !== null && wanting !== null) this.noteFailure(error, id)
    if (wanting !== null) this.#wanting.delete(wanting)
    try {
      if (onEnd !== undefined) onEnd(error)
      else if (error !== null && !isOwnAbort(error, stream.sourceEnd)) this.#reportUnwatched(error)
    } catch (thrown) {
      this.#context.report('error', thrown, null)
    }
    this.reviewPeer(this.#contactOf.get(stream.link))
  }

  /** The event `error` is not for a missing server or a lost connection, because those are no fault of the rooms. */
  #reportUnwatched(error: Error): void {
    const { rooms } = this
    const isHeard = isGossipError(error) && !isLost(error) && rooms.emitError(error)
    if (isHeard || rooms.isClosed) return
    warnOfFailure(error, { host: rooms, subject: `a stream of "${rooms.host}" failed`, hint: 'pass onEnd to createStream' })
  }
}
