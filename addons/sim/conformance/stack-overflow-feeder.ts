/**
 * Feeds a through or a sink with enough items to overflow the stack if it reads recursively.
 */
import type { Source } from '../../../lib/base/pull.js'
import { isEnd } from './source-probe.js'
import type { SourceProbe } from './source-probe.js'

export type FeedOptions = {
  /** Creates item number `i`. The stream must accept every item. Default: this test is skipped. */
  item?: ((i: number) => unknown) | undefined
  /** The number of items. Each read gets one item synchronously. Default 1,000,000. */
  items?: number | undefined
}

/**
 * Reads may nest a little when one read triggers another. The depth must not grow with the items.
 */
const depthMax = 10

/** A synchronous source of many items, which records how deeply the reads nest. */
export class StackOverflowFeeder {
  private given = 0
  private depth = 0
  private deepest = 0
  private readonly items: number
  private readonly item: (i: number) => unknown

  constructor({ item = (i) => i, items = 1_000_000 }: FeedOptions) {
    this.item = item
    this.items = items
  }

  get done(): boolean {
    return this.given === this.items || this.deepest > depthMax
  }

  readonly source: Source<never> = (abort, cb) => {
    if (isEnd(abort)) return cb(abort)
    if (this.done) return
    this.depth += 1
    this.deepest = Math.max(this.deepest, this.depth)
    this.given += 1
    // The caller guarantees that the stream accepts these items.
    cb(null, this.item(this.given - 1) as never)
    this.depth -= 1
  }

  judge(probe: SourceProbe): void {
    probe.must(this.deepest <= depthMax, 'reads without the stack growing')
    probe.must(this.done, `takes all of them (it took ${this.given})`)
  }
}
