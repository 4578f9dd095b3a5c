/**
 * Creates and tracks the open streams of a host's rooms, and passes the rooms' news to them.
 */
import { GossipError, isGossipError } from '../../base/errors.js'
import { encoder } from '../../base/json.js'
import type { Limits } from '../../base/limits.js'
import { ignore } from '../../base/pull.js'
import { sha256 } from '../../base/sha256.js'
import { hexOf } from '../../host/core/random-ids.js'
import type { RoomsStreamOptions } from '../options.js'
import type { RoomCache } from '../room-cache.js'
import type { RoomContext } from '../room.js'
import type { StreamContext } from './context.js'
import { LoadPace } from './load-pace.js'
import { RoomsStream } from './rooms-stream.js'
import type { WantingEnd } from './wanting-end.js'
import { Watchers } from './watchers.js'

const tokenDigits = 16

export class Streams {
  /** The streams whose links have not ended. */
  readonly open = new Set<RoomsStream>()
  /** The rooms that peers have asked for in vain. */
  refusals = 0
  readonly #wanting = new Set<WantingEnd>()
  readonly #context: StreamContext
  /** The streams that have a direction left. */
  #unfinished = 0
  #onIdle: () => void = ignore

  constructor(context: RoomContext, places: RoomCache, private readonly limits: Limits) {
    const { host, random } = context.given
    this.#context = {
      ...context,
      places,
      watchers: new Watchers(),
      pace: new LoadPace(context.limits.allLoadsPerSecondMax),
      // The hosts of a simulation may have equal seeds.
      token: sha256(encoder.encode(host + hexOf(tokenDigits, random))).slice(0, tokenDigits),
      random: random ?? Math.random,
      countRefusal: () => void (this.refusals += 1)
    }
  }

  /** @throws GossipError `ERR_PEERS` */
  create(options: RoomsStreamOptions): RoomsStream {
    const { open } = this
    if (open.size >= this.#context.limits.streamsMax) {
      throw new GossipError('ERR_PEERS', `${open.size} streams are open, which is the limit streamsMax; no stream was made.`)
    }
    const stream = new RoomsStream(this.#context, this.limits, options, {
      onEnd: (error) => this.#ended(stream, options, error),
      onDone: () => {
        if (--this.#unfinished === 0) this.#onIdle()
      }
    })
    this.#unfinished += 1
    open.add(stream)
    if (stream.link.wanting !== null) this.#wanting.add(stream.link.wanting)
    return stream
  }

  /** How many peers want a room here, with or without a session. */
  peersOf(name: string): number {
    return this.#context.watchers.count(name)
  }

  /** A room has stored changes. */
  changed(name: string): void {
    this.#context.watchers.tell(name)
    for (const end of this.#wanting) end.news(name)
  }

  /** A room may have been created or removed. */
  listed(name: string): void {
    for (const end of this.#wanting) end.list.consider(name)
  }

  /** Begins the sessions of a room that the application has opened, at once: it may write and close in this turn. */
  opened(name: string): void {
    for (const end of this.#wanting) {
      end.list.consider(name)
      end.news(name)
      end.openDue()
    }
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
    return this.#unfinished === 0 ? Promise.resolve() : new Promise((resolve) => void (this.#onIdle = resolve))
  }

  #ended(stream: RoomsStream, { onEnd }: RoomsStreamOptions, error: Error | null): void {
    this.open.delete(stream)
    if (stream.link.wanting !== null) this.#wanting.delete(stream.link.wanting)
    try {
      if (onEnd !== undefined) onEnd(error)
      else if (error !== null && isFault(error)) this.#context.report('error', error, null)
    } catch (thrown) {
      this.#context.report('error', thrown, null)
    }
  }
}

/** Peers come and go, so a lost connection is no fault. */
function isFault(error: Error): boolean {
  return isGossipError(error) && !['ERR_RESET', 'ERR_CUT', 'ERR_TIMEOUT'].includes(error.code)
}
