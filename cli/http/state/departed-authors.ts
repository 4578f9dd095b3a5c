/**
 * Measures the data of departed authors, which stays at every host until its names expire.
 *
 * An author is departed if it has neither run nor written for `departedMs`. Of a host that is a peer
 * or a member, only the latest life runs. A missing member may be cut off, so it counts as running.
 */
import { authorsOf } from '../../../lib/host/core/inspect.js'
import type { Author } from '../../../lib/protocol/log/author.js'
import type { GossipNode } from '../../../addons/node/node.js'
import { departedBytesMin, departedMs, departedReviewMs } from '../../common/limits.js'

export class DepartedAuthors {
  /** The departed authors that have data, and its bytes, at the last review. */
  authors = 0
  bytes = 0
  /** How long each author has been absent. Counting reviews ignores changes of the clock. */
  private readonly absentMs = new WeakMap<Author, number>()
  /** `log.moves` at the last review. */
  private moves = 0

  constructor(private readonly node: GossipNode) {}

  /** Whether departed authors take more than half of the store, and enough to matter. */
  get isAlarming(): boolean {
    return this.bytes >= departedBytesMin && this.bytes > this.node.store.statistics().bytes / 2
  }

  /** Updates the figures. Call it every `departedReviewMs`. It reads the authors, and no name. */
  review(): void {
    const running = this.runningAuthors()
    this.authors = this.bytes = 0
    for (const author of authorsOf(this.node.core).all) {
      const isPresent = author.movedAt > this.moves || running.get(author.host) === author
      const absentMs = isPresent ? 0 : (this.absentMs.get(author) ?? 0) + departedReviewMs
      this.absentMs.set(author, absentMs)
      if (absentMs < departedMs || author.bytes === 0) continue
      this.authors += 1
      this.bytes += author.bytes
    }
    this.moves = authorsOf(this.node.core).moves
  }

  /** Returns the current author of each running host. Lives sort by their start. */
  private runningAuthors(): Map<string, Author> {
    const { store, links, core } = this.node
    const { own } = authorsOf(core)
    const members = links.mesh?.members().filter(({ state }) => state !== 'closed') ?? []
    const hosts = new Set([...store.peers().filter(({ connected }) => connected), ...members].map(({ host }) => host))
    const running = new Map<string, Author>()
    for (const author of authorsOf(this.node.core).all) {
      if (hosts.has(author.host) && author.life > (running.get(author.host)?.life ?? '')) running.set(author.host, author)
    }
    return running.set(own.host, own)
  }
}
