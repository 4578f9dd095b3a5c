/**
 * Carries timelines and unconfirmed writes through an export (timeline.ts).
 *
 * They are further fields of the lines:
 * - `starts`: the author's timeline, on its first line and when it has changed.
 * - `since`, beside `starts`: the author's changes above this seq are unconfirmed, or not in its journal yet.
 * - `was`: the earlier contents of an unconfirmed cell, each as `[seq, expire, body]`.
 * - `marked`, on an unconfirmed quote: the contents of its author's cell in the counter, like `was`.
 *
 * The importing host may hold other changes under the unconfirmed seqs. It then makes the move that
 * the exporting host will make when it meets a peer (fork.ts).
 */
import { isCount, isWhole } from '../../base/limits.js'
import type { Kind } from '../kinds/kind.js'
import { readAuthor, type Author } from '../log/author.js'
import type { Change } from '../log/change.js'
import { unmarked } from '../log/marker-names.js'
import type { Seq } from '../log/seq-set.js'
import { markedContents, split, type Content } from './fork.js'
import type { Replica } from '../replica/replica.js'
import { branchOf, cutAt, jsonOf, readTimeline, sharedBy, type Timeline } from './timeline.js'
import { isExpire, type Fields } from '../wire/checks.js'

export class ExportedTimelines {
  private readonly written = new WeakMap<Author, Timeline>()

  constructor(private readonly replica: Replica) {}

  /** Returns the further fields of a change's line; null if it has none. */
  fieldsOf(change: Change): Fields | null {
    const { author, author: { timeline }, name, part } = change
    if (timeline === null) return null
    const { replica } = this
    const unconfirmed = replica.unconfirmed?.of(author) ?? null
    const writer = this.writerLacking(change)
    const earlier = inOrder(unconfirmed?.earlierOf(change), writer?.overwritten.earlierOf(change))
    const isDue = writer !== null || this.written.get(author) !== timeline
    const counts = unconfirmed === null || change.seq <= unconfirmed.since ? [] : markedContents(unconfirmed, change)
    if (!isDue && earlier.length + counts.length === 0) return null
    this.written.set(author, timeline)
    const kind = replica.kind(name.kind)
    // An import refuses a line that is longer than two frames. Only clears of sets are that large.
    const fits = earlier.reduce((bytes, { body }) => bytes + kind.bytes(body), 0) <= replica.limits.frameBytesMax
    const was = earlier.length > 0 && fits
      ? earlier.map(({ seq, expire, body }) => [seq, expire, kind.encode(body, part)])
      : undefined
    const counter = replica.kind(unmarked(name.kind))
    const marked = counts.length > 0 ? counts.map(({ seq, expire, body }) => [seq, expire, counter.encode(body, '')]) : undefined
    return isDue ? { starts: jsonOf(timeline), since: unconfirmed?.since ?? writer?.safeTo, was, marked } : { was, marked }
  }

  /** Returns the journal's writer if a crash may take this change of this host; else null. */
  private writerLacking({ author, seq }: Change): Replica['writer'] {
    const { own, writer } = this.replica
    return author === own && writer !== null && seq > writer.safeTo ? writer : null
  }
}

/** Merges two lists of a cell's earlier contents, the oldest first. */
function inOrder(some: readonly Change[] = [], others: readonly Change[] = []): Change[] {
  return [...new Map([...some, ...others].map((was) => [was.seq, was])).values()].sort((a, b) => a.seq - b.seq)
}

/** An author that takes changes of an export. Changes above `cut` go on to the next branch. */
type Branch = { id: string; timeline: Timeline | null; cut: Seq }

/** A change to import. Its body is in the wire format. */
export type Placed = Content & { id: string; timeline: Timeline | null }

export class ImportedTimelines {
  private readonly branches = new Map<string, Branch[]>()

  constructor(private readonly replica: Replica) {}

  /** Reads the fields `starts` and `since` of a line. */
  read({ author: id, starts, since }: Fields): void {
    if (starts === undefined || typeof id !== 'string' || readAuthor(id) === null) return
    if (this.branches.size >= this.replica.limits.authorsMax && !this.branches.has(id)) return
    this.branches.set(id, this.branchesOf(id, readTimeline(starts), isCount(since) ? since : Infinity))
  }

  /** Returns the changes that a line stands for. The last one has the line's own content. */
  place(id: string, kind: Kind, part: string, content: Content, { was, marked }: Fields): Placed[] {
    const branches = this.branches.get(id) ?? []
    const [{ timeline = null, cut = Infinity } = {}] = branches
    const body = content.seq > cut ? kind.decode(content.body, part) : undefined
    if (body === undefined) return [{ ...content, id, timeline }]
    let contents = [...earlierIn(was, kind, part), { ...content, body }]
    const counter = this.replica.kind(unmarked(kind.kind))
    let counts = earlierIn(marked, counter, '')
    return branches.flatMap((branch, i) => {
      const redo = { author: branch.id, upto: branch.cut, successor: (branches[i + 1] ?? branch).id, part }
      const counted = split(counter, counts, redo)
      const { stays, moved } = split(kind, contents, { ...redo, marked: counted.stays?.body })
      counts = counted.moved
      contents = moved
      return stays === undefined
        ? []
        : { ...stays, body: kind.encode(stays.body, part), id: branch.id, timeline: branch.timeline }
    })
  }

  /** Follows an exported timeline through its forks from the timelines that this host knows. */
  private branchesOf(id: string, timeline: Timeline | null, since: Seq): Branch[] {
    const { log, unconfirmed, cautions } = this.replica
    const known = cautions.movesCopiedWrites ? log.author(id) : undefined
    // If this host has unconfirmed writes of the author, those move instead.
    const shared = known === undefined || unconfirmed?.of(known) !== undefined ? null : sharedBy(timeline, known.timeline, since)
    const cut = Math.max(since, shared?.upto ?? Infinity)
    // The exporting host forks only at a change that it is sent, so dropped ones do not count.
    const isForked = shared?.isCertain === true && (known?.told ?? 0) > (shared.hasOther ? since : cut)
    const branch = isForked && cut < Infinity ? branchOf(timeline, cut) : null
    if (known === undefined || branch === null || branch.life === known.life) return [{ id, timeline, cut: Infinity }]
    return [{ id, timeline: cutAt(timeline, cut), cut }, ...this.branchesOf(`${known.host}~${branch.life}`, branch.timeline, 0)]
  }
}

/** Decodes the field `was` or `marked`, and leaves out what is not valid. */
function earlierIn(was: unknown, kind: Kind, part: string): Content[] {
  return (Array.isArray(was) ? was as unknown[] : []).flatMap((item) => {
    const [seq, expire, json] = Array.isArray(item) ? item as unknown[] : []
    const body = json === undefined ? undefined : kind.decode(json, part)
    return isWhole(seq) && isExpire(expire) && body !== undefined ? { seq, expire, body } : []
  })
}
