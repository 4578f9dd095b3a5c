/**
 * The source that a through or a sink reads during a test.
 */
import type { Abort, Source, SourceCallback } from '../../../lib/base/pull.js'
import { isEnd } from './source-probe.js'
import type { SourceProbe, End } from './source-probe.js'

/** A source that answers only when the test says so. It records calls that break a rule. */
export class MockSource {
  asked = 0
  reads = 0
  readonly aborts: Abort[] = []
  readonly open: SourceCallback<never>[] = []
  readonly faults = new Set<string>()
  private ended = false

  readonly source: Source<never> = (abort, cb) => {
    this.asked += 1
    if (this.ended) this.faults.add('asks upstream nothing after its end')
    if (isEnd(abort)) this.aborts.push(abort)
    else {
      if (this.open.length > 0) this.faults.add('asks upstream for one thing at a time')
      this.reads += 1
    }
    this.open.push(cb)
  }

  /** Answers the oldest pending call with `end`, once or twice. */
  async answer({ settle }: SourceProbe, end: End, twice = false): Promise<void> {
    const cb = this.open.shift()
    this.ended = true
    cb?.(end)
    if (twice) cb?.(end)
    await settle()
  }
}
