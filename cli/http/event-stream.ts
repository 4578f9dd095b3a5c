/**
 * Writes server-sent events to one response, with backpressure, heartbeats and ids for resuming.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { heartbeatMs, patternMax } from '../common/limits.js'
import { shownJson } from '../common/text.js'
import { Refusal } from './answer.js'
import type { Query } from './query.js'

/**
 * Returns the reader's last event id from the header or the query. Returns null for a new reader.
 */
export function lastIdOf({ headers }: IncomingMessage, query: Query): string | null {
  const [last = query.text('lastEventId')] = [headers['last-event-id']].flat()
  return last || null
}

/** Returns the pattern in the parameter `names`, or null for all names. */
export function patternIn(query: Query): string | null {
  const pattern = query.text('names')
  if (pattern !== null && pattern.length > patternMax) throw new Refusal(400, `a pattern has at most ${patternMax} characters.`)
  if (pattern === '') throw new Refusal(400, 'the pattern is empty, and so matches no name; leave it out to get all.')
  return pattern
}

/**
 * `no-transform` stops proxies from compressing, and `x-accel-buffering` stops nginx from
 * buffering. Both would delay events.
 */
const streamHeaders = {
  'content-type': 'text/event-stream; charset=utf-8',
  'cache-control': 'no-store, no-transform',
  'x-accel-buffering': 'no'
}

/** A stream of server-sent events. `position` returns the id for each event and each heartbeat. */
export class EventStream {
  ended = false
  private readonly beat: NodeJS.Timeout
  /** Bytes written but not yet passed to the system. */
  private waiting = 0

  constructor(
    private readonly response: ServerResponse,
    private readonly onSpace: () => void,
    onEnd: () => void,
    private readonly position: (() => string) | null = null
  ) {
    response.writeHead(200, streamHeaders)
    response.flushHeaders()
    // The heartbeat is a comment, or an id without data. Neither fires an event at the reader.
    this.beat = setInterval(() => {
      if (this.hasSpace) this.send(`${this.id || ':\n'}\n`)
    }, heartbeatMs).unref()
    response.on('close', () => {
      this.ended = true
      clearInterval(this.beat)
      onEnd()
    })
  }

  /** Whether the reader keeps up. Events written without space are buffered in memory. */
  get hasSpace(): boolean {
    return !this.ended && this.waiting < this.response.writableHighWaterMark
  }

  /** Sends one event. */
  tell(event: string, data: unknown): void {
    this.write(event, shownJson(data))
  }

  /** Sends one event whose data is already one line of JSON. */
  write(event: string, json: string): void {
    this.send(`${this.id}event: ${event}\ndata: ${json}\n\n`)
  }

  private get id(): string {
    return this.position === null ? '' : `id: ${this.position()}\n`
  }

  /**
   * Counts the waiting bytes itself. `drain` is unreliable, because some Node versions mix
   * characters and bytes in their count.
   */
  private send(text: string): void {
    if (this.ended) return
    const bytes = Buffer.from(text)
    this.waiting += bytes.length
    this.response.write(bytes, () => {
      const hadSpace = this.hasSpace
      this.waiting -= bytes.length
      // Continue in a new turn. Otherwise a fast reader would starve the event loop.
      if (!hadSpace && this.hasSpace) setImmediate(this.onSpace)
    })
  }
}
