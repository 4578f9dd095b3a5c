/**
 * Tells a peer which changes of its catch-up have come from other peers, in the field `got` of a `have`.
 * The peer skips those, and turns to other authors (`Backlog.noteGotElsewhere`).
 *
 * The version vector cannot do that. It forgets all but its highest ranges, and each overwritten
 * change leaves a gap. It also lists what a peer has merely claimed, perhaps falsely.
 */
import { sliceSteps } from '../../../base/slices.js'
import type { Author } from '../../log/author.js'
import type { SeqSet } from '../../log/seq-set.js'
import type { Have } from '../../wire/message.js'
import { packRanges } from '../../wire/packed-ranges.js'
import { entryOf } from '../peer.js'
import type { Session } from '../session.js'
import { entriesMax } from '../vectors/vector-sizes.js'

/** One `have` reports on so many arrivals at most. The others wait for the next one. */
const arrivalsMax = 4 * sliceSteps

/** Its packed ranges take about so many bytes at most. The peer's `frameBytesMax` may be far below this host's. */
const rangeBytesMax = 2_048

/**
 * A miss is an arrival that the peer has not stated. A session may have so many misses, and
 * `missesPerMatch` more for each arrival that the peer has stated. Beyond that, a miss ends the
 * report. Otherwise a hub would look at every upload once for each of its peers.
 */
const missesAtFirst = 1_024
const missesPerMatch = 8

export class OtherSources {
  private missesLeft = missesAtFirst
  /** The log position up to which the peer was told. */
  private toldTo: number

  constructor(private readonly session: Session) {
    this.toldTo = session.replica.log.end
  }

  /** Lists only changes that the peer has stated, so it learns nothing that it may not read. */
  tell(have: Have): void {
    const { afterSilence, number, peer, permit, receives, sender, serving, replica: { limits, log, sessions } } = this.session
    if (peer === null || !serving) return
    const isCatchingUp = receives && (!peer.claimed || afterSilence.isOpen)
    // A restricted peer keeps its order, because `authorize` may read the rights from an earlier writer's data.
    if (!isCatchingUp || sessions.size === 1 || permit?.hasAll === false) return void (this.toldTo = log.end)
    const got = new Map<Author, SeqSet>()
    // An arrival may add a range of a few bytes, and an author's id. Most of the frame must be left for other messages.
    let left = Math.min(arrivalsMax, limits.frameBytesMax / 32)
    let bytesLeft = rangeBytesMax
    log.arrivals.after(this.toldTo, (change) => {
      const { author, seq, from } = change
      const isStated = peer.covers(author, seq)
      if (!isStated && this.missesLeft === 0) {
        this.toldTo = log.end
        return false
      }
      this.missesLeft += isStated ? missesPerMatch : -1
      if (isStated && from !== number && from !== 0) {
        if (!got.has(author)) left -= author.id.length / 4
        // A range takes a digit for every three bits of the gap before it.
        const gap = Math.abs(seq - 1 - (got.get(author)?.top ?? 0))
        if (gap > 0) bytesLeft -= 1 + Math.log2(gap) / 3
        entryOf(got, author).note(seq, Infinity)
      }
      this.toldTo = change.arrival
      left -= 1
      return left > 0 && bytesLeft > 0 && got.size < entriesMax
    })
    for (const [author, seqs] of got) {
      // A peer may ignore the field, so it must not introduce an author.
      const key = sender.ackSender.introduced.has(author.number) ? author.number : -(peer.numberOf(author) ?? 0) || author.id
      ;(have.got ??= {})[key] = packRanges(seqs.have > 0 ? [[1, seqs.have], ...seqs.ranges()] : seqs.ranges(), 0)
    }
  }
}
