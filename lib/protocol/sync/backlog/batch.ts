/**
 * Packs changes into one frame.
 *
 * The frame has one message for each author and kind, or for each seal. A message has one array per field (a
 * *column*): seqs, names, bodies and so on, in order of seq.
 */
import type { Kind } from '../../kinds/kind.js'
import type { RegisterWrite } from '../../kinds/register.js'
import type { Author } from '../../log/author.js'
import type { Change } from '../../log/change.js'
import type { Expire } from '../../log/expire-time.js'
import { updateOf } from '../../log/row-names.js'
import type { Expiry } from '../../log/name-expiry.js'
import type { Seq } from '../../log/seq-set.js'
import { endOfUse } from '../../log/uses.js'
import { hashesMax, type Seal, type Seals } from '../../signed/seals.js'
import type { Changes, Message } from '../../wire/message.js'
import { unparsed } from '../../wire/unparsed-json.js'
import type { TimelineExchange } from '../../lives/timeline-exchange.js'

/** Returns an author's reference in this session: its number, with its id the first time. */
export type Introduce = (author: Author) => number | [number, string]

/** Changes of one author and kind. `top` is the last seq; `rises` means that they are sorted. */
type Group = { author: Author; kind: Kind; changes: Change[]; top: Seq; rises: boolean; seal: Seal | undefined }

/** The overhead of one change in bytes: the difference of seqs, quotes and commas. */
const changeOverheadBytes = 12

/** The size of one start of a timeline in bytes. */
const startBytes = 32

/** The most bytes of a seal. */
const sealBytes = 810

/** The overhead of one message in bytes. */
const messageOverheadBytes = 60

/** A frame may grow to this many times its goal to finish a seal, because a split seal is sent twice. */
const sealFactor = 4

/** A frame may grow to this many times `batchBytes` to finish an update. */
const updateFactor = 2

export class Batch {
  /** How many changes are in the batch. */
  size = 0
  /**
   * The frame. It covers the log from position `from` to `to`, so other sessions whose cursor is at
   * `from` may reuse it. Its bodies may be unparsed (wire/unparsed-json.ts).
   */
  readonly frame: Changes[] = []
  to = 0
  /** The estimated size of the frame. */
  bytes = 0
  /** Whether the last change's seal may list further changes. */
  private isInSeal = false
  /** Whether the frame has reached its size in the middle of an update, which a server judges as a whole. */
  private isInUpdate = false
  readonly groups: Group[] = []
  /** The group of the change that was added last. */
  last: Group | null = null
  private cachedWithRequest: Message[] | null = null

  constructor(
    private readonly host: {
      readonly limits: { batchBytes: number; batchMessages: number }
      readonly signing?: { readonly seals: Seals } | null
      kind(name: string): Kind
    },
    readonly from: number,
    /** The size at which the frame is full, if that is less than `batchBytes`. */
    private goalBytes = Infinity
  ) {}

  /** The frame with a plain ack request at its end. Sessions share it too, so it is encoded once. */
  get frameWithRequest(): Message[] {
    return this.cachedWithRequest ??= [...this.frame, { w: {} }]
  }

  /** Whether the frame is large enough to be sent. */
  get full(): boolean {
    const { batchBytes, batchMessages } = this.host.limits
    const goal = this.isInSeal ? sealFactor * this.goalBytes : this.goalBytes
    return (this.bytes >= Math.min(batchBytes, goal) && !this.isInUpdate) || this.groups.length >= batchMessages
  }

  get isHalfFull(): boolean {
    const { batchBytes, batchMessages } = this.host.limits
    return 2 * this.bytes >= Math.min(batchBytes, this.goalBytes) || 2 * this.groups.length >= batchMessages
  }

  /** Makes the frame `full` at its present size. */
  end(): void {
    this.goalBytes = 0
    this.isInUpdate = false
  }

  add(change: Change): void {
    const { author, seq, name: { kind } } = change
    const { last } = this
    const seal = this.host.signing?.seals.of(change)
    const group = last !== null && takes(last, author, kind, seq, seal)
      ? last
      : this.last = this.groupOf(author, kind, seq, seal)
    group.changes.push(change)
    if (seq <= group.top) group.rises = false
    group.top = seq
    this.size += 1
    if (seal !== undefined) this.isInSeal = this.host.signing?.seals.placeOf(change) !== hashesMax - 1
    this.bytes += bytesOf(change, group.kind)
    const { batchBytes } = this.host.limits
    const isAtEnd = this.bytes >= batchBytes || this.bytes >= this.goalBytes
    this.isInUpdate = isAtEnd && this.bytes < updateFactor * batchBytes && continuesUpdate(change)
  }

