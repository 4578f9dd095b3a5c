/**
 * Follows how far a peer has received, from other hosts, the changes that this session holds back.
 */
import type { Author } from '../log/author.js'
import type { Seq, SeqSet } from '../log/seq-set.js'
import type { Peer } from './peer.js'

/** The highest seq of each author among some changes. */
export type Seqs = Map<Author, Seq>

export class PeerProgress {
  /** When the peer last got some of the awaited changes. */
  advancedAt = 0
  /** Whether the peer's source has left one of them out, for example because it refused that change. */
  isSkipping = false
  #awaited: Seqs | null = null
  #lacked = 0

  /**
   * Call at each vector of the peer, with the held-back changes in groups, the oldest first. Returns how many
   * of those groups the peer has received, although it may lack a claim to acknowledge them.
   */
  review(groups: readonly { seqs: Seqs }[], peer: Peer, now: number): number {
    const found: Seqs = new Map()
    const receivedOf = (author: Author): Seq => {
      const seq = found.get(author) ?? receivedTo(author, peer.held(author))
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
    if (this.#awaited !== null && (awaited !== this.#awaited || lacked < this.#lacked)) this.advancedAt = now
    this.#awaited = awaited
    this.#lacked = lacked
    return count < 0 ? groups.length : count
  }
}

/** Returns the seq up to which `held` has all live changes. Its gaps below that are superseded changes. */
function receivedTo({ series }: Author, held: SeqSet | undefined): Seq {
  let received = held?.have ?? 0
  for (const [from, to] of held?.ranges() ?? []) {
    let next = Infinity
    series.after(received, ({ seq }) => {
      next = seq
      return false
    })
    if (next < from) break
    received = to
  }
  return received
}
