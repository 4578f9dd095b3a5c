/**
 * A connection between two hosts of a history, and what is known about the stream at each end.
 *
 * That knowledge comes from the frames and from `onEnd`, never from the store's own view of its peers.
 */
import type { Duplex, StreamOptions } from '../../../index.js'
import type { VirtualClock } from '../../../lib/sim/clock.js'
import { Wire, type Notice } from '../../rooms/world/wire.js'
import type { Host } from './host.js'
import type { Dial, Label } from './script.js'
import type { Write } from './writes.js'

/** A number that orders events, also within one instant. */
export type Moment = number

let moments = 0

export function nextMoment(): Moment {
  return moments += 1
}

/** One host's stream. */
export class End {
  readonly createdAt = nextMoment()
  greetedAt: Moment = Infinity
  endedAt: Moment = Infinity
  /** What the host at the other end held when the stream was created. */
  readonly offered: readonly Write[]
  /** The name in the peer's hello; null before that. */
  peer: string | null = null
  /** The argument of `onEnd`. */
  error: Error | null = null
  /** The clock's time at the last frame, and the longest time without one before that. */
  heardMs: number
  gapMsMax = 0
  line: Line | null = null
  readonly id: string | null
  readonly stream: Duplex<unknown, unknown>
  #hasLeft = false

  /** `far` is null for a visitor. */
  constructor(readonly host: Host, readonly far: Host | null, readonly label: Label, id: string, onEnd = (): void => {}) {
    this.offered = far?.held ?? []
    this.heardMs = host.process.now()
    this.id = label === 'id' ? id : null
    const options: Record<Label, StreamOptions> = {
      none: {},
      id: { id },
      host: { host: far?.name },
      unexpected: { expected: false }
    }
    host.ends.push(this)
    host.expected.created(this)
    const { source, sink } = host.calls.createStream({
      ...options[label],
      onEnd: (error) => {
        this.#end(error)
        onEnd()
      }
    })
    this.stream = {
      source,
      sink: (read) => sink((abort, cb) => read(abort, (end, frame) => {
        if (!host.process.isRunning) return
        if (!end && this.isOpen) this.#hear(frame)
        cb(end, frame)
      }))
    }
  }

  get isOpen(): boolean {
    return this.endedAt === Infinity
  }

  /** Whether a call of `ready` waits for this stream, if it is open then. */
  get isAwaited(): boolean {
    return this.label !== 'unexpected'
  }

  /** The time since the last frame. */
  get quietMs(): number {
    return this.host.process.now() - this.heardMs
  }

  /** Whether frames travel both ways, and both clocks allow all registers. */
  get isGood(): boolean {
    const { host, far, line } = this
    if (far === null || line?.isWorking !== true) return false
    const now = Math.min(host.now(), far.now())
    return !host.writes.some((write) => (write.stampAt ?? 0) > now && host.has(write) !== far.has(write))
  }

  #hear(frame: unknown): void {
    this.gapMsMax = Math.max(this.gapMsMax, this.quietMs)
    this.heardMs = this.host.process.now()
    for (const message of [frame].flat() as { v?: number; h?: string; leave?: boolean }[]) {
      this.#hasLeft ||= message.leave === true
      if (message.v === undefined || message.h === undefined) continue
      this.peer = message.h
      this.greetedAt = nextMoment()
      this.host.expected.greeted(this, message.h)
    }
  }

  #end(error: Error | null): void {
    this.endedAt = nextMoment()
    this.error = error
    if (this.#hasLeft && this.peer !== null) this.host.expected.left(this.peer)
  }
}

export class Line {
  readonly ends: readonly [End, End]
  readonly #wire: Wire
  #isCut = false
  #isStalled = false
  /** Whether it was ever cut or stalled. */
  #wasDisturbed = false

  /** `onEnd` is called when the stream of `from` ends. */
  constructor(clock: VirtualClock, readonly dial: Dial, from: Host, to: Host, onEnd: () => void) {
    const { labels = ['none', 'none'], latencyMs = 10, isSlow = false } = dial
    this.ends = [new End(from, to, labels[0], `to-${dial.to}`, onEnd), new End(to, from, labels[1], `to-${dial.from}`)]
    for (const end of this.ends) end.line = this
    const wireEndOf = ({ host: { name, process }, stream }: End) => ({ name, process, stream })
    this.#wire = new Wire(clock, wireEndOf(this.ends[0]), wireEndOf(this.ends[1]), { latencyMs, bytesPerMs: isSlow ? 1 : 1_000 })
  }

  get isWorking(): boolean {
    return !this.#isCut && !this.#isStalled && this.ends.every(({ isOpen, host }) => isOpen && !host.isClosed)
  }

  /** Whether it has always carried frames without delay. */
  get isFlawless(): boolean {
    return !this.#wasDisturbed && this.dial.isSlow !== true
  }

  cut(notice: Notice): void {
    this.#isCut = this.#wasDisturbed = true
    this.#wire.cut(notice)
  }

  stall(): void {
    this.#isStalled = this.#wasDisturbed = true
    this.#wire.stall()
  }

  resume(): void {
    this.#isStalled = false
    this.#wire.resume()
  }
}
