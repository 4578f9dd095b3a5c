/**
 * Keeps a write to a register above the changes that this host had refused as `skew` before it.
 *
 * Such a write is later than those, whichever clock is wrong. It cannot take a higher stamp at once,
 * because a fast peer's stamp would then spread. So it is repeated when one of them is accepted.
 * The journal keeps none of this. Signed stores repeat nothing.
 *
 * A refused change shows that its author's earlier ones exist too. So one mark stands for all of an
 * author's refusals between two writes of this host.
 */
import type { Seq } from '../../../protocol/log/seq-set.js'
import type { Name } from '../../../protocol/log/names.js'
import type { Incoming } from '../../../protocol/replica/incoming.js'
import type { Replica } from '../../../protocol/replica/replica.js'
import { highestStamp, RegisterWrite } from '../../../protocol/kinds/register.js'

/** Bounds the memory. Beyond this many marks, the first mark of the first author is forgotten. */
const marksMax = 10_000

/** An author's changes up to `upto` existed when the log ended at `at`, and this host's next write was `nextSeq`. */
type Mark = { upto: Seq; readonly at: number; readonly nextSeq: Seq }

export class WritesAfterSkew {
  /** By the author's id, in rising order. */
  readonly #marks = new Map<string, Mark[]>()
  #marksSize = 0
  /** For a repeated write, the arrival of the original. */
  readonly #writtenAt = new WeakMap<RegisterWrite, number>()
  /** A change causes one repetition, whatever a listener writes then. */
  readonly #answered = new WeakSet<Incoming>()

  constructor(private readonly replica: Replica) {}

  refuse({ author, seq }: Incoming): void {
    const { nameRules, log, nextSeq } = this.replica
    const marks = this.#marks.get(author.id) ?? []
    const last = marks[marks.length - 1]
    if (!nameRules.repeatsWrites || seq <= (last?.upto ?? 0)) return
    if (last?.nextSeq === nextSeq) {
      last.upto = seq
      return
    }
    marks.push({ upto: seq, at: log.end, nextSeq })
    this.#marks.set(author.id, marks)
    this.#marksSize += 1
    if (this.#marksSize > marksMax) this.#forgetOne()
  }

  /** Call it before a change is stored, so that listeners never see its value. Returns whether it wrote. */
  repeatAbove(change: Incoming, theirs: RegisterWrite, name: Name | undefined): boolean {
    const { replica } = this
    const marks = this.#marks.get(change.author.id)
    if (marks === undefined) return false
    const mine = name?.find(replica.own, '')
    if (mine?.from !== 0) return false
    const ours = mine.body as RegisterWrite
    if (ours.stamp > theirs.stamp || change.seq > (marks[marks.length - 1]?.upto ?? 0)) return false
    const refusedAt = marks.find(({ upto }) => upto >= change.seq)?.at ?? Infinity
    const writtenAt = this.#writtenAt.get(ours) ?? mine.arrival
    if (writtenAt <= refusedAt || ours.stamp < highestStamp(mine.name.cells()) || this.#answered.has(change)) return false
    // An excused stamp is still ahead, and peers would refuse the repetition.
    if (change.kind.aheadMs?.(theirs, replica.clock(), change.text) !== 0) return false
    // Just above, so that a write which follows both still wins.
    const again = new RegisterWrite(theirs.stamp + 1, ours.text)
    this.#writtenAt.set(again, writtenAt)
    this.#answered.add(change)
    replica.write(change.kind, change.text, '', mine.expire, again)
    return true
  }

  #forgetOne(): void {
    const [id, marks] = this.#marks.entries().next().value as [string, Mark[]]
    marks.shift()
    if (marks.length === 0) this.#marks.delete(id)
    this.#marksSize -= 1
  }
}
