/**
 * Runs long work in slices, so that it does not block the event loop.
 *
 * Work is a generator. It yields the cost of what it has just done, wherever it may be paused:
 *
 *     function* sum(rows: Row[]): Work<number> {
 *       let total = 0
 *       for (const row of rows) {
 *         total += row.amount
 *         yield 1
 *       }
 *       return total
 *     }
 *     const total = await inSlices(time, sum(rows))
 *
 * Costs are estimated, not measured. So work pauses at the same places in every run, also in
 * virtual time.
 */
import type { Time } from './time.js'

/** Work that can be paused. It yields its cost in steps. A step takes about a microsecond. */
export type Work<Result = void> = Generator<number, Result, undefined>

/** The steps in one turn of the event loop. */
export const sliceSteps = 5_000

/** Shares one slice in each turn among all its jobs, so that many jobs block no longer than one. */
export class Slicer {
  /** Each job does one piece of its work, and returns the cost. They take turns in this order. */
  readonly #jobs = new Set<() => number>()
  #stepsLeft = sliceSteps
  #isRunning = false
  #isTurnDue = false

  constructor(private readonly time: Time) {}

  /**
   * Runs work, and resolves with its result, or rejects with what it throws. The work begins during
   * this call, unless this turn's slice is used up. To cancel work, let it return.
   */
  run<Result>(work: Work<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      const job = (): number => {
        try {
          const next = work.next()
          if (next.done === true) resolve(next.value)
          else {
            this.#jobs.add(job)
            return next.value
          }
        } catch (error) {
          reject(error)
        }
        return 1
      }
      this.#jobs.add(job)
      this.#runSlice()
    })
  }

  #runSlice(): void {
    if (this.#isRunning) return
    this.#isRunning = true
    for (const job of this.#jobs) {
      if (this.#stepsLeft <= 0) break
      this.#jobs.delete(job)
      this.#stepsLeft -= job()
    }
    this.#isRunning = false
    if (this.#isTurnDue || this.#stepsLeft === sliceSteps) return
    this.#isTurnDue = true
    afterTurn(this.time, () => {
      this.#isTurnDue = false
      this.#stepsLeft = sliceSteps
      this.#runSlice()
    })
  }
}

/** Runs one piece of work, with a slice of its own in each turn. See `Slicer.run`. */
export function inSlices<Result>(time: Time, work: Work<Result>): Promise<Result> {
  return new Slicer(time).run(work)
}

/** Runs work without a pause, for callers that cannot wait. */
export function atOnce<Result>(work: Work<Result>): Result {
  for (;;) {
    const next = work.next()
    if (next.done === true) return next.value
  }
}

/** Resolves after other tasks have had a turn. For loops that also await other things. */
export function turnOf(time: Time): Promise<void> {
  return new Promise((resolve) => afterTurn(time, resolve))
}

/** In a browser, `soon` does not yield to other tasks, but a timer does. */
function afterTurn(time: Time, run: () => void): void {
  if ('setImmediate' in globalThis) time.soon(run)
  else time.after(0, run)
}
