/**
 * Connects two stores, and moves a frame only when the test says so.
 */
import type { Store, Stream } from '../../index.js'
import { FakePeer } from '../support/stores.js'

/** One direction of a link. */
class Lane {
  readonly #underWay: unknown[] = []
  readonly #input: FakePeer
  #isReading = false
  #isFree = false

  constructor(private readonly from: Stream, to: Stream) {
    this.#input = new FakePeer(to, { deaf: true })
  }

  /** Lets the sender build its next frame. */
  read(): void {
    if (this.#isReading) return
    this.#isReading = true
    this.from.source(null, (end, frame) => {
      if (end) return
      this.#isReading = false
      this.#underWay.push(JSON.parse(JSON.stringify(frame)))
      if (this.#isFree) this.free()
    })
  }

  /** Lets the oldest frame arrive. */
  deliver(): void {
    if (this.#underWay.length > 0) this.#input.say(this.#underWay.shift())
  }

  /** From now on, each frame arrives immediately. */
  free(): void {
    this.#isFree = true
    while (this.#underWay.length > 0) this.deliver()
    this.read()
  }

  /** From now on, frames wait for `deliver` again. */
  hold(): void {
    this.#isFree = false
  }
}

export class SteppedLink {
  readonly lanes: readonly [Lane, Lane]
  readonly errors: Error[] = []
  readonly #streams: readonly Stream[]

  constructor(a: Store, b: Store) {
    const onEnd = (error: Error | null): unknown => error !== null && this.errors.push(error)
    const [left, right] = [a.createStream({ host: b.host, onEnd }), b.createStream({ host: a.host, onEnd })]
    this.#streams = [left, right]
    this.lanes = [new Lane(left, right), new Lane(right, left)]
  }

  /** Loses the frames under way. If only one of the `ends` notices, the other stays half open. */
  cut(ends: readonly number[] = [0, 1]): void {
    for (const lane of this.lanes) lane.hold()
    for (const end of ends) this.#streams[end]?.source(true, () => {})
  }
}
