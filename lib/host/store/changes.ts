/**
 * Exposes the log as a pull-stream source of changes, for `store.changes()`.
 *
 * The source keeps only its position in the log, not a queue. A slow reader gets only each cell's
 * newest change, and uses no extra memory.
 */
import { secondRead } from '../../base/errors.js'
import type { Replica } from '../../protocol/replica/replica.js'
import type { Json } from '../../base/json.js'
import { eventKind } from '../../protocol/kinds/event.js'
import type { Change } from '../../protocol/log/change.js'
import { shownExpire } from '../../protocol/log/expire-time.js'
import { ignore, type Abort, type Source, type SourceCallback } from '../../base/pull.js'
import type { BasicStore } from './basic-store.js'
import { anyName } from './listeners.js'

/** The public view of a change. */
export type ChangeView = {
  /** The author, as `host~life`. */
  author: string
  /** The author's host. */
  host: string
  /** The change's number among the author's changes. */
  seq: number
  kind: string
  name: string
  /** The part of the name that has changed; empty for counters. */
  part: string
  /** The expiry that the change sets, in milliseconds since 1970; null if it sets none. */
  expire: number | 'never' | null
  /** The body as on the wire. For a counter, the author's `[plus, minus]`. */
  body: Json
}

/** Creates the public view of a change. */
export function viewOf(replica: Replica, { author, seq, name, part, expire, body }: Change): ChangeView {
  const given = replica.kind(name.kind).encode(body, part)
  return {
    author: author.id,
    host: author.host,
    seq,
    kind: name.kind,
    name: name.text,
    part,
    expire: shownExpire(expire),
    body: given
  }
}

/**
 * Reads the log from a position, and waits for more while `isLive()`. Skips events, which belong to
 * floods and buses.
 */
export class ChangeSource {
  private waiting: SourceCallback<ChangeView> | null = null
  private ended: Abort = null

  constructor(
    private readonly store: BasicStore,
    /** The arrival of the change that was read last. */
    private position: number,
    private readonly isLive: () => boolean
  ) {}

  readonly source: Source<ChangeView> = (abort, cb) => {
    if (abort) {
      this.end(abort)
      return (cb ?? ignore)(abort)
    }
    if (this.waiting !== null) return cb(secondRead())
    this.waiting = cb
    this.serve()
  }

  /** Answers the pending read, or subscribes to the next change. */
  private readonly serve = (): void => {
    this.store.valueListeners.remove(anyName, this.serve)
    if (this.waiting === null) return
    const change = this.ended === null ? this.next() : null
    if (change !== null) this.answer(null, viewOf(this.store.replica, change))
    else if (this.ended !== null || !this.isLive()) this.end(true)
    else this.store.valueListeners.add(anyName, this.serve, { stop: () => this.store.call(this.serve) })
  }

  private end(reason: Exclude<Abort, null | false>): void {
    this.ended ??= reason
    this.store.valueListeners.remove(anyName, this.serve)
    this.answer(this.ended)
  }

  private answer(end: Abort, view?: ChangeView): void {
    const cb = this.waiting
    this.waiting = null
    cb?.(end, view)
  }

  private next(): Change | null {
    let found: Change | null = null
    this.store.replica.log.arrivals.after(this.position, (change) => {
      this.position = change.arrival
      if (change.name.kind === eventKind) return true
      found = change
      return false
    })
    return found
  }
}
