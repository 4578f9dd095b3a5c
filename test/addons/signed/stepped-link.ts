/**
 * Connects two stores, and moves a frame only when the test says so.
 */
import type { Frame, Store } from '../../../index.js'
import { FakePeer } from '../../support/stores.js'

type Stream = ReturnType<Store['createStream']>

/** One direction of a link. */
class Lane {
  readonly arrived: Frame[] = []
  readonly #underWay: Frame[] = []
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
      this.#underWay.push(JSON.parse(JSON.stringify(frame)) as Frame)
      if (this.#isFree) this.free()
    })
  }

  /** Lets the oldest frame arrive. */
  deliver(): void {
    const frame = this.#underWay.shift()
    if (frame === undefined) return
    this.arrived.push(frame)
    this.#input.say(frame)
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

  /** Moves both directions on by one frame. */
  step(): void {
    for (const lane of this.lanes) lane.deliver()
    for (const lane of this.lanes) lane.read()
  }

  /** From now on, all frames arrive immediately. */
  free(): void {
    for (const lane of this.lanes) lane.free()
  }

  /** Loses the frames under way. If only one of the `ends` notices, the other stays half open. */
  cut(ends: readonly number[] = [0, 1]): void {
    for (const lane of this.lanes) lane.hold()
    for (const end of ends) this.#streams[end]?.source(true, () => {})
  }
}
