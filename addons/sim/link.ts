/**
 * A simulated link between two hosts. It reconnects after a lost connection, unless it was cut.
 */
import { GossipError } from '../../lib/base/errors.js'
import { ignore, type Source } from '../../lib/base/pull.js'
import { checkKeys } from '../../lib/base/option-rules.js'
import type { StreamOptions } from '../../lib/host/core/options.js'
import type { SessionStream } from '../../lib/host/stream/session-stream.js'
import type { Session } from '../../lib/protocol/sync/session.js'
import { doubleline } from '../../lib/protocol/wire/codec.js'
import type { Frame } from '../../lib/protocol/wire/message.js'
import type { Chance } from './chance.js'
import { checkNumber } from './check-number.js'
import type { VirtualClock } from './clock.js'
import type { SimHost } from './host.js'
import { Pipe } from './pipe.js'
import type { PipeOptions } from './pipe.js'

/** Options of a link. Durations are in milliseconds. */
export type LinkOptions = {
  /** The latency: fixed, or exponentially distributed with a mean. Default 10. */
  latencyMs?: number | { mean: number } | undefined
  /** The bandwidth. Default 1,000, which is one megabyte per second. */
  bytesPerMs?: number | undefined
  /** The sender waits when this many bytes are in transit or unread. Default 256 kB. */
  windowBytes?: number | undefined
  /** The mean delay before a reconnect. Default 200. */
  redialMs?: number | undefined
  /** The stream options of the first and of the second host. */
  streams?: [StreamOptions, StreamOptions] | undefined
}

/** Observes the traffic of a link. */
export type LinkWatch = {
  /** Called when bytes arrive at the host `to`. */
  chunk(link: SimLink, to: SimHost, bytes: Uint8Array): void
}

/** Which hosts notice that a connection is lost. */
export type Notice = 'both' | 'none' | 'first' | 'second'

export class SimLink {
  /** Whether the link should be connected. False after `cut`. */
  wanted = true
  /** The number of connections made so far. */
  connections = 0
  /** @internal The sessions of the first and of the second host; null without a connection. */
  sessions: [Session, Session] | null = null
  /** Bytes and frames of earlier connections, in both directions. */
  private past = { bytes: 0, frames: 0 }
  private pipes: [Pipe, Pipe] | null = null
  private silent: [boolean, boolean] = [false, false]
  private readonly pipeOptions: PipeOptions

  constructor(
    readonly hosts: readonly [SimHost, SimHost],
    private readonly clock: VirtualClock,
    private readonly chance: Chance,
    private readonly options: LinkOptions,
    private readonly watch: LinkWatch
  ) {
    this.pipeOptions = pipeOptionsOf(options, chance)
    this.connect()
  }

  get up(): boolean {
    return this.pipes !== null
  }

  get bytes(): number {
    return this.past.bytes + sum(this.pipes, ({ bytes }) => bytes)
  }

  /** The number of delivered chunks. The codec writes one frame per chunk. */
  get frames(): number {
    return this.past.frames + sum(this.pipes, ({ chunks }) => chunks)
  }

  /** Bytes that are in transit or unread. */
  get load(): number {
    return sum(this.pipes, ({ load }) => load)
  }

  joins(a: SimHost, b: SimHost): boolean {
    return this.hosts.includes(a) && this.hosts.includes(b)
  }

  /** Breaks the connection until `heal` is called. With `partial`, half a frame still arrives. */
  cut(notice: Notice = 'both', partial = false): void {
    this.wanted = false
    this.lose(notice, partial)
  }

  /** Reconnects, and ends any silence. */
  heal(): void {
    this.silence(false, false)
    this.wanted = true
    this.connect()
  }

  /**
   * Sets whether the bytes from the first host, and from the second host, are held back.
   *
   * The bytes arrive when the silence ends, if the connection still exists.
   */
  silence(first: boolean, second: boolean): void {
    this.silent = [first, second]
    this.pipes?.forEach((pipe, i) => {
      if (this.silent[i] === true) pipe.silence()
      else if (pipe.silent) pipe.speak()
    })
  }

  /** Breaks the connection. The link reconnects if `wanted` is true. */
  lose(notice: Notice = 'both', partial = false): void {
    const { pipes } = this
    if (pipes === null) return
    this.forget(pipes)
    const reason = new GossipError('ERR_RESET', 'the simulated connection broke.')
    const [there, back] = pipes
    there.break(partial)
    back.break(partial)
    if (notice === 'both' || notice === 'first') this.notify(back, there, reason)
    if (notice === 'both' || notice === 'second') this.notify(there, back, reason)
    this.redial()
  }

