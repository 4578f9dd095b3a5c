/**
 * Tracks one topic: its events, the readers' positions, and their journal entries. The events
 * themselves are in the log.
 *
 * An event has two numbers. Its *number* counts its author's events in this topic. Its *seq* counts
 * all changes of that author. So events 1, 2, 3 may have the seqs 4, 9, 10. A *position* names the
 * last event of an author that the readers received.
 *
 * A position is saved after the event's listeners have returned. After a crash before that, the
 * event is delivered again. Positions are written before their events. So if a delivered event is
 * lost in a crash and a peer resends it, it is not delivered twice.
 *
 *     t["topic"]            [number, life, since, met]: this host's own events were dropped up to
 *                           `number`, in that life. The first reader started at `since`. `met` is
 *                           true if a peer has connected since then.
 *     m["topic","author"]   [number, seq] of the last event that readers received.
 *     s["topic","author"]   [seq, until]: the author's events were dropped up to `seq`. The topic
 *                           is null for events without a reader.
 */
import { LazyMap } from '../../base/lazy.js'
import { parseJson } from '../../base/parse-json.js'
import { eventKind, topicOf } from '../kinds/event.js'
import type { Author } from '../log/author.js'
import { isSame, type Change } from '../log/change.js'
import type { Seq } from '../log/seq-set.js'
import type { RankIndex } from '../log/rank-index.js'
import type { Replica } from '../replica/replica.js'
import { MissedEvents } from './missed-events.js'

/**
 * A position in an author's events: the event's number (null if unknown) and its sequence number.
 */
export type Position = { readonly number: number | null; readonly seq: Seq }

/** The position before an author's first event. */
export const noEvent: { readonly number: number; readonly seq: Seq } = { number: 0, seq: 0 }

/** How far the events of an author were read. */
export type Progress = {
  /**
   * The number of the last event that was delivered or lost. Null while it is unknown how many
   * events were emitted before the readers started.
   */
  number: number | null
  /** The sequence number of the event that was delivered last. */
  seq: Seq
  /**
   * Used while `number` is null: the latest event at or before `seq`, or zeros if there is none.
   * Null until the log has been searched.
   */
  before: { readonly number: number; readonly seq: Seq } | null
  /** A gap that is not yet reported to readers and may still grow; null if there is none. */
  gap: { readonly from: number; to: number } | null
  /**
   * The position that the journal stores; null if there is none yet. It advances only after the
   * listeners have returned.
   */
  kept: Position | null
  /** Peers were asked for the missing events below this seq; 0 if no peer was asked. */
  askedTo: Seq
  /** How many of those peers have not answered yet. */
  unanswered: number
}

/** Creates the progress for a position from the journal. */
export function progressFrom(kept: Position | null): Progress {
  return { number: null, seq: 0, ...kept, before: null, gap: null, kept, askedTo: 0, unanswered: 0 }
}

export class Topic {
  /**
   * Number of events to keep. Events that are not yet sent to a healthy peer are kept in addition.
   */
  max: number
  /** Number of held events that count against `max`: those that arrived after `from`. */
  counted = 0
  /**
   * The position in the log (arrival) up to which old events were dropped. Up to there, only each
   * author's latest event remains.
   */
  from = 0
  /** No event that counts arrived up to here. A million other changes may precede the oldest one. */
  private searchedTo = 0
  /**
   * Each author's latest event. It is held beyond `max`, so that other hosts can detect what they
   * missed. An author is missing here if its latest event has expired, even if earlier events have
   * not.
   */
  readonly latest = new LazyMap<Author, Change>()
  /**
   * By author id: the sequence number up to which events were dropped. They are not stored again.
   */
  readonly droppedTo = new LazyMap<string, Seq>()
  /** The number up to which this host's own events were dropped. */
  ownDroppedTo = 0
  /**
   * Cache for `EventBuffer.unsent`: `count` events arrived after the log position `servedTo`. It is
   * recomputed if that position changes, or if one of those events is dropped.
   */
  readonly unsent = { servedTo: NaN, count: 0 }
  /**
   * Size in bytes of the event that this host last failed to emit for lack of space; 0 after a
   * successful emit.
   */
  refused = 0
  /** Whether the topic has had a reader in this process. */
  read = false
  /**
   * When the first reader started, in this process or (from the journal) in an earlier one. Null if
   * there was no reader.
   */
  since: number | null = null
  /** Whether a peer has been connected since the first reader started. */
  met = false
  /**
   * The read progress by author id. It is kept after the log forgets the author, because the author
   * may emit again.
   */
  readonly progress = new LazyMap<string, Progress>()
  readonly missed: MissedEvents

  /**
   * `all` lists this host's topics. The first one has the `name` null, and collects the events of
   * all topics that never had a reader here.
   */
  constructor(readonly replica: Replica, readonly name: string | null, private readonly all: readonly Topic[]) {
    this.max = replica.limits.bufferMax
    this.missed = new MissedEvents(replica)
  }

  /** The number of this host's own latest event; 0 before the first. */
  get number(): number {
    return Math.max(this.ownDroppedTo, Number(this.latest.get(this.replica.own)?.part ?? 0))
  }

  /**
   * Calls `each` for this topic's events after `above`, until it returns false.
   *
   * By default the order is that of arrival, and `above` is an arrival. If `order` is an author's
   * `series`, only that author's events are visited, and `above` is a seq.
   */
  after(above: number, each: (event: Change) => boolean | void, order = this.replica.log.arrivals): void {
    // Fast path: most hosts hold no events, but may hold a million other changes.
    if (this.counted + this.latest.size === 0) return
    order.after(above, (change) => {
      return change.name.kind !== eventKind || topicIn(this.all, change.name) !== this || each(change) !== false
    })
  }

