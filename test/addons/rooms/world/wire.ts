/**
 * Simulates one connection between two hosts of rooms. Its frames pass through the real codec.
 */
import { GossipError } from '../../../../lib/base/errors.js'
import type { Duplex, Source, Through } from '../../../../lib/base/pull.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import type { VirtualClock } from '../../../../addons/sim/clock.js'
import { Pipe } from '../../../../addons/sim/pipe.js'
import type { Process } from './process.js'

/** One end of a wire. */
export type WireEnd = { name: string; process: Process; stream: Duplex<unknown, unknown> }

export type WireOptions = {
  /** Default 10. */
  latencyMs?: number
  /** Default 1,000, which is one megabyte a second. */
  bytesPerMs?: number
  /** The sender waits when so many bytes are in transit or unread. Default 256 kB. */
  windowBytes?: number
  /** Sees, and may change, the frames on their way to the end that was dialled. */
  toServer?: Through<unknown, unknown>
  /** Sees, and may change, the frames on their way to the end that dialled. */
  toClient?: Through<unknown, unknown>
}

/** The ends that learn of a cut. The others are left to their timeouts. */
export type Notice = 'both' | 'client' | 'server' | 'none'

let isTraced = false

/** From now on, prints each frame of any wire as it is sent. */
export function traceFrames(): void {
  isTraced = true
}

type Direction = { from: WireEnd; to: WireEnd; pipe: Pipe }

export class Wire {
  /** The errors with which an end has ended the stream, before any cut. */
  readonly errors: Error[] = []
  /** The rooms for which either end has opened a session, in that order. */
  readonly sessions: string[] = []
  /** The frames that the end that was dialled has sent. */
  serverFrames = 0
  readonly #directions: [Direction, Direction]
  #isUp = true

  constructor(
    private readonly clock: VirtualClock,
    readonly client: WireEnd,
    readonly server: WireEnd,
    private readonly options: WireOptions
  ) {
    this.#directions = [this.#direction(client, server, options.toServer), this.#direction(server, client, options.toClient)]
    for (const { to, pipe } of this.#directions) to.stream.sink(doubleline.parse()(pipe.source))
  }

  /** False after a cut, and once an end has ended the stream. */
  get isUp(): boolean {
    return this.#isUp
  }

  /** The delivered bytes of both directions. */
  get bytes(): number {
    return this.#directions[0].pipe.bytes + this.#directions[1].pipe.bytes
  }

  /** Breaks the connection. All bytes in transit are lost. */
  cut(notice: Notice = 'both'): void {
    this.#isUp = false
    for (const { pipe } of this.#directions) pipe.break(false)
    const reason = new GossipError('ERR_RESET', 'the simulated connection broke.')
    for (const { to, pipe } of this.#directions) {
      if (to.process.isRunning && (notice === 'both' || notice === (to === this.client ? 'client' : 'server'))) pipe.end(reason)
    }
  }

  /** Holds back all bytes until `resume`. Neither end is told. */
  stall(): void {
    for (const { pipe } of this.#directions) pipe.silent = true
  }

  resume(): void {
    if (this.#isUp) { for (const { pipe } of this.#directions) pipe.speak() }
  }

  #direction(from: WireEnd, to: WireEnd, through: Through<unknown, unknown> = (read) => read): Direction {
    const { latencyMs = 10, bytesPerMs = 1_000, windowBytes = 1 << 18 } = this.options
    const bytes = doubleline.stringify()(through(this.#watched(from, to)))
    // An abort travels like a frame: the sender learns of it after all that the receiver has sent.
    const read: Source<Uint8Array> = (abort, cb) => {
      if (abort) from.process.after(latencyMs + windowBytes / bytesPerMs, () => bytes(abort, cb))
      else if (from.process.isRunning) bytes(null, cb)
    }
    return { from, to, pipe: new Pipe(this.clock, { latencyMs: () => latencyMs, bytesPerMs, windowBytes }, read, () => {}) }
  }

  #watched(from: WireEnd, to: WireEnd): Source<unknown> {
    return (abort, cb) => {
      from.stream.source(abort, (end, frame) => {
        if (end instanceof Error && this.#isUp) this.errors.push(end)
        if (end) this.#isUp = false
        else if (from === this.server) this.serverFrames += 1
        const [type, , name] = messageOf(frame)
        if (type === 'open') this.sessions.push(String(name))
        if (isTraced) console.log(`${this.clock.now().toFixed(0)} ${from.name} → ${to.name}`, end ?? JSON.stringify(frame))
        cb(end, frame)
      })
    }
  }
}

/** Returns the message of the rooms' layer in a frame, such as `['open', 1, 'lunch']`; else `[]`. */
export function messageOf(frame: unknown): readonly unknown[] {
  const message = (frame as { $?: unknown } | undefined)?.$
  return Array.isArray(message) ? message : []
}