  /** Reports the broken connection to the host that reads from `into`. */
  private notify(into: Pipe, out: Pipe, reason: GossipError): void {
    into.end(reason)
    out.abort(reason)
  }

  /** Breaks the connection because `host` has crashed. The other host notices. */
  abandon(host: SimHost): void {
    const notices: Notice[] = ['both', host === this.hosts[0] ? 'second' : 'first']
    this.lose(this.chance.pick(notices))
  }

  connect(): void {
    const [first, second] = this.hosts
    if (this.pipes !== null || !this.wanted) return
    if (!first.running || !second.running) return this.redial()
    const { clock, pipeOptions, watch, options } = this
    this.connections += 1
    const left = first.store.createStream({ id: second.name, expected: false, onEnd: ignore, ...options.streams?.[0] })
    const right = second.store.createStream({ id: first.name, expected: false, onEnd: ignore, ...options.streams?.[1] })
    const pipeOf = (from: SimHost, source: Source<Frame>, to: SimHost): Pipe => {
      const bytes = doubleline.stringify()(pausable(from, source))
      return new Pipe(clock, pipeOptions, bytes, (chunk) => watch.chunk(this, to, chunk))
    }
    const pipes: [Pipe, Pipe] = [pipeOf(first, left.source, second), pipeOf(second, right.source, first)]
    this.pipes = pipes
    this.sessions = [(left as SessionStream).session, (right as SessionStream).session]
    this.silence(...this.silent)
    right.sink(parserOf(second)(this.incomingSource(pipes, pipes[0], second)))
    left.sink(parserOf(first)(this.incomingSource(pipes, pipes[1], first)))
  }

  /**
   * Returns the source that `host` reads. A pause delays the data. Its end triggers a reconnect.
   */
  private incomingSource(pipes: [Pipe, Pipe], pipe: Pipe, host: SimHost): Pipe['source'] {
    return (abort, cb) => {
      pipe.source(abort, (end, chunk) => {
        if (end && this.pipes === pipes) {
          this.forget(pipes)
          this.redial()
        }
        host.act(() => cb(end, chunk))
      })
    }
  }

  private forget(pipes: [Pipe, Pipe]): void {
    this.past = {
      bytes: this.past.bytes + sum(pipes, ({ bytes }) => bytes),
      frames: this.past.frames + sum(pipes, ({ chunks }) => chunks)
    }
    this.pipes = this.sessions = null
  }

  private redial(): void {
    if (this.wanted) this.clock.after(this.chance.span(this.options.redialMs ?? 200), () => this.connect())
  }
}

/** Returns the options of a link's pipes, with the defaults filled in. */
export function pipeOptionsOf(options: LinkOptions, chance: Chance): PipeOptions {
  const { latencyMs = 10, bytesPerMs = 1_000, windowBytes = 1 << 18 } = options
  const nextLatencyMs = typeof latencyMs === 'number' ? () => latencyMs : () => chance.span(latencyMs.mean)
  return { latencyMs: nextLatencyMs, bytesPerMs, windowBytes }
}

/** Wraps a host's source, so that reads wait while the host is paused. */
export function pausable<T>(host: SimHost, source: Source<T>): Source<T> {
  return (abort, cb) => host.act(() => source(abort, cb))
}

function sum(pipes: readonly Pipe[] | null, of: (pipe: Pipe) => number): number {
  return (pipes ?? []).reduce((total, pipe) => total + of(pipe), 0)
}

/** @throws GossipError `ERR_OPTION` */
export function checkLinks(links: LinkOptions): void {
  checkKeys(links, ['latencyMs', 'bytesPerMs', 'windowBytes', 'redialMs', 'streams'], 'links')
  const { latencyMs = 0, bytesPerMs = 1, windowBytes = 1, redialMs = 0 } = links
  checkNumber('latencyMs', typeof latencyMs === 'number' ? latencyMs : latencyMs.mean, 0, 1e9)
  checkNumber('bytesPerMs', bytesPerMs, 1e-3, 1e12)
  checkNumber('windowBytes', windowBytes, 1, 1e12)
  checkNumber('redialMs', redialMs, 0, 1e9)
}

/** Returns a decoder that obeys the host's limits. */
export function parserOf(host: SimHost): ReturnType<typeof doubleline.parse> {
  const { frameBytesMax, frameDepthMax } = host.core.limits
  return doubleline.parse({ frameBytesMax, frameDepthMax })
}
