/**
 * Implements the handle of a sliding window, which counts occurrences in the last minute or another
 * span.
 */
import { checkOptions } from '../../../lib/base/option-rules.js'
import { GossipError, shownWrong } from '../../../lib/base/errors.js'
import { isSpan, partOf, steps, titleOf, untilOf, WindowKind, windowName } from './window-kind.js'
import type { Counts } from './window-kind.js'
import { isWhole } from '../../../lib/base/limits.js'
import { exceeds } from '../../../lib/base/utf8.js'
import type { StoreKind } from '../../../lib/host/store/added-kinds.js'
import type { BasicStore } from '../../../lib/host/store/basic-store.js'
import { Handle } from '../../../lib/host/store/handles/handle.js'
import { Listenable } from '../../../lib/host/store/handles/listenable.js'
import type { Reading } from '../../../lib/host/store/handles/listenable.js'
import { watchOverTime } from '../subscribe-over-time.js'

/** The options of a sliding window. */
export type WindowOptions = {
  /**
   * The window's length in milliseconds: any whole number of seconds, up to 366 days. From 1,200 on,
   * any multiple of 60 works too. Default 60,000.
   */
  spanMs?: number | undefined
}

/** The bytes that `windowName` appends to the user's name: a colon and the period's expiry. */
const endBytes = 10

/** A number of occurrences, and the time at which they leave the window. */
type Count = { leavesAt: number; count: number }

/** The counts of one fixed period, which starts at a multiple of the span. */
class Period extends Handle<WindowKind, number> {
  constructor(
    name: string,
    kind: WindowKind,
    store: BasicStore,
    private readonly fromMs: number,
    private readonly spanMs: number
  ) {
    super(windowName(name, fromMs, spanMs), kind, store, { expire: untilOf(fromMs, spanMs) })
  }

  add(n: number, now: number): void {
    const part = partOf(this.spanMs)
    const at = Math.floor(((now - this.fromMs) * steps) / this.spanMs)
    const counts = new Map(this.mine(part)?.body as Counts | undefined)
    const count = (counts.get(at) ?? 0) + n
    if (!Number.isSafeInteger(count)) {
      throw new GossipError('ERR_RANGE', `${this.title} would exceed 2^53 - 1, the largest exact number; nothing was changed.`)
    }
    this.put(part, counts.set(at, count), this.beginWrite(undefined))
  }

  get initial(): number {
    return 0
  }

  /** Takes back up to `n` of this host's counts, newest first. Returns how many. */
  subtract(n: number): number {
    const part = partOf(this.spanMs)
    const counts = new Map(this.mine(part)?.body as Counts | undefined)
    let left = n
    for (const [at, count] of [...counts].sort(([a], [b]) => b - a)) {
      const taken = Math.min(left, count)
      left -= taken
      if (taken === count) counts.delete(at)
      else counts.set(at, count - taken)
    }
    if (left < n) this.put(part, counts, null)
    return n - left
  }

  get value(): number {
    return this.since(0)
  }

  /** Whether any host has counted with this span. */
  get exists(): boolean {
    return (this.visible()?.sizeAt(partOf(this.spanMs)) ?? 0) > 0
  }

  /** The counts of all hosts that are still in the window. */
  counts(now: number): Count[] {
    const all = this.kind.counts(this.visible(), partOf(this.spanMs)).flatMap((counts) => [...counts])
    return all.map(([at, count]) => ({ leavesAt: this.leavesAt(at), count })).filter(({ leavesAt }) => leavesAt > now)
  }

  /** The sum of the counts from `step` on. */
  since(step: number): number {
    let sum = 0
    for (const counts of this.kind.counts(this.visible(), partOf(this.spanMs))) {
      for (const [at, count] of counts) if (at >= step) sum += count
    }
    return sum
  }

  private leavesAt(step: number): number {
    return this.fromMs + this.spanMs + Math.ceil((step * this.spanMs) / steps)
  }
}

/**
 * A handle on one sliding window. Creating it writes nothing.
 *
 * Each host counts separately. Counts older than the span are ignored, and their memory is freed at
 * most one span plus `skewMsMax` later.
 */
export class SlidingWindow extends Listenable<WindowKind, number> {
  private readonly spanMs: number

