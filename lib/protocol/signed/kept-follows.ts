/**
 * Keeps the follows of recent peers, so that a reconnect needs only their hash.
 *
 * A kept list is used only if the peer names its hash. So none can be false, and a lost one costs
 * only that the peer sends it again.
 */
import type { Limits } from '../../base/limits.js'
import type { Follows } from './follows.js'

/** All kept lists together have at most so many times `followsMax` keys. Each list counts for `listKeys` more. */
const listsMax = 10
const listKeys = 64

/** A key takes about 100 bytes, so the lists add at most a tenth to `bytesMax`. A host may have many rooms. */
const bytesPerKey = 1_000

export class KeptFollows {
  /** By host, oldest first. A session goes on changing its list. */
  readonly #lists = new Map<string, Follows<string>>()

  constructor(private readonly limits: Limits) {}

  of(host: string): Follows<string> | undefined {
    return this.#lists.get(host)
  }

  keep(host: string, follows: Follows<string>): void {
    this.#lists.delete(host)
    this.#lists.set(host, follows)
    let left = Math.min(listsMax * this.limits.followsMax, this.limits.bytesMax / bytesPerKey)
    for (const [one, { exceptions }] of [...this.#lists].reverse())
      if ((left -= listKeys + exceptions.size) < 0) this.#lists.delete(one)
  }
}
