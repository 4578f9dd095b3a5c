/**
 * Runs the protocol of rooms with one peer, without IO: passes each frame to the end or channel that
 * it is for.
 *
 * Nothing here outlives the stream, and nothing depends on who the peer says it is.
 */
import type { GossipError } from '../../../lib/base/errors.js'
import {
  byeError,
  byes,
  invalidFrame,
  notHelloFirst,
  otherVersion,
  overFixedLimit,
  ownStream,
  peerHasNoRooms
} from '../../../lib/base/connection-failures.js'
import { hasFewConnections } from '../../../lib/base/few-connections.js'
import { isObject } from '../../../lib/base/json.js'
import { must, mustBeDecoded } from '../../../lib/protocol/wire/checks.js'
import { digestOfUser } from '../../client/user-digest.js'
import type { RoomsStreamOptions } from '../options.js'
import type { RoomJournals } from '../storage/journals.js'
import { Channel, type Carrier } from './channel.js'
import { testOf, type StreamContext } from './context.js'
import { LoadPace } from './load-pace.js'
import { isChannel, parseMessage, roomsVersion, type Message, type Word } from './messages.js'
import { Outbox } from './outbox.js'
import { StreamHeartbeat } from './stream-heartbeat.js'
import { ServingEnd } from './serving-end.js'
import { WantingEnd, type WantingCarrier } from './wanting-end.js'

/** Messages that may wait for a peer that asks and does not read, besides those of sessions. */
const unreadMax = 4_096

/** A session's start costs about as much as this many names. */
const openSteps = 100

/** `isLocal`: the peer is on this device, so neither `coherent` nor `settled` depends on it. */
export type LinkOptions = RoomsStreamOptions & { isLocal?: boolean | undefined }

export interface LinkListener {
  /** There is a frame to send. */
  onOutput(): void
  /** Waiting frames were taken, so the stream may read again. */
  onSpace(): void
  /** `isSynced` may have changed. */
  onProgress(): void
  /** The peer has closed its stream. */
  onPeerEnd(): void
}

export class Link implements Carrier, WantingCarrier {
  readonly id: string | null
  readonly isWhole: boolean
  readonly isLocal: boolean
  readonly isToServer: boolean
  readonly heartbeat: StreamHeartbeat
  readonly outbox: Outbox
  readonly pace: LoadPace
  readonly serving: ServingEnd
  /** Null without the option `want`. */
  readonly wanting: WantingEnd | null
  /** Whether the peer's `hi` has arrived. */
  isGreeted = false
  /** When it arrived, if it said `few`. */
  fewAt: number | null = null
  /** By number. An end numbers its channels from 1, and negates the peer's. */
  readonly #channels = new Map<number, Channel>()
  /** The most channels that were open at once. */
  #channelsPeak = 0
  #hasLowerToken = false
  #lastOurs = 0
  #lastTheirs = 0
  /** The channel to which the peer's next frame belongs. */
  #current = 0
  #queuedBytes = 0
  isEnded = false
  readonly #shutWatchers: ((channel: Channel) => void)[] = []

  constructor(private readonly context: StreamContext, options: LinkOptions, private readonly listener: LinkListener) {
    const { allow, want = false, whole = false, user, id = user ?? null, isLocal = false } = options
    this.id = id
    this.isWhole = whole
    this.isLocal = isLocal
    this.isToServer = !allow
    this.heartbeat = new StreamHeartbeat(context.limits.pingMs, context.time.now(), () => context.reviewPeer(this))
    this.outbox = new Outbox(() => listener.onOutput())
    const login = user ? [digestOfUser(user)] as const : [] as const
    this.outbox.say('hi', roomsVersion, context.token, hasFewConnections(context.time), ...login)
    this.pace = new LoadPace(context.limits.loadsPerSecondMax, context.pace)
    this.serving = new ServingEnd(context, this.outbox, this.pace, testOf('allow', allow, context))
    this.wanting = want === false ? null : new WantingEnd(context, this, testOf('want', want, context))
  }

  get sessions(): number {
    return this.#channels.size
  }

  /** Whether the peer has greeted, and is not silent. */
  get isAnswering(): boolean {
    return this.isGreeted && !this.heartbeat.isSilent
  }

