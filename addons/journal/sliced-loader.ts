/**
 * Loads a journal in slices, so that other rooms are served meanwhile, and a page stays usable.
 *
 * The core's own tasks and timers wait for the end. So a load in slices does what a load in one turn
 * does: no sweep, batch or scrub ever sees half a store.
 */
import type { Work } from '../../lib/base/slices.js'
import type { Time } from '../../lib/base/time.js'
import type { Loader } from '../../lib/host/core/loader.js'
import type { ReadJournal } from '../../lib/protocol/persistence/journal.js'
import { readInSteps } from './read-in-steps.js'

/** Pass it to one core as `loader`, and then call `load`. */
export class SlicedLoader implements Loader {
  readonly time: Time
  readonly read: ReadJournal
  #load: Work | null = null
  /** The tasks that wait for the end of the load; null after it. */
  #held: (() => void)[] | null = []

  /** @param checkRead is called once the journal was read, and fails the load if it throws */
  constructor(private readonly hostTime: Time, checkRead?: () => void) {
    this.read = function*(journal, each) {
      yield* readInSteps(journal, each)
      checkRead?.()
    }
    this.time = {
      now: () => hostTime.now(),
      soon: (run) => this.soon(run),
      after: (ms, run, idle) => this.#after(ms, run, idle)
    }
  }

  run(load: Work): void {
    this.#load = load
  }

  /** Loads the core, and returns the result of `finish`, which it calls before any task of the core. */
  *load<Result>(finish: () => Result): Work<Result> {
    if (this.#load !== null) yield* this.#load
    const result = finish()
    const held = this.#held ?? []
    this.#load = null
    this.#held = null
    for (const run of held) this.hostTime.soon(run)
    return result
  }

  private soon(run: () => void): void {
    if (this.#held === null) this.hostTime.soon(run)
    else this.#held.push(run)
  }

  #after(ms: number, run: () => void, idle: boolean | undefined): () => void {
    if (this.#held === null) return this.hostTime.after(ms, run, idle)
    let cancel: (() => void) | null = () => {}
    this.#held.push(() => {
      cancel &&= this.hostTime.after(ms, run, idle)
    })
    return () => {
      cancel?.()
      cancel = null
    }
  }
}
