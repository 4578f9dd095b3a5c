/**
 * Carries the application's rooms over a peer's connections. It imports only the types of rooms.
 *
 * An end with `want` calls `rooms` on each connection, and the called end applies its `allow`. So two
 * calls never compete. The caller calls again after each stream, with backoff.
 *
 * A call that ends before its first data is an answer. A normal end means "not now". An error means
 * that the peer lacks the method, or has another `net`; no call follows then.
 */
import {
  closedError,
  GossipError,
  isGossipError,
  reasonIn,
  misuse,
  shown,
  wrongOption,
  type SessionError
} from '../../../lib/base/errors.js'
import { checkOptions, hasCalls, type Rule } from '../../../lib/base/option-rules.js'
import { ignore } from '../../../lib/base/pull.js'
import { Backoff } from '../../dial/backoff.js'
import type { Identity } from '../../../lib/protocol/signed/identity.js'
import { pipeFrames } from '../../common/pipe.js'
import type { RoomRule, RoomsStreamOptions } from '../../rooms/options.js'
import type { Rooms } from '../../rooms/rooms.js'
import type { RoomsStream } from '../../rooms/wire/rooms-stream.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { ended, whenPeerAnswers } from './connection.js'
import type { CarryOptions, PeerRoomRule } from './options.js'
import type { Caller, Frames, Rpc } from './peer-types.js'
import { windowed } from './flow-control-window.js'

/** `silenceMs` is the silence after which secret-stack closes a connection. */
export type Surroundings = { name: string; net: string; silenceMs: number }

/** It is no `Error`, because muxrpc would send the stack to the peer. */
const otherNet = { name: 'Error', message: 'its plugin has another net' }

/** Peers come and go, so these ends are no faults. */
const lostCodes: unknown[] = ['ERR_RESET', 'ERR_CUT', 'ERR_TIMEOUT']

/** After this many calls in a row with the answer "not now", the rooms emit an error. */
const quietCalls = 5

export class CarriedRooms {
  #carried: { rooms: Rooms; options: CarryOptions } | null = null
  /** The open connections, each with a function that stops its calls. */
  readonly #connections = new Map<Rpc, () => void>()
  /** The last call from each connection. */
  readonly #answers = new WeakMap<Caller, Connection>()
  #isClosed = false

  constructor(private readonly surroundings: Surroundings) {}

