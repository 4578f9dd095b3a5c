/**
 * Implements the handle of a sliding window, which counts occurrences in the last minute or another
 * span.
 */
import { checkOptions } from '../core/options.js'
import { GossipError, shown } from '../errors.js'
import { isSpan, steps, titleOf, untilOf, WindowKind, windowName } from '../kinds/window.js'
import type { Counts } from '../kinds/window.js'
import { isWhole } from '../limits.js'
import { exceeds } from '../log/text.js'
import type { StoreKind } from './added-kinds.js'
import type { BasicStore } from './basic.js'
import { Handle } from './handle.js'
import { Listenable } from './listenable.js'
import type { Reading } from './listenable.js'

/** The options of a sliding window. */
export type WindowOptions = {
  /**
   * The window's length in milliseconds: a multiple of 60, from 1,200 to a leap year. Default
   * 60,000.
   */
  spanMs?: number | undefined
}

/** The bytes that `windowName` appends to the user's name: a colon and the period's expiry. */
const endBytes = 10

/** The counts of one fixed period, which starts at a multiple of the span. */
class Period extends Handle<WindowKind, number> {
  constructor(
    name: string, kind: WindowKind, store: BasicStore, private readonly fromMs: number, private readonly spanMs: number
  ) {
    super(windowName(name, fromMs, spanMs), kind, store, { expire: untilOf(fromMs, spanMs) })
  }

  add(n: number, now: number): void {
    const part = String(this.spanMs)
    const at = Math.floor(((now - this.fromMs) * steps) / this.spanMs)
    const counts = new Map(this.mine(part)?.body as Counts | undefined)
    const count = (counts.get(at) ?? 0) + n
    if (!Number.isSafeInteger(count)) {
      throw new GossipError('ERR_RANGE', `${this.title} would leave the safe integers; nothing was changed.`)
    }
    this.put(part, counts.set(at, count), this.beginWrite(undefined))
  }

  get initial(): number {
    return 0
  }

  get value(): number {
    return this.since(0)
  }

  /** The sum of the counts from `step` on. */
  since(step: number): number {
    let sum = 0
    for (const { body } of this.found()?.cells(String(this.spanMs)) ?? []) {
      for (const [at, count] of body as Counts) if (at >= step) sum += count
    }
    return sum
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
      throw this.misuse(`needs a spanMs that is a multiple of ${steps}, from 1,200 to a leap year, not ${shown(spanMs)}`)
    }
    const { nameBytesMax } = store.gossip.limits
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
    const now = this.store.gossip.clock()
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
  add(n = 1): Reading<number> {
    if (!isWhole(n)) throw this.misuse(`counts in whole numbers above zero, not ${shown(n)}`)
    this.store.checkOpen()
    const now = this.store.gossip.clock()
    this.period(now).add(n, now)
    return this.read()
  }

  /** Also calls the listener when counts leave the window, which is not a change in the log. */
  protected override watch(listener: () => void): () => void {
    const { store } = this
    const stepMs = this.spanMs / steps
    let cancel = (): void => {}
    const arm = (): void => {
      cancel()
      const { value } = this
      if (value === 0) return
      cancel = store.core.time.after(stepMs - (store.now() % stepMs), () => {
        if (store.isClosed) return
        arm()
        if (this.value !== value) store.call(listener)
      }, true)
    }
    const unsubscribe = super.watch(() => {
      arm()
      listener()
    })
    arm()
    return () => {
      cancel()
      unsubscribe()
    }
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
    titleOf
  })
}
