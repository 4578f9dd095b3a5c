/**
 * Carries a connection's backpressure past a multiplexer that reads its streams without pause.
 *
 * The connection is idle while it waits for the multiplexer's next chunk. A stream is read only
 * then, so the multiplexer queues at most one item of each stream.
 */
import { ignore, type Abort, type Source } from '../../../lib/base/pull.js'

export class BackpressurePacer {
  /** Also true after the connection has ended, so that no stream waits for good. */
  #isIdle = false
  #isOver = false
  /** The reads that wait for the connection, oldest first. */
  readonly #held = new Set<() => void>()

  /** Wraps the source that the connection reads. */
  watch<T>(read: Source<T>): Source<T> {
    return (abort, cb) => {
      this.#isIdle = true
      if (abort) this.#isOver = true
      read(abort, (end, data) => {
        if (end) this.#isOver = true
        this.#isIdle = this.#isOver
        cb(end, data)
        if (end) this.#release()
      })
      this.#release()
    }
  }

  /** Wraps a source that the multiplexer reads. */
  hold<T>(read: Source<T>): Source<T> {
    let interrupt: ((abort: Abort) => void) | null = null
    return (abort, cb) => {
      if (abort) interrupt?.(abort)
      if (abort || this.#isIdle) return read(abort, cb ?? ignore)
      const resume = (): void => {
        interrupt = null
        read(null, cb)
      }
      this.#held.add(resume)
      interrupt = (reason) => {
        interrupt = null
        this.#held.delete(resume)
        cb(reason)
      }
    }
  }

  #release(): void {
    for (const resume of this.#held) {
      if (!this.#isIdle) return
      this.#held.delete(resume)
      resume()
    }
  }
}
