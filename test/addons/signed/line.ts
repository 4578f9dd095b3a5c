/**
 * Connects two stores by a line in virtual time, which can be slow, and can change frames.
 */
import type { Frame, Source, Store } from '../../../index.js'
import type { Clock } from '../../support/clock.js'
import { FakePeer } from '../../support/stores.js'
import { codeOf } from '../../support/thrown.js'

export type LineOptions = {
  /** 4 is 32 kbit/s. */
  bytesPerMs?: number
  /** Returns the frames that arrive in place of one that the store `from` has sent. */
  edit?: (frame: Frame, from: Store) => unknown[]
}

export class Line {
  /** What both ends have sent. */
  readonly frames: Frame[] = []
  /** The codes of the errors with which the streams have ended. */
  readonly errors: unknown[] = []
  readonly #sources: Source<Frame>[]

  constructor(private readonly clock: Clock, a: Store, b: Store, private readonly options: LineOptions = {}) {
    const onEnd = (error: Error | null): void => {
      if (error) this.errors.push(codeOf(error))
    }
    const [left, right] = [a.createStream({ onEnd, expected: false }), b.createStream({ onEnd, expected: false })]
    this.#sources = [left.source, right.source]
    this.#carry(a, left.source, new FakePeer(right, { deaf: true }))
    this.#carry(b, right.source, new FakePeer(left, { deaf: true }))
  }

  /**
   * The bytes of both directions, without pings. A tally depends on the session's random nonces, so
   * each of its numbers counts as three characters, which makes all runs give the same result.
   */
  get bytes(): number {
    const frames = this.frames.filter((frame) => !('t' in frame))
    return JSON.stringify(frames, (key, value) => key === 'tally' ? value.map(() => -10) : value).length
  }

  /** Runs the clock, and then cuts the line. */
  last(ms: number): this {
    this.clock.run(ms)
    for (const source of this.#sources) source(true, () => {})
    this.clock.run(10)
    return this
  }

  #carry(from: Store, source: Source<Frame>, to: FakePeer): void {
    const { bytesPerMs = Infinity, edit = (frame) => [frame] } = this.options
    source(null, (end, frame) => {
      if (end) return
      const text = JSON.stringify(frame)
      this.frames.push(JSON.parse(text) as Frame)
      this.clock.after(1 + text.length / bytesPerMs, () => {
        for (const edited of edit(JSON.parse(text) as Frame, from)) to.say(edited)
        this.#carry(from, source, to)
      })
    })
  }
}
