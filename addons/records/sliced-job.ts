/**
 * Runs work in slices, which a caller that cannot wait may finish at once.
 */
import { sliceSteps, type Work } from '../../lib/base/slices.js'
import type { Time } from '../../lib/base/time.js'
import { inSlices } from '../../lib/base/turns.js'

export class SlicedJob {
  /** False while any work is left. */
  isDone = true
  #done = Promise.resolve()
  #work: Work | null = null

  /** `onDone` is called whenever the last work has ended. */
  constructor(private readonly time: Time, private readonly onDone: () => void) {}

  /** Adds work after any that is left. It begins with an extra slice, so that most apps never see it. */
  add(work: Work): void {
    const all = this.#run(this.#work, work, () => this.#work === all)
    this.#work = all
    this.isDone = false
    for (let steps = 0; steps < sliceSteps && !this.isDone;) steps += all.next().value ?? 0
    this.#done = inSlices(this.time, all)
  }

  /** Works without a pause, until nothing is left or `isEnough` says so. */
  finish(isEnough = (): boolean => false): void {
    for (let isLeft = true; isLeft && !isEnough();) isLeft = this.#work?.next().done === false
  }

  async done(): Promise<void> {
    while (!this.isDone) await this.#done
  }

  *#run(earlier: Work | null, work: Work, isLast: () => boolean): Work {
    if (earlier !== null) yield* earlier
    yield* work
    if (!isLast()) return
    this.#work = null
    this.isDone = true
    this.onDone()
  }
}
