/**
 * Passes a topic's events to its readers, which are the subscribers at this host. A reader receives
 * the events that are delivered after it was added. With `replay` it also receives earlier ones.
 */
import type { Author } from '../log/author.js'
import type { Change } from '../log/change.js'
import type { Topic } from './topic.js'

/**
 * A range of one host's events or messages that will never arrive here, because the other hosts no
 * longer keep them, or because they are too large for this host.
 */
export type Gap = {
  /** The name of the host that sent the missed events. */
  host: string
  /** The sender as `host~id`. A host gets a new ID whenever it starts without its earlier data. */
  author: string
  /** The number of the first missed event. Each `author` numbers its events 1, 2, 3 and so on. */
  from: number
  /** The number of the last missed event. */
  to: number
}

/** Receives the events of a topic. These methods must not throw. */
export interface TopicReader {
  hear(event: Change): void
  gap(gap: Gap): void
  /** Called for each held event that was delivered before this process started. */
  recall?(event: Change): void
  /** Called when this host began a new life, and wrote its `event` again as the change `now`. */
  move?(event: Change, now: Change): void
  /**
   * Called when an event is dropped. `isLost` is true if a peer that is away, silent or stalled
   * lacks it. It is also true if no peer is known and the event was never sent.
   */
  drop(event: Change, isLost: boolean): void
}

export type DeliveryOptions = {
  /** Whether to deliver held events that were emitted before the reader started. */
  replay: boolean
  /** Whether this host's own events are delivered. */
  echo: boolean
}

export class TopicReaders {
  /**
   * The settings of each reader. A reader receives only events that entered the log after the
   * position `after`. With `echo` it also receives this host's events.
   */
  private readonly cursors = new Map<TopicReader, { echo: boolean; after: number }>()

  constructor(private readonly topic: Topic) {}

  get size(): number {
    return this.cursors.size
  }

  [Symbol.iterator](): IterableIterator<TopicReader> {
    return this.cursors.keys()
  }

  /**
   * Adds a reader. If it resumes from an earlier process (`isResuming`), `recall` is called for the
   * events that were delivered then.
   *
   * A reader that joins other readers receives the events that arrive from now on. With `replay` it
   * also receives those that are still held. Events that still await delivery go to all readers.
   */
  add(reader: TopicReader, { replay, echo }: DeliveryOptions, isResuming: boolean, awaits: (event: Change) => boolean): void {
    const { cursors, topic, topic: { replica: { own, log: { end }, soon } } } = this
    const cursor = { echo, after: cursors.size === 0 || isResuming ? 0 : end }
    cursors.set(reader, cursor)
    if (isResuming) {
      topic.after(topic.from, (event) => {
        const { author, part } = event
        if (author === own ? echo : Number(part) <= (topic.progress.get(author.id)?.number ?? 0)) reader.recall?.(event)
      })
    }
    if (!replay || cursor.after === 0) return
    soon(() => {
      const events: Change[] = []
      topic.after(0, (event) => {
        if (event.author !== own && event.arrival <= end && !awaits(event)) events.push(event)
      })
      events.sort((a, b) => Number(a.part) - Number(b.part))
      this.replay(reader, events)
      cursor.after = 0
    })
  }

  remove(reader: TopicReader): void {
    this.cursors.delete(reader)
  }

  /** Delivers the next event to the readers. */
  hear(event: Change): void {
    const isOwn = event.author === this.topic.replica.own
    for (const [reader, { echo, after }] of this.cursors) if (event.arrival > after && (echo || !isOwn)) reader.hear(event)
  }

  /** Delivers sorted events to one reader, and reports the gaps between them. */
  private replay(reader: TopicReader, events: readonly Change[]): void {
    const lastNumbers = new Map<Author, number>()
    for (const event of events) {
      if (!this.cursors.has(reader)) return
      const { author } = event
      const [from, number] = [(lastNumbers.get(author) ?? 0) + 1, Number(event.part)]
      if (number > from) reader.gap({ host: author.host, author: author.id, from, to: number - 1 })
      reader.hear(event)
      lastNumbers.set(author, number)
    }
  }
}
