/**
 * Overrides the rules for names at a member of a group, where they would rest on a pub's word.
 */
import type { Author } from '../../../lib/protocol/log/author.js'
import { momentOf, type Expire } from '../../../lib/protocol/log/expire-time.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import type { Seq } from '../../../lib/protocol/log/seq-set.js'
import { NameRules } from '../../../lib/protocol/replica/name-rules.js'
import { boxKind } from '../boxes.js'
import { lastWriteOf, type Anchor } from './anchor.js'
import { ContentSums } from './content-sums.js'

export class UntrustedPubRules extends NameRules {
  /** The pub keeps all quotes, and sends them to members at which the counter has since got an expiry. */
  override readonly dropsQuotes = false
  /** They begin with the replica, so that they hear of the expiries that a journal restores. */
  readonly sums = new ContentSums(this.replica)
  override readonly believesKnown = false
  /** For each author, the seq of its last anchor that matched this host's content. */
  readonly #matched = new WeakMap<Author, Seq>()

  /** Notes that this host holds what an anchor's author held. */
  noteMatch({ author, seq }: Anchor): void {
    this.#matched.set(author, seq)
  }

  completeBatchesBy(complete: () => void): void {
    this.completeBatch = complete
  }

  override get lastWrite(): Seq {
    return lastWriteOf(this.replica)
  }

  /**
   * A pub may have withheld an add, and claimed it. Only the author's own anchor rules that out, and
   * only for names that never expire.
   */
  override completeUpto(set: Name, id: string): Seq {
    const [author, have] = [this.replica.log.author(id), super.completeUpto(set, id)]
    if (author === undefined || author === this.replica.own) return have
    return momentOf(this.endOf(set)) < Infinity ? 0 : Math.min(have, this.#matched.get(author) ?? 0)
  }

  /** A stored box would count as its change, which no peer would then send. */
  override whyNotImported(kind: string): string | null {
    return kind === boxKind ? "is encrypted, so this is a pub's export: import it at a pub, and connect to that" : null
  }

  /**
   * Markers never expire. A pub cannot see that they belong to a name, so it would drop them although
   * that name was extended. Deleted counts would then come back at new members.
   */
  override markerExpiryOf(): Expire {
    return null
  }
}
