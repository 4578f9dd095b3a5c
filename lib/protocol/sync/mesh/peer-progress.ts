/**
 * Follows how far a peer has received, from other hosts, the changes that this session holds back.
 */
import type { Author } from '../../log/author.js'
import type { Seq, SeqSet } from '../../log/seq-set.js'
import type { Peer } from '../peer.js'

/** The highest seq of each author among some changes. */
export type Seqs = Map<Author, Seq>

/** Held-back changes that began to wait together. */
type Group = { seqs: Seqs; beganAt: number }

/** A peer is behind if a change has waited this long, and the peer has neither it nor a later one of its author. */
const behindMs = 1_000

/** A walk through more of the peer's ranges than this is resumed at its next vector, and not repeated. */
const repeatedRangesMax = 32

export class PeerProgress {
  /** When the peer last got some of the awaited changes. */
  advancedAt = 0
  /** Whether the peer's source has left one of them out, for example because it refused that change. */
  isSkipping = false
  private awaited: Seqs | null = null
  private lacked = 0
  /** By entry of the peer's vector: the seq at which a long walk of `receivedTo` has ended. */
  private readonly walkedTo = new WeakMap<SeqSet, Seq>()

  /** Call when a change is held back. It may lie below those that the peer has received. */
  held(seq: Seq, entry: SeqSet | undefined): void {
    if (entry !== undefined && seq <= (this.walkedTo.get(entry) ?? 0)) this.walkedTo.delete(entry)
  }

  /**
   * Call at each vector of the peer, with the held-back changes in groups, the oldest first. Returns how many
   * of those groups the peer has received, although it may lack a claim to acknowledge them.
   */
  countReceivedGroups(groups: readonly Group[], peer: Peer, now: number): number {
    const found: Seqs = new Map()
    const receivedOf = (author: Author): Seq => {
      const seq = found.get(author) ?? this.receivedTo(author, peer.held(author))
      found.set(author, seq)
      return seq
    }
    const count = groups.findIndex(({ seqs }) => [...seqs].some(([author, seq]) => seq > receivedOf(author)))
    const awaited = groups[count]?.seqs ?? null
    let lacked = 0
    this.isSkipping = false
    for (const [author, seq] of awaited ?? []) {
      const held = peer.held(author)
      lacked += author.held.missing(held, seq)
      this.isSkipping ||= receivedOf(author) < Math.min(seq, held?.top ?? 0)
    }
    this.isSkipping &&= !this.isBehind(groups, peer, now)
    if (this.awaited !== null && (awaited !== this.awaited || lacked < this.lacked)) this.advancedAt = now
    this.awaited = awaited
    this.lacked = lacked
    return count < 0 ? groups.length : count
  }

  /** A peer that is behind gets changes out of order, so its gaps show no skipped change. Copies would keep it behind. */
  private isBehind(groups: readonly Group[], peer: Peer, now: number): boolean {
    const oldest = groups.find(({ seqs }) => [...seqs].some(([author, seq]) => seq > (peer.held(author)?.top ?? 0)))
    return oldest !== undefined && oldest.beganAt < now - behindMs
  }

  /** Returns the seq up to which `held` has all live changes. Its gaps below that are superseded changes. */
  private receivedTo({ series }: Author, held: SeqSet | undefined): Seq {
    if (held === undefined) return 0
    let received = Math.max(held.have, this.walkedTo.get(held) ?? 0)
    for (let walked = 1; received < held.top; walked += 1) {
      let next = Infinity
      series.after(received, ({ seq }) => {
        next = seq
        return false
      })
      const [, to] = held.rangeUpTo(next)
      if (to <= received) break
      received = to
      if (walked > repeatedRangesMax) this.walkedTo.set(held, received)
    }
    return received
  }
}
