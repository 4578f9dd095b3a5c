/**
 * Finds each author's last write, and hashes these into a *mark*.
 *
 * Members compare only at equal marks, so a hole must not change the mark. So no last write is read
 * from the version vector, which is a pub's word. Nor may it rest on cells alone: a deletion drops
 * an author's last cell only at the members that it reaches.
 *
 * A *gap* does change the mark: a write that the vector itself lacks, because a host has refused or
 * filtered it. Each session asks for such writes anyway, so an exchange would bring nothing.
 */
import type { Author } from '../../../lib/protocol/log/author.js'
import { addPart, emptyPart, highOf, lanesOf, lowOf, type Part, type Sum } from '../../../lib/protocol/log/hash-lanes.js'
import type { Seq } from '../../../lib/protocol/log/seq-set.js'
import { isTransient } from '../../../lib/protocol/log/transient.js'
import { isHiddenKind } from '../../../lib/protocol/replica/name-visibility.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { byBytes } from '../../../lib/base/utf8.js'
import { lastWriteOf, textOf, type Anchor, type Holdings } from './anchor.js'

/** An anchor names the last writes of so many other authors at most: those with the latest lives. */
const unanchoredMax = 32

/** Begins each mark. Stored anchors without it were summed by other rules, and must not be compared. */
const rulesTag = '2'

export class LastWritesMark {
  readonly text: string
  readonly unanchored: Holdings['unanchored']
  readonly hasGaps: boolean = false
  /** The sum over all authors but this host's. */
  readonly #others = emptyPart()

  constructor(private readonly replica: Replica, anchors: ReadonlyMap<Author, Anchor>) {
    const unanchored: [string, Seq][] = []
    for (const [id, last] of lastWritesOf(replica, anchors)) {
      const author = replica.log.author(id)
      if (last === 0 || author === replica.own) continue
      const lanes = author === undefined ? lanesOf(id) : author.lanes ??= lanesOf(id)
      const edges = author === undefined ? [] : this.edgesOf(author, last)
      for (const [position, seq] of [last, ...edges].entries()) add(this.#others, position, lanes, seq)
      this.hasGaps ||= edges.length > 0
      const anchored = (author && anchors.get(author)?.last) ?? 0
      if (last > anchored && !isDeferring(author, anchored, last)) unanchored.push([id, last])
    }
    this.unanchored = unanchored.sort(([a], [b]) => byBytes(lifeIn(b), lifeIn(a))).slice(0, unanchoredMax)
    this.text = this.textAt(lastWriteOf(replica))
  }

  /** The mark that this host would have if its last write were `last`. */
  textAt(last: Seq): string {
    const { own } = this.replica
    const sum = { ...this.#others }
    if (last > 0) add(sum, 0, own.lanes ??= lanesOf(own.id), last)
    return sum.cells === 0 ? '' : rulesTag + textOf(sum)
  }

  /** The seqs of an author's vector entry, if it has a gap. Vectors end at the highest live cell. */
  private edgesOf({ held, highest }: Author, last: Seq): Seq[] {
    const top = Math.min(last, highest)
    return held.have >= top ? [] : [held.have, ...held.ranges(top).flat()]
  }
}

function add(sum: Part, position: number, lanes: Sum, seq: Seq): void {
  addPart(sum, { low: lowOf(position, lanes, seq), high: highOf(position, lanes, seq), bodies: 0, cells: 1, touched: 0 })
}

/** Events count only through their author's anchor, because each host drops them by its own limits. */
function lastWritesOf(replica: Replica, anchors: ReadonlyMap<Author, Anchor>): Map<string, Seq> {
  const lasts = new Map<string, Seq>()
  for (const author of replica.log.everyAuthor()) {
    const anchored = anchors.get(author)?.last ?? 0
    const cell = author.series.last(({ seq, name }) => seq <= anchored || !isHiddenKind(name.kind))
    lasts.set(author.id, Math.max(anchored, cell?.seq ?? 0))
  }
  for (const { unanchored } of anchors.values()) {
    for (const [id, last] of unanchored) lasts.set(id, Math.max(last, lasts.get(id) ?? 0))
  }
  return lasts
}

/** Whether an author's anchor lacks only transient writes. Listing all such authors would bloat each anchor. */
function isDeferring(author: Author | undefined, anchored: Seq, last: Seq): boolean {
  if (author?.liveAt(last) === undefined) return false
  return author.series.after(anchored, (change) => isTransient(change) || isHiddenKind(change.name.kind))
}

function lifeIn(id: string): string {
  return id.slice(id.indexOf('~'))
}
