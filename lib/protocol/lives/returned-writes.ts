/**
 * Decides whether a journal is old, when a peer or an import brings changes under unconfirmed seqs.
 *
 * Such a change is a *returned write* if the journal has the same change. Its sender then got it from
 * a copy or an export. Any other change was lost from the journal, and the unconfirmed writes move
 * (fork.ts).
 */
import { compared } from '../kinds/content-hash.js'
import { copyOf, type Change } from '../log/change.js'
import type { Seq } from '../log/seq-set.js'
import type { Incoming } from '../replica/incoming.js'
import type { Replica } from '../replica/replica.js'
import { fork } from './fork.js'
import { sharedBy } from './timeline.js'
import type { UnconfirmedWrites } from './unconfirmed-writes.js'

export class ReturnedWrites {
  private readonly bySeq = new Map<Seq, Incoming>()
  /** Unconfirmed changes of earlier starts that this start overwrote or dropped, by seq. */
  private readonly replaced = new Map<Seq, Change>()

  constructor(private readonly replica: Replica, private readonly writes: UnconfirmedWrites) {}

  /** The returned writes so far. */
  get changes(): Iterable<Incoming> {
    return this.bySeq.values()
  }

  /**
   * Checks a received change of the author above `from`, and returns true for a returned write.
   *
   * After any other change, the writes that the sender does not share have moved to a new author.
   * The caller can then accept the change.
   */
  checkReceived(change: Incoming): boolean {
    const { writes, writes: { author, since } } = this
    const { seq, timeline: theirs = null } = change
    const shared = sharedBy(author.timeline, theirs, since)
    const upto = Math.min(shared?.upto ?? 0, writes.lastSeq)
    if (shared?.hasOther === false && seq <= upto) {
      writes.notePublished(upto)
      if (this.isCutOff(change)) return this.forkAt(writes.publishedTo, change)
    } else if (shared?.isCertain === true && !this.staysExported(seq)) return this.forkAt(Math.max(since, upto), change)
    else if (!writes.isOwn) {
      // Without timelines, a copy cannot know what the original will decide.
      writes.trust(change)
      return false
    } else if (!this.isReturnedByContent(change)) return this.forkAt(Math.max(writes.publishedTo, upto), change)
    this.bySeq.set(seq, change)
    return true
  }

  /** Whether a peer that holds the author up to `top`, and sends no more, confirms the writes. */
  isConfirmedBy(top: Seq): boolean {
    return !this.writes.isOwn || top <= this.writes.publishedTo || this.bySeq.has(top)
  }

  /** Call before a change of the author is overwritten or dropped. */
  noteReplaced(change: Change): void {
    if (change.seq > this.writes.from && change.seq <= this.writes.loaded) this.replaced.set(change.seq, copyOf(change))
  }

  /** Whether importers hold the change under this author, and will not move it. */
  private staysExported(seq: Seq): boolean {
    return !this.replica.cautions.movesCopiedWrites && seq > this.writes.since && seq <= this.writes.publishedTo
  }

  private forkAt(cut: Seq, cause: Incoming): false {
    fork(this.replica, this.writes, cut, cause)
    return false
  }

  /**
   * Whether the journal lost a change, although it has the change's seq and start. A batch records
   * its seqs before its cells, and a disk may keep only the first entries of a batch.
   *
   * Otherwise the cell held that change, or a newer one, at the end of that start.
   */
  private isCutOff({ seq, kind, text, part }: Incoming): boolean {
    const { writes, writes: { author, since, loaded } } = this
    if (seq > loaded || this.replaced.has(seq)) return false
    const cell = this.replica.log.names.find(kind.kind, text)?.find(author, part)
    const nextStart = author.timeline?.starts.find(([, first]) => first > seq)?.[1] ?? Infinity
    const last = (cell === undefined ? [] : [...writes.earlierOf(cell), cell]).filter((was) => was.seq < nextStart).at(-1)
    // A missing cell may also have been dropped. But peers got no seq of an interrupted batch.
    return last === undefined ? seq <= since : last.seq < seq
  }

  /**
   * Guesses whether a change is a returned write, if timelines do not say it. The guess is wrong if a
   * restored host has repeated a lost change exactly.
   */
  private isReturnedByContent(incoming: Incoming): boolean {
    const { author, since, publishedTo, loaded } = this.writes
    const { seq, from } = incoming
    if (seq <= publishedTo && seq > since) return true
    if (seq > loaded) return false
    const stored = author.liveAt(seq) ?? this.replaced.get(seq)
    // If the change with this seq was overwritten before this start, nothing is left to compare.
    // Then guess by the source. An import (`from` is 0) is most likely an older export, so a returned write.
    // A peer most likely has a change that the journal lost.
    return stored === undefined ? from === 0 : isEqual(incoming, stored)
  }
}

function isEqual({ kind, text, part, expire, body }: Incoming, stored: Change): boolean {
  if (stored.name.kind !== kind.kind || stored.name.text !== text || stored.part !== part) return false
  const decoded = kind.decode(body, part)
  return decoded !== undefined && compared(kind, part, { expire, body: decoded }, stored) === 0
}