  private groupOf(author: Author, kind: string, seq: Seq, seal: Seal | undefined): Group {
    const known = this.groups.find((group) => takes(group, author, kind, seq, seal))
    if (known !== undefined) return known
    const group = { author, kind: this.host.kind(kind), changes: [], top: 0, rises: true, seal }
    if (seal !== undefined) this.bytes += sealBytes
    this.groups.push(group)
    this.bytes += messageOverheadBytes + author.id.length + kind.length + startBytes * (author.timeline?.starts.length ?? 0)
    return group
  }

  /** Whether `test` holds for all authors of the changes. */
  everyAuthor(test: (author: Author) => boolean): boolean {
    return this.groups.every(({ author }) => test(author))
  }

  /** Whether `test` holds for all changes. */
  every(test: (change: Change) => boolean): boolean {
    return this.groups.every(({ changes }) => changes.every(test))
  }

  /** Makes the frame. A change that was added twice is sent once. */
  close(to: number, introduce: Introduce, timelines: TimelineExchange | null = null): void {
    this.to = to
    this.size = 0
    for (const group of this.groups) {
      for (const changes of group.rises ? [group.changes] : sorted(group.changes)) {
        const message = columns(group, changes, introduce)
        timelines?.tell(group.author, message)
        if (group.seal !== undefined) this.host.signing?.seals.seal(message, group.seal)
        this.frame.push(message)
        this.size += changes.length
      }
    }
  }
}

/** The estimated size of a change in a frame. */
export function bytesOf({ name, part, body }: Change, kind: Kind): number {
  return changeOverheadBytes + name.text.length + part.length + kind.bytes(body)
}

/** Whether the next change of a change's author is an edit of the same update. */
export function continuesUpdate(change: Change | undefined): boolean {
  const keyOf = (one: Change | undefined): string | undefined =>
    one?.name.kind === 'register' ? updateOf(one.name.text, (one.body as RegisterWrite).stamp) : undefined
  const key = keyOf(change)
  return key !== undefined && key === keyOf(change?.author.liveAt(change.seq + 1))
}

/** Whether a change belongs into a group. A sealed group stays sorted, so it is one message. */
function takes(group: Group, author: Author, kind: string, seq: Seq, seal: Seal | undefined): boolean {
  return seal === undefined ? group.author === author && group.kind.kind === kind : group.seal === seal && seq > group.top
}

/**
 * Builds the message for one group. The arrays grow by `push`, because V8 takes 1.5 times as long
 * to serialize arrays made by `map`.
 */
function columns({ author, kind }: Group, changes: Change[], introduce: Introduce): Changes {
  const message: Changes = { s: introduce(author), k: kind.kind, q: [], n: [], c: [] }
  let i = 0
  let before = 0
  for (const change of changes) {
    const { seq, name: { text, expiry }, part, expire, body } = change
    const wire = kind.encodeCompact === undefined ? kind.encodeText?.(body) ?? kind.encode(body, part) : kind.encodeCompact(body)
    // Most messages have one change, and V8 would allocate 17 slots at the first `push`.
    if (i === 0) {
      message.q = [seq]
      message.n = [text]
      message.c = [wire]
    } else {
      message.q.push(seq - before)
      message.n.push(text)
      message.c.push(wire)
    }
    // Send the latest known expiry too, so that the receiver does not expire the name too early.
    const known = expiry === null ? null : knownExpiry(kind, change, expiry)
    const end: Expire | [Expire, number] = known === null || known === expire ? expire : [expire, known]
    // Most changes need neither of these columns.
    if (message.p !== undefined || part !== '') (message.p ??= new Array<string>(i).fill('')).push(part)
    if (message.e !== undefined || end !== null) (message.e ??= new Array<Expire>(i).fill(null)).push(end)
    before = seq
    i += 1
  }
  if (kind.encodeText !== undefined) message.c = unparsed(message.c as string[])
  return message
}

/** The end of a cell's use. With the expiry of a later use, a peer could count the cell in that one. */
function knownExpiry(kind: Kind, change: Change, expiry: Expiry): Expire {
  if (expiry.uses === null || kind.startOf === undefined) return expiry.expire
  return endOfUse(change.name, kind.startOf(change.part))
}

/**
 * Sorts changes by seq, and removes duplicates. Returns several lists if a forged change has the
 * seq of a real one.
 */
function sorted(changes: Change[]): Change[][] {
  const lists: Change[][] = []
  let [before, alike] = [0, 0]
  const once = new Map(changes.map((change) => [change.row, change]))
  for (const change of [...once.values()].sort((a, b) => a.seq - b.seq)) {
    alike = change.seq === before ? alike + 1 : 0
    before = change.seq
    ;(lists[alike] ??= []).push(change)
  }
  return lists
}
