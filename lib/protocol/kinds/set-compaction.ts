/**
 * Plans the compaction of a set: a clear that replaces the cells of removed elements, and so erases their text.
 *
 * Only a host that writes to sets compacts them, so a page without their handles does not load this.
 */
import type { Author } from '../log/author.js'
import type { Change } from '../log/change.js'
import type { Name } from '../log/names.js'
import type { Seq } from '../log/seq-set.js'
import { isClearPart, raise, removedOf, supersededUpto, type Seen } from './set-body.js'
import { addsWhere, clearOf, fromOf, outlineOf, sparing, type Holding } from './set-clear.js'
import { covers, liveAddTest, type SetKind } from './set.js'

export class SetCompaction {
  constructor(readonly kind: SetKind) {}

  /**
   * The body for compacting a set: a clear that spares every live add.
   *
   * It cannot just name the removed adds. A peer that was away may hold an earlier add of the same element
   * by the same author, which this host has never seen.
   *
   * Unless `isWhole`, the clear ends below each author's oldest live add, and so needs no list.
   */
  sweep(name: Name, holding: Holding, own: Author, isWhole = true): unknown {
    const { have, start } = holding
    const outline = outlineOf(name)
    const isLiveAdd = liveAddTest(name, outline)
    // By author, the highest seq that must go. Live adds above it need not be listed.
    const [highest, dead] = [new Map<string, Seq>(), [] as Seen[]]
    const live = addsWhere(name, fromOf(name, start), (cell) => {
      const { author: { id }, part, body } = cell
      if (isClearPart(part)) return false
      for (const add of removedOf(body)) dead.push(add)
      const isLive = isLiveAdd(cell)
      if (!isLive) raise(highest, id, supersededUpto(cell))
      return isLive
    })
    for (const [id, seq] of dead) raise(highest, id, seq)
    for (const [id, seqs] of isWhole ? [] : live)
      highest.set(id, seqs.reduce((upto, seq) => Math.min(upto, seq - 1), highest.get(id) ?? 0))
    const upto = (id: string): Seq => Math.min(have(id), highest.get(id) ?? 0)
    const clear = clearOf(name, outline, own, { ...holding, have: upto }, [], this.kind.limits.removedBytesMax)
    return this.kind.fitted(sparing(clear, name, have, live, dead), name, holding, own)
  }

  /** Whether a clear would replace so many cells. */
  replaces(clear: Change, count: number): boolean {
    return clear.name.someCells(count, (cell) => covers(clear, cell)).length === count
  }
}