  /** Returns the oldest event that counts against `max`, or null. */
  oldest(): Change | null {
    const oldest = this.counted > 0 ? this.first(Math.max(this.from, this.searchedTo)) : null
    if (oldest !== null) this.searchedTo = oldest.arrival - 1
    return oldest
  }

  /** Returns the first event after `above` in `order`, or null. */
  first(above: number, order?: RankIndex<Change>): Change | null {
    let first: Change | null = null
    this.after(above, (event) => {
      first = event
      return false
    }, order)
    return first
  }

  /** Returns an author's latest event up to a sequence number; `noEvent` if there is none. */
  latestOf({ series }: Author, upTo: Seq): typeof noEvent {
    let latest = noEvent
    this.after(0, ({ seq, part }) => {
      if (seq <= upTo) latest = { number: Number(part), seq }
      return seq <= upTo
    }, series)
    return latest
  }

  /** Records a stored event. */
  add(event: Change): void {
    this.counted += 1
    if (event.seq > (this.latest.get(event.author)?.seq ?? 0)) this.latest.set(event.author, event)
  }

  /** Removes an event that was dropped, or moved to another topic. */
  remove(event: Change): void {
    if (event.arrival > this.from) this.counted -= 1
    if (this.isLatest(event)) this.latest.delete(event.author)
  }

  /** Whether an event is the latest one of its author. */
  isLatest(event: Change): boolean {
    return isSame(this.latest.get(event.author), event)
  }

  /** Sets `max` for a new reader. It never falls below that of an earlier reader. */
  keep(max: number): void {
    this.max = this.read ? Math.max(this.max, max) : max
  }

  /** Records the size of an event that waits for space; 0 once it is emitted. */
  noteRefused(bytes: number): void {
    this.refused = bytes
  }

  markRead(): void {
    this.read = true
  }

  /** Records the start of a reader that resumes no earlier one. */
  startAt(since: number, hasMet: boolean): void {
    this.since = since
    this.met = hasMet
    this.note('t')
  }

  markMet(): void {
    this.met = true
    this.note('t')
  }

  /** Stops counting the oldest counted event against `max`. */
  uncount(oldest: Change): void {
    this.from = oldest.arrival
    this.counted -= 1
  }

  /** Records that this host's own event of that number was dropped. */
  dropOwn(number: number): void {
    this.ownDroppedTo = Math.max(this.ownDroppedTo, number)
    this.note('t')
  }

  /** This host has a new author, which numbers its events from 1. */
  beginAnew(): void {
    this.ownDroppedTo = 0
  }

  forget(author: Author): void {
    this.latest.delete(author)
    if (this.droppedTo.delete(author.id)) this.note('s', author.id)
  }

  /**
   * Records that an author's events up to `seq` were dropped before their expiry. Other hosts may
   * resend them until `until`.
   */
  spend(author: Author, seq: Seq, until: number): void {
    this.droppedTo.set(author.id, Math.max(seq, this.droppedTo.get(author.id) ?? 0))
    author.spend(seq, until)
    if (author.heapIndex < 0) this.replica.lifetimes.schedule(author, author.spentUntil)
    this.note('s', author.id)
  }

  /** Whether an event was dropped here already. */
  isSpent({ author, seq }: { author: Author; seq: Seq }): boolean {
    return seq <= (this.droppedTo.get(author.id) ?? 0) && author.held.covers(seq)
  }

  /** Schedules a changed journal entry for writing. */
  note(type: 't' | 'm' | 's', id?: string): void {
    this.replica.writer?.note(this.keyOf(type, id), () => this.valueOf(type, id))
  }

  *entries(): Generator<[key: string, value: string], void, undefined> {
    const keys: ['t' | 'm' | 's', string?][] = this.since === null ? [] : [['t']]
    for (const id of this.progress.keys()) keys.push(['m', id])
    for (const id of this.droppedTo.keys()) keys.push(['s', id])
    for (const [type, id] of keys) {
      const value = this.valueOf(type, id)
      if (value !== null) yield [this.keyOf(type, id), value]
    }
  }

  /**
   * Restores one journal entry; `life` is this host's life. Returns false if the entry is obsolete.
   */
  restore(type: string, id: string, value: string, life: string): boolean {
    const { log, clock } = this.replica
    if (type === 't') {
      const [number, savedLife, since, met] = parseJson(value) as [number, string, number, boolean]
      Object.assign(this, { ownDroppedTo: savedLife === life ? number : 0, since, met })
    } else if (type === 'm') {
      const [number, seq] = parseJson(value) as [number | null, Seq]
      this.progress.set(id, progressFrom({ number, seq }))
    } else {
      const [seq, until] = parseJson(value) as [Seq, number]
      const author = clock() < until ? log.meet(id) : null
      if (author === null) return false
      this.spend(author, seq, until)
    }
    return true
  }

  private keyOf(type: string, id?: string): string {
    return type + JSON.stringify(id === undefined ? [this.name] : [this.name, id])
  }

  /** Returns the value of a journal entry; null if the entry is not needed. */
  private valueOf(type: 't' | 'm' | 's', id = ''): string | null {
    const { log, own } = this.replica
    if (type === 't') return JSON.stringify([this.ownDroppedTo, own.life, this.since, this.met])
    if (type === 'm') {
      const kept = this.progress.get(id)?.kept ?? null
      return kept === null ? null : JSON.stringify([kept.number, kept.seq])
    }
    const seq = this.droppedTo.get(id)
    return seq === undefined ? null : JSON.stringify([seq, log.author(id)?.spentUntil])
  }
}

/** Returns the topic of an event. */
export function topicIn(topics: readonly Topic[], { text }: { text: string }): Topic {
  const name = topicOf(text)
  return topics.find((topic) => topic.name === name) ?? topics[0] as Topic
}