  /** Whether the peer should ping first. If both ends are due together, their pings cross, and each needs an answer. */
  get isYielding(): boolean {
    return this.wanting !== null && (!this.serving.isUsed || this.#hasLowerToken)
  }

  /** Whether so many frames wait for their rooms that the stream must stop reading. */
  get isFull(): boolean {
    return this.#queuedBytes >= this.context.limits.queuedMax
  }

  /**
   * Handles a frame, and returns its cost in names and messages. A session paces its own frames.
   *
   * @throws GossipError if the stream must end.
   */
  receive(frame: unknown): number {
    mustBeDecoded(frame)
    must(isObject(frame), 'frame')
    const own = Array.isArray(frame) ? undefined : frame['$']
    if (!this.isGreeted) this.#greet(own, frame)
    else if (own === undefined) {
      must(this.#current !== 0, 'frame of rooms: it has no channel')
      this.#channels.get(this.#current)?.put(frame)
    } else if (isChannel(own)) this.#current = -own
    else return this.#take(parseMessage(own))
    return 1
  }

  /**
   * Notes that a long frame is arriving. Its session would time out, if it does not rely on the
   * stream's heartbeat yet.
   */
  hearPart(now: number): void {
    this.#channels.get(this.#current)?.session?.hear(now)
  }

  /** Asks `allow` and `want` again, for one room or all. */
  review(name: string | undefined): void {
    if (name === undefined) {
      this.serving.reviewAll()
      this.wanting?.list.sendAll()
    } else {
      this.serving.review(name)
      this.wanting?.list.consider(name, true)
    }
  }

  /** Calls `onShut` when this end shuts a channel, also at the link's end. The channel's session can still be asked. */
  watchShuts(onShut: (channel: Channel) => void): void {
    this.#shutWatchers.push(onShut)
  }

  createChannel(name: string): Channel {
    this.#lastOurs += 1
    return this.#add(this.#lastOurs, name)
  }

  countQueued(bytes: number): void {
    const { isFull } = this
    this.#queuedBytes += bytes
    if (isFull && !this.isFull) this.listener.onSpace()
  }

  onStep(channel: Channel): void {
    this.wanting?.takeStep(channel)
  }

  onServe({ name }: Channel): void {
    this.context.serve(this, name)
  }

  onShut({ number, reason }: Channel, word: Word): void {
    const channel = this.#channels.get(number) as Channel
    for (const watcher of this.#shutWatchers) watcher(channel)
    // The channels of this end stay until the peer has said its word too.
    if (!channel.isOurs) {
      this.#channels.delete(number)
      this.serving.release(channel)
    }
    if (this.isEnded) return
    if (channel.isOurs) this.wanting?.takeOwnShut(channel)
    if (reason === null) this.outbox.say('shut', number, word)
    else this.outbox.say('shut', number, word, reason)
  }

  onProgress(): void {
    this.listener.onProgress()
  }

  end(): void {
    this.isEnded = true
    this.wanting?.end()
    this.serving.end()
    for (const channel of [...this.#channels.values()]) channel.shut()
    this.#channels.clear()
  }

  #add(number: number, name: string): Channel {
    const channel = new Channel(number, name, this)
    this.#channels.set(number, channel)
    this.#channelsPeak = Math.max(this.#channelsPeak, this.#channels.size)
    return channel
  }

  #greet(own: unknown, frame: object): void {
    // A listener turns a connection away with a store's bye, whatever the connection would carry.
    if ('b' in frame && typeof frame.b === 'string') throw this.#byeError(frame.b)
    const message = own === undefined || typeof own === 'number' ? null : parseMessage(own)
    if (message?.[0] !== 'hi') throw own === undefined && 'v' in frame ? peerHasNoRooms() : notHelloFirst()
    const [, version, token, isAmongFew, user] = message
    if (version < roomsVersion) throw otherVersion({ version })
    if (token === this.context.token) throw ownStream()
    if (user !== undefined) (this.context.given.journal as Pick<RoomJournals, 'bindUser'>).bindUser?.(user)
    this.isGreeted = true
    if (isAmongFew === true) this.fewAt = this.context.time.now()
    this.#hasLowerToken = this.context.token < token
    this.context.reviewPeer(this)
  }

  #take(message: Message | null): number {
    if (this.outbox.size > unreadMax + 4 * Math.max(this.context.limits.sessionsMax, this.#channelsPeak)) {
      throw overFixedLimit({ what: `the peer keeps asking, and has not read ${this.outbox.size} answers` })
    }
    switch (message?.[0]) {
      case 'want': {
        const [, names, digests] = message
        this.serving.compare(names, digests)
        return 1 + names.length
      }
      case 'seen': {
        const [, verdicts] = message
        must(this.wanting !== null, 'seen of rooms: it answers no want')
        this.wanting.list.takeAnswer(verdicts)
        return 1 + verdicts.length
      }
      case 'wake': {
        const [, names] = message
        for (const name of names) this.wanting?.news(name)
        return 1 + names.length
      }
      case 'again':
        this.wanting?.list.sendAll()
        break
      case 'open': {
        const [, number, name] = message
        must(number > this.#lastTheirs, 'open of rooms: its number was used')
        this.#lastTheirs = number
        this.serving.accept(this.#add(-number, name))
        return openSteps
      }
      case 'shut': {
        const [, number, word, reason] = message
        this.#takeShut(-number, word, reason)
        break
      }
      case 'keep':
        this.#takeKeep(-message[1])
        break
      case 'end':
        this.listener.onPeerEnd()
        break
      case 'ping':
        // Any other frame answers it too.
        if (this.outbox.size === 0) this.outbox.say('pong')
        break
      case 'hi':
        throw invalidFrame({ what: 'a second hello' })
      case 'bye':
        throw this.#byeError(message[1])
      case 'pong':
      case undefined:
    }
    return 1
  }

  #takeKeep(number: number): void {
    const channel = this.#channels.get(number)
    if (channel?.isOurs === true) this.wanting?.takeKeep(channel)
    else if (channel !== undefined) this.serving.keep(channel)
  }

  #takeShut(number: number, word: Word, reason: string | undefined): void {
    const channel = this.#channels.get(number)
    if (channel === undefined) return
    this.outbox.withdraw(channel)
    channel.shut()
    this.#channels.delete(number)
    if (channel.isOurs) this.wanting?.takeShut(channel, word, reason)
  }

  #byeError(word: string): GossipError {
    return byeError(byes, 'ERR_BYE', word, { peer: this.id, cause: word })
  }
}