  /** @throws GossipError `ERR_OPTION`, `ERR_CLOSED` */
  carry(rooms: Rooms, options: CarryOptions): void {
    if (!hasCalls(rooms, ['createStream', 'review'])) throw wrongOption('rooms', 'the result of await createRooms(…)', rooms)
    const rule: Rule = ['true, false or a function', (value) => typeof value === 'boolean' || typeof value === 'function']
    checkOptions(options ?? {}, { allow: rule, want: rule }, 'carry')
    if (!options?.allow && !options?.want) throw misuse('carry needs allow (the rooms that peers may use here), or want')
    if (this.#isClosed || rooms.isClosed) throw closedError(rooms.host, 'no rooms are carried')
    if (this.#carried?.rooms.isClosed === false) throw misuse('the plugin carries rooms already: close those first')
    this.#carried = { rooms, options: { ...options } }
    for (const rpc of [...this.#connections.keys()]) this.#begin(rpc)
  }

  /** Call for each new connection. */
  add(rpc: Rpc): void {
    if (rpc.closed === true) return
    this.#connections.set(rpc, ignore)
    rpc.on('closed', () => {
      this.#connections.get(rpc)?.()
      this.#connections.delete(rpc)
    })
    this.#begin(rpc)
  }

  /** Returns this end of a peer's call. It replaces the connection's earlier one. */
  answer(caller: Caller, net: unknown): Frames {
    if (net !== this.surroundings.net) return ended(otherNet)
    this.#answers.get(caller)?.destroy()
    if (this.#carried === null || this.#carried.rooms.isClosed) return ended(true)
    const { rooms, options: { allow } } = this.#carried
    const { id } = caller
    const stream = streamOf(rooms, { user: id, allow: ruleFor(id, allow), onEnd: (error) => reportFault(rooms, id, error) })
    if (stream === null) return ended(true)
    const { connection, call } = windowed()
    this.#answers.set(caller, connection)
    pipeFrames(stream, connection, rooms.limits)
    return call
  }

  /** Closes the rooms. They also report a failure themselves. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#carried?.rooms.close()
  }

  #begin(rpc: Rpc): void {
    this.#connections.get(rpc)?.()
    if (!this.#carried?.options.want) return
    const calls = new RoomsStreamCalls(this.#carried.rooms, rpc, ruleFor(rpc.id, this.#carried.options.want), this.surroundings)
    this.#connections.set(rpc, () => calls.stop())
    calls.call()
  }
}

/** Keeps one stream open on a connection, for the rooms that this end wants. */
class RoomsStreamCalls {
  readonly #backoff: Backoff
  /** Cancels the next call, or the next ping. */
  #cancel: () => void = ignore
  #isStopped = false
  #unanswered = 0

  constructor(
    private readonly rooms: Rooms,
    private readonly rpc: Rpc,
    private readonly want: RoomRule,
    private readonly surroundings: Surroundings
  ) {
    this.#backoff = new Backoff(rooms.limits, Math.random)
  }

  call(): void {
    const { rooms, rooms: { time, limits }, rpc, want, surroundings: { name, net } } = this
    if (rooms.isClosed) return
    const remote = rpc[name] as { rooms?(net: string, onEnd: () => void): Frames } | undefined
    if (remote?.rooms === undefined) return this.#takeAnswer({ message: 'the manifest lacks them' })
    const startedAt = time.now()
    const stream = streamOf(rooms, {
      id: rpc.id,
      want,
      onEnd: (error) => {
        if (stream?.isGreeted === true) this.#unanswered = 0
        if (time.now() >= startedAt + limits.stableMs) this.#backoff.reset()
        if (error?.code === 'ERR_SELF' || error?.code === 'ERR_VERSION') this.stop()
        this.#cancel()
        if (stream?.isGreeted === false && error?.code === 'ERR_HELLO') whenPeerAnswers(rpc, () => this.#callLater())
        else this.#callLater()
        reportFault(rooms, rpc.id, error)
      }
    })
    if (stream === null) return this.#callLater()
    this.#pingLater(stream)
    // muxrpc ends the calls of a connection before it reports the connection's end.
    const { connection, call } = windowed((end) => time.soon(() => this.#takeAnswer(end)))
    const theirs = remote.rooms(net, ignore)
    theirs.sink(call.source)
    call.sink(theirs.source)
    pipeFrames(stream, connection, limits)
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel()
  }

  #callLater(): void {
    this.#cancel()
    if (!this.#isStopped) this.#cancel = this.rooms.time.after(this.#backoff.next(1), () => this.call(), true)
  }

  /** The rooms' own pings may be too rare for secret-stack. */
  #pingLater(stream: RoomsStream): void {
    const { rooms: { time, limits }, surroundings: { silenceMs } } = this
    if (silenceMs / 3 >= limits.pingMs) return
    this.#cancel = time.after(silenceMs / 3, () => {
      this.#pingLater(stream)
      stream.ping()
    }, true)
  }

  /** Most peers may lack the plugin, so only a listener hears of these answers. */
  #takeAnswer(end: unknown): void {
    if (this.#isStopped) return
    const { id } = this.rpc
    if (end !== true) {
      this.stop()
      const problem = `${id} takes no rooms (${shown((end as Partial<Error>).message)}); none are replicated on this connection.`
      this.rooms.emitError(new GossipError('ERR_HELLO', problem, { cause: end }))
    } else if (++this.#unanswered === quietCalls) {
      this.rooms.emitError(new GossipError('ERR_HELLO', `${id} carries no rooms now, or is full; it is asked again.`))
    }
  }
}

function ruleFor(id: string, rule: PeerRoomRule = false): RoomRule {
  return typeof rule === 'function' ? (name) => rule(name, id as Identity) : rule
}

/** Returns null if the rooms have no space for a stream. */
function streamOf(rooms: Rooms, options: RoomsStreamOptions): RoomsStream | null {
  try {
    return rooms.createStream(options)
  } catch (error) {
    if (!isGossipError(error)) throw error
    rooms.report('error', error, null)
    return null
  }
}

function reportFault(rooms: Rooms, id: string, error: SessionError | null): void {
  if (!isGossipError(error) || lostCodes.includes(error.code) || (error.code === 'ERR_BYE' && error.cause === 'timeout')) return
  rooms.report('error', new GossipError(error.code, `on the connection to ${id}: ${reasonIn(error)}`, { cause: error }), null)
}
