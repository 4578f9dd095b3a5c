/**
 * Runs asynchronous work in order, one piece at a time.
 */
import { ignore } from '../../lib/base/pull.js'

export class AsyncQueue {
  #last: Promise<unknown> = Promise.resolve()

  run<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(work)
    this.#last = result.catch(ignore)
    return result
  }
}
