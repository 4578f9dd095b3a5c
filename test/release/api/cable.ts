/**
 * Simulates a connection between two hosts that has latency, stalls and breaks.
 */
import { type Abort, type Duplex, type Source, type SourceCallback, type Time } from '../../../index.js'

export class Cable<T> {
  private stalled = false
  private readonly held: (() => void)[] = []
  private readonly breaks: ((end: Abort) => void)[] = []

  constructor(
    private readonly time: Time,
    private readonly latencyMs: number,
    left: Duplex<T, unknown>,
    right: Duplex<T, unknown>
  ) {
    right.sink(this.through(left.source))
    left.sink(this.through(right.source))
  }

  /** Nothing comes through from now on, and nobody is told. */
  stall(): void {
    this.stalled = true
  }

  /** Lets through what was held back, and all that comes. */
  flow(): void {
    this.stalled = false
    for (const give of this.held.splice(0)) give()
  }

  /** Breaks: both ends are told, and what was under way is lost. */
  cut(end: Abort): void {
    for (const breakOne of this.breaks.splice(0)) breakOne(end)
  }

  private through(source: Source<T>): Source<T> {
    let ended: Abort = null
    let waiting: SourceCallback<T> | null = null
    const answer = (end: Abort, item?: T): void => {
      const callback = waiting
      waiting = null
      ended ??= end
      callback?.(end, item)
    }
    this.breaks.push((end) => {
      if (ended !== null) return
      ended = end
      source(end, () => {})
      answer(end)
    })
    return (abort, callback) => {
      if (ended !== null) return callback(ended)
      if (abort !== null && abort !== false) {
        ended = abort
        return source(abort, callback)
      }
      waiting = callback
      source(null, (end, item) => {
        const give = (): void => {
          if (this.stalled) this.held.push(give)
          else answer(end === false ? null : end, item)
        }
        this.time.after(this.latencyMs, give)
      })
    }
  }
}
