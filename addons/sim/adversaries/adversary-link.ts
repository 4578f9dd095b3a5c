/**
 * Connects an adversary to a host.
 *
 * The connection uses the host's ordinary streams, but the adversary can send any bytes.
 */
import { GossipError } from '../../../lib/base/errors.js'
import { ignore, type Duplex, type Source, type SourceCallback } from '../../../lib/base/pull.js'
import { doubleline } from '../../../lib/protocol/wire/codec.js'
import type { Frame, Message } from '../../../lib/protocol/wire/message.js'
import type { Chance } from '../chance.js'
import { MessageReader, messagesIn } from './message-reader.js'
import type { VirtualClock } from '../clock.js'
import type { SimHost } from '../host.js'
import { parserOf, pausable } from '../link.js'
import { Pipe } from '../pipe.js'
import type { PipeOptions } from '../pipe.js'
import { framesMax } from './traffic-record.js'
import type { AdversaryContext, Behaviour } from './context.js'

/** The clock, the random numbers, the pipes' options and the mean delay before a reconnect. */
export type DialOptions = { clock: VirtualClock; chance: Chance; pipe: PipeOptions; redialMs: number }

/** The maximum number of queued frames. If the host does not read, further frames are dropped. */
const waitingMax = 200

const encoder = new TextEncoder()

export class AdversaryLink {
  /** The number of connections made so far. */
  connections = 0
  /** The number of changes sent over this connection, for the field `u` of a `have`. */
  said = 0
  /** Decodes the host's messages on this connection. */
  hearing = new MessageReader()
  private sentReader = new MessageReader(this.hearing)
  private pipes: [there: Pipe, back: Pipe] | null = null
  private recording: Message[][] = []
  private waiting: Uint8Array[] = []
  private pendingRead: SourceCallback<Uint8Array> | null = null
  private isStopped = false

  constructor(
    readonly host: SimHost,
    private readonly context: AdversaryContext,
    private readonly options: DialOptions,
    private readonly behaviour: Behaviour
  ) {}

  get up(): boolean {
    return this.pipes !== null
  }

  /** Bytes that are in transit or unread. */
  get load(): number {
    return (this.pipes ?? []).reduce((sum, { load }) => sum + load, 0)
  }

  /** Sends any JSON value as a frame. */
  say(frame: unknown): void {
    const text = JSON.stringify(frame) as string | undefined
    if (text === undefined) return
    this.context.traffic.say(frame, this.sentReader)
    for (const message of Array.isArray(frame) ? (frame as unknown[]) : [frame]) this.said += lengthOf(message)
    this.sayBytes(encoder.encode(`${text}\n\n`))
  }

  /** Sends raw bytes. */
  sayBytes(bytes: Uint8Array): void {
    if (this.waiting.length >= waitingMax) return
    this.waiting.push(bytes)
    this.flush()
  }

  connect(): void {
    const { host } = this
    const { clock, pipe } = this.options
    if (this.pipes !== null || this.isStopped) return
    if (!host.running) return this.redial()
    const stream = this.streamOf(host)
    if (stream === null) return this.redial()
    const pipes: [Pipe, Pipe] = [
      new Pipe(clock, pipe, this.outgoingSource(), () => {}),
      new Pipe(clock, pipe, doubleline.stringify()(pausable(host, stream.source)), () => {})
    ]
    this.connections += 1
    this.begin(pipes)
    const incoming: Source<Uint8Array> = (abort, cb) => pipes[0].source(abort, (end, bytes) => {
      if (end) this.forget(pipes)
      host.act(() => cb(end, bytes))
    })
    stream.sink(parserOf(host)(incoming))
    if (this.behaviour.open === undefined) this.context.hello(this)
    else this.behaviour.open(this)
    this.read(pipes)
  }

  /**
   * Drops the connection, and reconnects after a delay. `isNoticed` notifies the host.
   */
  drop(isNoticed = true): void {
    const { pipes } = this
    if (pipes === null) return
    const [there, back] = pipes
    this.forget(pipes)
    there.break(this.options.chance.odds(0.5))
    back.break(false)
    if (!isNoticed) return
    const reason = new GossipError('ERR_RESET', 'the foe dropped the connection.')
    there.end(reason)
    back.abort(reason)
  }

  /** Drops the connection permanently. */
  stop(): void {
    this.isStopped = true
    this.drop()
  }

  /** Creates a stream at the host. Returns null if the host refuses another stream. */
  private streamOf({ store }: SimHost): Duplex<Frame, unknown> | null {
    try {
      return store.createStream({ id: this.context.name, expected: false, onEnd: ignore })
    } catch {
      return null
    }
  }

  private begin(pipes: [Pipe, Pipe]): void {
    this.pipes = pipes
    this.said = 0
    this.hearing = new MessageReader()
    this.sentReader = new MessageReader(this.hearing)
    this.recording = this.context.traffic.record(this.host.name)
    this.waiting = []
    this.pendingRead = null
  }

  /** Returns the source that the host reads. It ends once a newer connection exists. */
  private outgoingSource(): Source<Uint8Array> {
    const connection = this.connections + 1
    return (abort, cb) => {
      if (abort || connection !== this.connections) return cb(abort || true)
      this.pendingRead = cb
      this.flush()
    }
  }

  private flush(): void {
    const { pendingRead } = this
    if (pendingRead === null || this.waiting.length === 0) return
    this.pendingRead = null
    pendingRead(null, this.waiting.shift())
  }

  private read(pipes: [Pipe, Pipe]): void {
    pipes[1].source(null, (end, bytes) => {
      if (end) return this.forget(pipes)
      if (this.pipes !== pipes) return
      const messages = messagesIn(bytes as Uint8Array)
      if (this.recording.length < framesMax) this.recording.push(messages)
      for (const message of messages) {
        this.context.traffic.hear(message, this.hearing)
        if (this.pipes === pipes) this.behaviour.hear?.(this, message)
      }
      if (this.behaviour.reads !== false && this.pipes === pipes) this.read(pipes)
    })
  }

  private forget(pipes: [Pipe, Pipe]): void {
    if (this.pipes !== pipes) return
    this.pipes = null
    this.redial()
  }

  private redial(): void {
    const { clock, chance, redialMs } = this.options
    if (!this.isStopped) clock.after(chance.span(redialMs), () => this.connect())
  }
}

/** Returns the number of changes in a message, or 0 for other messages. */
function lengthOf(message: unknown): number {
  const { q } = (message ?? {}) as { q?: unknown }
  return Array.isArray(q) ? q.length : 0
}
