/**
 * Holds what all parts of one tab's groups share, and runs their background work.
 *
 * The parts keep no plans. Each *review* compares the catalog with the present state, and starts the
 * jobs that are due. So a start, a reconnect and a retry all take the same path.
 *
 * Nothing polls. Whatever changes that state asks for a review, and so does whatever sets a deadline.
 */
import type { Ending } from '../../lib/base/abort.js'
import { GossipError, isGossipError, reasonIn, reportable } from '../../lib/base/errors.js'
import { parseJson } from '../../lib/base/parse-json.js'
import { ignore } from '../../lib/base/pull.js'
import { alarmOf, realTime, type Alarm, type Time } from '../../lib/base/time.js'
import { trace } from '../common/trace.js'
import { Waiters } from '../../lib/base/wait.js'
import { hexOf } from '../../lib/host/core/random-ids.js'
import { GroupCatalog } from './catalog.js'
import type { Device, TabChannel } from './device.js'
import type { GroupsOptions } from './options.js'

/** A review follows a change or a frame after this time, and covers all that came meanwhile. */
const gatherMs = 50

/** The longest timer. */
const foreverMs = 0x7fffffff

/** A failed job is repeated after this time. */
export const retryMs = 10_000

/** What a tab tells all others: the catalog has changed, it still has the lock, or it wants a link. */
export type Notice = ['changed'] | ['busy'] | ['call', to: string, from: string, channel: string]

export interface ContextListener {
  review(): void
  hear(notice: Notice): void
  report(error: unknown, id: string | null): void
  isShown(): boolean
}

/** `outcome` says what the timeout has left behind. `timeoutMs` counts from `startedAt`, or else from the wait's start. */
export type Deadline = Ending & { timeoutMs: number | undefined; outcome: string; cause?: () => Error | null; startedAt?: number }

export class GroupsContext {
  readonly time: Time
  readonly catalog: GroupCatalog
  isClosed = false
  readonly #alarm: Alarm
  /** The instants at which a review is due. The alarm knows only the next. */
  readonly #deadlines = new Set<number>()
  readonly #waiters: Waiters
  /** The pending calls whose timeout will tell of a failed dial. */
  #timedWaits = 0
  readonly #tabs: TabChannel

  constructor(readonly device: Device, readonly given: GroupsOptions, private readonly listener: ContextListener) {
    this.time = given.time ?? realTime
    this.#waiters = new Waiters(this.time)
    this.#alarm = alarmOf(this.time, () => this.#ring(), true)
    this.catalog = new GroupCatalog(device, (isOwn) => {
      if (isOwn) this.tell(['changed'])
      this.review()
    })
    this.#tabs = device.channel('', (text) => {
      const notice = parseJson(text) as Notice
      if (notice[0] === 'changed') this.#refresh()
      else listener.hear(notice)
    })
    device.watch(() => {
      this.#refresh()
      this.review()
    })
  }

  /** Whether the user learns of failed dials: by a subscription, or by the error of a pending call. */
  get isShown(): boolean {
    return this.listener.isShown() || this.#timedWaits > 0
  }

  randomName(): string {
    return hexOf(16, this.given.random)
  }

  trace(step: string, ...details: unknown[]): void {
    trace(this.given, step, ...details)
  }

  tell(notice: Notice): void {
    if (!this.isClosed) this.#tabs.post(JSON.stringify(notice))
  }

  report(error: unknown, id: string | null = null): void {
    if (!this.isClosed) this.listener.report(error, id)
  }

  review(): void {
    if (this.isClosed) return
    this.listener.review()
    this.#waiters.review()
  }

  reviewIn(ms: number): void {
    if (!this.isClosed) this.#alarm(this.time.now() + ms)
  }

  /** Asks for a review after one of many small steps. */
  readonly reviewSoon = (): void => this.reviewIn(gatherMs)

  /** Asks for a review at an instant, whatever reviews come before. */
  reviewAt(at: number): void {
    if (this.isClosed) return
    this.#deadlines.add(at)
    this.#alarm(at)
  }

  /** Resolves with the first result of `condition` other than false. Rejects with its error, `ERR_TIMEOUT` or `ERR_CLOSED`. */
  async until<Result>(condition: () => Result | false, deadline?: Deadline): Promise<Result> {
    if (this.isClosed) throw groupsClosed()
    const onTimeout = (): never => {
      const cause = deadline?.cause?.() ?? undefined
      const problem = `the pub did not finish within ${deadline?.timeoutMs} ms; ${deadline?.outcome}.`
      throw new GossipError('ERR_TIMEOUT', cause === undefined ? problem : `${problem} The reason: ${reasonIn(cause)}`, { cause })
    }
    const now = this.time.now()
    const { timeoutMs, signal, startedAt = now } = deadline ?? {}
    const leftMs = timeoutMs === undefined ? undefined : Math.max(0, startedAt + timeoutMs - now)
    // The alarm does not keep a process running, but a caller that waits must.
    const release = this.time.after(foreverMs, ignore)
    const timed = leftMs === undefined ? 0 : 1
    this.#timedWaits += timed
    const onEnd = (): void => void (this.#timedWaits -= timed)
    return this.#waiters.waitUntil(condition, { timeoutMs: leftMs, signal, onTimeout, onEnd }).finally(release)
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.#alarm(Infinity)
    this.#tabs.close()
    this.#waiters.rejectAll(groupsClosed())
  }

  #ring(): void {
    const now = this.time.now()
    for (const at of this.#deadlines) {
      if (at <= now) this.#deadlines.delete(at)
      else this.#alarm(at)
    }
    this.review()
  }

  #refresh(): void {
    if (!this.isClosed) this.catalog.refresh().catch((error: unknown) => this.report(error))
  }
}

/** Background work by key. Work of one key never overlaps, and pauses after a failure. */
export class BackgroundJobs {
  readonly #running = new Set<string>()
  readonly #failures = new Map<string, { error: Error; at: number }>()

  /** @param isOver says whether the journal or stream of these jobs has ended, so that failures mean nothing */
  constructor(private readonly context: GroupsContext, private readonly isOver: () => boolean) {}

  failureOf(key: string): Error | null {
    return this.#failures.get(key)?.error ?? null
  }

  /** A failure is reported with `id`, unless it repeats the last one. */
  start(key: string, id: string | null, work: () => Promise<unknown>): void {
    const { context } = this
    const last = this.#failures.get(key)
    if (this.isOver() || this.#running.has(key) || context.time.now() < (last?.at ?? -Infinity) + retryMs) return
    this.#running.add(key)
    context.trace('begins', key)
    void Promise.resolve().then(work).then(() => {
      context.trace('finishes', key)
      this.#failures.delete(key)
    }, (cause: unknown) => {
      const error = reportable(cause)
      context.trace('fails', key, isGossipError(error) ? error.code : null)
      if (this.isOver()) return
      this.#failures.set(key, { error, at: context.time.now() })
      context.reviewAt(context.time.now() + retryMs)
      if (String(error) !== String(last?.error)) context.report(error, id)
    }).finally(() => {
      this.#running.delete(key)
      context.reviewIn(0)
    })
  }
}

export function groupsClosed(): GossipError {
  return new GossipError(
    'ERR_CLOSED',
    'the groups are closed, or were erased; the call did nothing more. Reload the page, or call createGroups again.'
  )
}
