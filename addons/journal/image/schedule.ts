/**
 * Decides when the next image is due.
 *
 * The *tail* is the part of the journal after the image, which a start must still replay. Without
 * an image, the whole journal is the tail.
 */
import type { Time } from '../../../lib/base/time.js'

/** The size of a journal: its live entries, the entries of its tail, and its bytes. */
export type Extent = { readonly entries: number; readonly tail: number; readonly bytes: number }

export interface Schedule {
  /** Called when an image may have become due, although nothing was written. */
  onWake: () => void
  isDue(extent: Extent): boolean
  /** Whether a close may wait for an image of this size. */
  canCloseWait(extent: Extent): boolean
  /** Whether a close should write an image. */
  isDueAtClose(extent: Extent): boolean
  /** Begins the wait for the next image. Pass the extent of the image that has just begun; null at a start. */
  rest(extent: Extent | null): void
  stop(): void
}

/** A smaller store, or a shorter tail, is replayed in a few milliseconds. */
const entriesMin = 500

/** The share of all entries at which a tail is worth an image: at any time, or after an hour and at a close. */
const [share, hourlyShare] = [1 / 8, 1 / 50]
const hourMs = 3_600_000

/** The shortest wait. After a start it leaves the processor to the app. */
const restMsMin = 5_000

/** The wait after an image, by its size. It keeps images under 3 % of a core. */
const [restMsPerEntry, restMsPerByte] = [1, 1 / 2_000]

/** A close waits only for an image up to this size. */
const [closingEntriesMax, closingBytesMax] = [50_000, 32_000_000]

export class PacedSchedule implements Schedule {
  onWake = (): void => {}
  /** The share at which an image is due now; `Infinity` during a rest. */
  #share = Infinity
  #cancel: (() => void) | null = null

  constructor(private readonly time: Pick<Time, 'after'>) {}

  isDue(extent: Extent): boolean {
    return hasTail(extent, this.#share)
  }

  canCloseWait({ entries, bytes }: Extent): boolean {
    return entries <= closingEntriesMax && bytes <= closingBytesMax
  }

  isDueAtClose(extent: Extent): boolean {
    return this.canCloseWait(extent) && hasTail(extent, hourlyShare)
  }

  rest(extent: Extent | null): void {
    const restMs = Math.max(restMsMin, extent === null ? 0 : restMsPerEntry * extent.entries + restMsPerByte * extent.bytes)
    this.stop()
    this.#lowerAfter(restMs, share, () => this.#lowerAfter(Math.max(0, hourMs - restMs), hourlyShare))
  }

  stop(): void {
    this.#cancel?.()
    this.#share = Infinity
  }

  #lowerAfter(ms: number, lower: number, then?: () => void): void {
    this.#cancel = this.time.after(ms, () => {
      this.#share = lower
      then?.()
      this.onWake()
    }, true)
  }
}

function hasTail({ entries, tail }: Extent, shareMin: number): boolean {
  return entries >= entriesMin && tail >= Math.max(entriesMin, shareMin * entries)
}
