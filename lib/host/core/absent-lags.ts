/**
 * Counts the changes that absent peers lack, without visiting each author for each peer.
 *
 * A peer's lag is the number of all changes, minus those that the peer has acknowledged. An absent
 * peer acknowledges nothing more, so the second number is kept. It is counted again only if an
 * author has gained or lost a seq that the peer may hold, for example by an expiry.
 */
import type { Author } from '../../protocol/log/author.js'
import type { Seq } from '../../protocol/log/seq-set.js'
import type { Replica } from '../../protocol/replica/replica.js'
import type { Peer } from '../../protocol/sync/peer.js'

/** An author, as it was at the last update. */
type Tally = {
  /** How many changes a peer lacks that has none of them. */
  count: number
  /** All seqs up to this one are in `count`. */
  prefix: Seq
  highest: Seq
  movedAt: number
  /** No peer in `#acknowledged` holds a higher seq. */
  peersTop: Seq
}

export class AbsentLags {
  #total = 0
  #tallies = new Map<Author, Tally>()
  readonly #acknowledged = new Map<Peer, number>()

  /** Call before `of` whenever the log may have changed. It visits each author once. */
  update({ log, sessions }: Replica): void {
    for (const peer of this.#acknowledged.keys()) if (sessions.absent.get(peer.host) !== peer) this.#acknowledged.delete(peer)
    const before = this.#tallies
    this.#tallies = new Map()
    this.#total = 0
    for (const author of log.everyAuthor()) {
      const { held, highest, movedAt } = author
      const old = before.get(author)
      const count = held.missing(undefined, highest)
      const tally = { count, prefix: Math.min(held.have, highest), highest, movedAt, peersTop: old?.peersTop ?? 0 }
      this.#tallies.set(author, tally)
      this.#total += count
      if (old === undefined || (old.count === count && old.highest === highest && old.movedAt === movedAt)) continue
      const unchangedUpTo = Math.min(old.prefix, tally.prefix)
      if (unchangedUpTo >= tally.peersTop) continue
      for (const peer of this.#acknowledged.keys())
        if ((peer.held(author)?.top ?? 0) > unchangedUpTo) this.#acknowledged.delete(peer)
      tally.peersTop = unchangedUpTo
    }
    // A forgotten author is gone from the peers' vectors too.
    for (const [author, { count }] of before) if (count > 0 && !this.#tallies.has(author)) this.#acknowledged.clear()
  }

  /** Returns the same as `peer.lag`, for an absent peer. */
  of(peer: Peer): number {
    if (!peer.wantsAll || peer.unknownAuthors.size > 0) return peer.lag
    return this.#total - (this.#acknowledged.get(peer) ?? this.#countAcknowledged(peer))
  }

  #countAcknowledged(peer: Peer): number {
    let sum = 0
    for (const [author, held] of peer.vector) {
      const tally = this.#tallies.get(author)
      if (tally === undefined) continue
      sum += tally.count - author.held.missing(held, tally.highest)
      tally.peersTop = Math.max(tally.peersTop, held.top)
    }
    this.#acknowledged.set(peer, sum)
    return sum
  }
}
