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
 *
 * A host's streams and its protocol share `Replica.slicer`. Work that a timer or a journal paces
 * takes the size of its steps from `sliceSteps`. This file knows no time; `inSlices` is in turns.ts.
 */

/** Work that can be paused. It yields its cost in steps. A step takes about a microsecond. */
export type Work<Result = void> = Generator<number, Result, undefined>

/** The steps in one turn of the event loop. */
export const sliceSteps = 5_000

/** The steps for each change that is dropped from the log. */
export const dropSteps = 5

/** Shares one slice in each turn among all its jobs, so that many jobs block no longer than one. */
export class Slicer {
  /** Each job does one piece of its work, and returns the cost. They take turns in this order. */
  readonly #jobs = new Set<() => number>()
  #stepsLeft = sliceSteps
  #isRunning = false
  #isTurnDue = false

  /** @param afterSlice runs a function in a later turn */
  constructor(private readonly afterSlice: (run: () => void) => void) {}

  /**
   * Counts work that the caller has done itself, for work that is driven by callbacks. Calls `next`
   * at once if this turn's slice is not used up, and else in a later turn.
   */
  spend(steps: number, next: () => void): void {
    this.#stepsLeft -= steps
    const canGoOn = this.#stepsLeft > 0 && this.#jobs.size === 0
    if (!canGoOn) {
      this.#jobs.add(() => {
        next()
        return 0
      })
    }
    this.#requestTurn()
    if (canGoOn) next()
  }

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
    try {
      for (const job of this.#jobs) {
        if (this.#stepsLeft <= 0) break
        this.#jobs.delete(job)
        // The job may call `spend`, so `#stepsLeft` is read after it.
        const steps = job()
        this.#stepsLeft -= steps
      }
    } finally {
      this.#isRunning = false
      this.#requestTurn()
    }
  }

  #requestTurn(): void {
    if (this.#isTurnDue || (this.#stepsLeft === sliceSteps && this.#jobs.size === 0)) return
    this.#isTurnDue = true
    this.afterSlice(() => {
      this.#isTurnDue = false
      // The work may have run earlier in this turn, when a socket was read. If it took two slices,
      // other tasks come first.
      this.#stepsLeft = this.#stepsLeft > -sliceSteps ? sliceSteps : 0
      this.#runSlice()
    })
  }
}

/** Runs work without a pause, for callers that cannot wait. */
export function atOnce<Result>(work: Work<Result>): Result {
  for (;;) {
    const next = work.next()
    if (next.done === true) return next.value
  }
}

/** A loop of small pieces pauses only after this many steps, because a pause costs a fifth of a step. */
export const portionSteps = 250

/** Calls `visit` for each item, which takes about `stepsEach` steps. */
export function* forEachInSteps<Item>(items: Iterable<Item>, stepsEach: number, visit: (item: Item) => void): Work {
  let steps = 0
  for (const item of items) {
    visit(item)
    steps += stepsEach
    if (steps < portionSteps) continue
    yield steps
    steps = 0
  }
  if (steps > 0) yield steps
}