  constructor(name: string, kind: WindowKind, store: BasicStore, options: WindowOptions = {}) {
    super(name, kind, store)
    checkOptions(options, { spanMs: null }, this.title)
    const { spanMs = 60_000 } = options
    if (!isSpan(spanMs)) {
      throw this.misuse(`needs a spanMs of whole seconds, such as 1000 or 60000, and at most 366 days, not ${shownWrong(spanMs)}`)
    }
    const { nameBytesMax } = store.replica.limits
    if (exceeds(name, nameBytesMax - endBytes)) throw this.misuse(`has a name of more than ${nameBytesMax - endBytes} bytes`)
    this.spanMs = spanMs
  }

  get initial(): number {
    return 0
  }

  /**
   * The count of all hosts in the last span, as known to this host. The resolution is a sixtieth of
   * the span.
   */
  get value(): number {
    const now = this.store.replica.clock()
    const step = Math.floor(((now % this.spanMs) * steps) / this.spanMs)
    // A host whose clock is ahead may count in the next period already.
    return this.period(now - this.spanMs).since(step + 1) + this.period(now).value + this.period(now + this.spanMs).value
  }

  /**
   * Counts `n` (default 1) occurrences at the current time.
   *
   * @throws GossipError `ERR_OPTION` if `n` is not a whole number above zero; `ERR_RANGE`,
   * `ERR_FULL`, `ERR_CLOSED`. Nothing is changed then.
   */
  add(n?: number): Reading<number> {
    const count = arguments.length === 0 ? 1 : this.checked(n)
    this.store.checkOpen()
    const now = this.store.replica.clock()
    this.period(now).add(count, now)
    return this.read()
  }

  /**
   * Takes back up to `n` (default 1) of this host's own counts in the window, newest first. Counts
   * of other hosts stay, as do those from before a restart without a journal.
   *
   * @throws GossipError `ERR_OPTION` if `n` is not a whole number above zero; `ERR_CLOSED`,
   * `ERR_DISK`. Nothing is changed then.
   */
  subtract(n?: number): Reading<number> {
    let left = arguments.length === 0 ? 1 : this.checked(n)
    this.store.checkOpen()
    for (const period of this.periods(this.store.now()).reverse()) left -= period.subtract(left)
    return this.read()
  }

  /**
   * The milliseconds until `n` (default 1) more occurrences fit under `limit`, if no host counts in
   * the meantime. Returns 0 if they fit now, and `Infinity` if `n` is above `limit`.
   *
   * @throws GossipError `ERR_OPTION` if `limit` or `n` is not a whole number above zero.
   */
  msUntilRoom(limit: number, n?: number): number {
    let space = this.checked(limit) - (arguments.length === 1 ? 1 : this.checked(n))
    if (space < 0) return Infinity
    const now = this.store.now()
    for (const { leavesAt, count } of this.counts(now).sort((a, b) => b.leavesAt - a.leavesAt)) {
      space -= count
      if (space < 0) return Math.ceil(leavesAt - now)
    }
    return 0
  }

  /** @internal The value; undefined if only other spans are counted under this name. */
  get plain(): number | undefined {
    return this.periods(this.store.now()).some(({ exists }) => exists) ? this.value : undefined
  }

  protected override watch(listener: () => void): () => void {
    const changesAt = (): number => this.counts(this.store.now()).reduce((at, { leavesAt }) => Math.min(at, leavesAt), Infinity)
    return watchOverTime(this.store, this.key, changesAt, listener)
  }

  private checked(n: number | undefined): number {
    if (isWhole(n)) return n
    throw this.misuse(`counts in whole numbers above zero, not ${shownWrong(n)}`)
  }

  private counts(now: number): Count[] {
    return this.periods(now).flatMap((period) => period.counts(now))
  }

  /** The periods that may have counts in the window, oldest first. */
  private periods(now: number): Period[] {
    return [now - this.spanMs, now, now + this.spanMs].map((at) => this.period(at))
  }

  private period(at: number): Period {
    return new Period(this.name, this.kind, this.store, Math.floor(at / this.spanMs) * this.spanMs, this.spanMs)
  }
}

/**
 * Windows, for `createStore({ kinds: [slidingWindow] })` and
 * `store.use(slidingWindow, name, { spanMs })`.
 */
export const slidingWindow: StoreKind<SlidingWindow, WindowOptions> = {
  kind: 'window',
  create: () => new WindowKind(),
  open: (store, kind) => ({
    handle: (name, options) => new SlidingWindow(name, kind as WindowKind, store, options),
    plainOf: (name) => new SlidingWindow(name, kind as WindowKind, store).plain,
    titleOf
  })
}
