/**
 * Polls PostgreSQL for the rooms that have changed, and knows whether this server is stale.
 *
 * A poll asks for the rows whose transactions the last poll's snapshot did not see. A sequence as
 * cursor would skip late commits, and LISTEN hears nothing through a pooler.
 */
import { GossipError } from '../../lib/base/errors.js'
import { alarmOf, type Alarm, type Time } from '../../lib/base/time.js'
import type { News, RoomTables } from './sql/room-tables.js'

/** The pause after a failed poll. */
const retryMs = 250

export type FeedSettings = {
  pollMs: number
  /** The pause between polls while the server has no users. */
  unusedMs: number
  /** A server is *stale* after this time without a poll. */
  staleMs: number
}

export interface FeedListener {
  hasUsers(): boolean
  /** A poll has succeeded. With `isBreak`, any room may have changed or lost rows. */
  polled(heads: News['heads'], isBreak: boolean): void
  /** A poll has failed. */
  failed(error: Error, isFirst: boolean): void
  /** The server has become stale. */
  stale(error: Error): void
}

export class ChangeFeed {
  /** Why the server is stale; null if it is not. */
  staleness: GossipError | null = null
  /** The listener knows of all rows that were committed before this time of the system clock. */
  polledAt = 0
  #failure: Error | null = null
  #last: News | null = null
  #listener: FeedListener | null = null
  #staleAt = Infinity
  #isPolling = false
  readonly #pollAlarm: Alarm
  readonly #staleAlarm: Alarm

  constructor(
    private readonly tables: RoomTables,
    private readonly settings: FeedSettings,
    private readonly time: Time,
    private readonly now: () => number
  ) {
    this.#pollAlarm = alarmOf(time, () => void this.#pollAndWait(), true)
    this.#staleAlarm = alarmOf(time, () => this.#checkStale(), true)
  }

  /** Why the last poll has failed, or the server is stale; else null. */
  get fault(): Error | null {
    return this.#failure ?? this.staleness
  }

  /** Polls once. The caller handles a failure. */
  async poll(): Promise<void> {
    const last = this.#last
    const beganAt = this.time.now()
    const clockAt = this.now()
    // A stale server reviews all rooms anyway, and the news of a long absence might never fit a poll's timeout.
    const news = await this.tables.poll(this.staleness === null ? last?.snapshot ?? null : null, clockAt)
    const isBreak = last !== null && this.isBreak(last, news)
    this.#last = news
    this.#failure = null
    this.staleness = null
    this.#staleAt = beganAt + this.settings.staleMs
    this.#listener?.polled(news.heads, isBreak)
    this.polledAt = clockAt
  }

  /** Polls from now on. Call it after the first `poll`. */
  start(listener: FeedListener): void {
    this.#listener = listener
    this.#wait()
  }

  /** Ends the long pause of a server without users. */
  hurry(): void {
    if (this.#listener !== null && !this.#isPolling) this.#pollAlarm(this.time.now() + this.settings.pollMs)
  }

  stop(): void {
    this.#listener = null
    this.#pollAlarm(Infinity)
    this.#staleAlarm(Infinity)
  }

  private isBreak(last: News, news: News): boolean {
    return this.staleness !== null || news.epoch !== last.epoch || nextTransactionOf(news) < nextTransactionOf(last)
  }

  async #pollAndWait(): Promise<void> {
    this.#isPolling = true
    await this.poll().catch((error: Error) => {
      const isFirst = this.#failure === null
      this.#failure = error
      this.#listener?.failed(error, isFirst)
    })
    this.#isPolling = false
    this.#wait()
  }

  #wait(): void {
    if (this.#listener === null) return
    const leastMs = this.#failure !== null ? retryMs : this.#listener.hasUsers() ? 0 : this.settings.unusedMs
    this.#pollAlarm(this.time.now() + Math.max(leastMs, this.settings.pollMs))
    if (this.staleness === null) this.#staleAlarm(this.#staleAt)
  }

  #checkStale(): void {
    if (this.time.now() < this.#staleAt) return this.#staleAlarm(this.#staleAt)
    const problem = `this server could not poll PostgreSQL (${this.tables.database.label}) for ${this.settings.staleMs} ms`
    this.staleness = new GossipError('ERR_DISK', `${problem}; it serves no user until it can.`, { cause: this.#failure })
    this.#listener?.stale(this.staleness)
  }
}

/** A snapshot's text is `xmin:xmax:running`. */
function nextTransactionOf({ snapshot }: News): bigint {
  return BigInt(snapshot.split(':')[1] ?? 0)
}
