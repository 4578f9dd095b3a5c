/**
 * Paces a session's stream: by the peer's rate limit, and by the work that fits into one turn.
 */
import type { Limits } from '../../base/limits.js'
import type { Slicer } from '../../base/slices.js'
import type { Time } from '../../base/time.js'
import type { Session } from '../../protocol/sync/session.js'

/** A stream reports its work to the slicer in portions of this many steps, not for each frame. */
export const portionSteps = 500

/** The steps for a received change if it must be journaled too; else it takes one. */
const journaledSteps = 2

/** In a signed store, the further steps to hash a change, and to sign or verify a message. */
const hashSteps = 8
const sealSteps = 100

/** A signed frame with more messages is handled in a task of its own. */
const sealsAtOnceMax = 16

/** The cost of receiving a frame, in the steps of base/slices.ts. Sending it costs half. */
export function stepsFor(session: Session, frame: unknown, count: number, bytes: number): number {
  const isSealed = session.signed !== null && Array.isArray(frame)
  const changeSteps = session.replica.writer === null ? 1 : journaledSteps
  return changeSteps * count + bytes / 128 + (isSealed ? hashSteps * count + sealSteps * frame.length : 0)
}

export class ReadPacer {
  /** How often a read was delayed because the peer exceeded `changesPerSecondMax`. */
  paced = 0
  /** Starts the delayed read at once. Null if no read is delayed. */
  #resume: (() => void) | null = null
  /**
   * The leaky bucket for `changesPerSecondMax`: its level (messages and changes) at `#bucketAt`.
   */
  #bucket = 0
  #bucketAt = 0
  /** The work that the slicer has not counted yet. */
  #steps = 0

  constructor(private readonly limits: Limits, private readonly time: Time, private readonly slicer: Slicer) {}

  /** Calls `next` when the stream may read again, after `count` messages and changes that cost `steps`. */
  read(count: number, steps: number, now: number, next: () => void): void {
    const waitMs = this.#waitMs(count, now)
    if (waitMs !== 0) return this.delay(waitMs, next)
    const sum = this.#steps + steps
    this.#steps = sum < portionSteps ? sum : 0
    if (sum < portionSteps) next()
    else this.slicer.spend(sum, next)
  }

  /**
   * Calls `handle` for a frame of a signed store: at once, or after the sockets were read if it is large.
   *
   * The journal's batch then follows in the next turn, and does not lengthen this one.
   */
  beginSealed(frame: unknown, handle: () => void): void {
    if (Array.isArray(frame) && frame.length > sealsAtOnceMax) this.time.soon(handle)
    else handle()
  }

  /** Starts a read at once, if the rate limit has delayed it. */
  resume(): void {
    this.#resume?.()
  }

  /**
   * Returns how long the next read must wait after `count` messages and changes.
   *
   * Nothing is refused: a peer that sends too fast is read more slowly, and then need not send the
   * changes that newer ones replace meanwhile. The wait is at most `pingMs`, so the peer does not
   * time out.
   */
  #waitMs(count: number, now: number): number {
    const { changesPerSecondMax, changesBurstMax, pingMs } = this.limits
    this.#bucket = Math.max(0, this.#bucket - (now - this.#bucketAt) * changesPerSecondMax / 1_000) + count
    this.#bucketAt = now
    if (this.#bucket <= changesBurstMax) return 0
    return Math.min(pingMs, Math.ceil((this.#bucket - changesBurstMax) * 1_000 / changesPerSecondMax))
  }

  /** Calls `next` after `waitMs`, or at `resume`. */
  readonly delay = (waitMs: number, next: () => void): void => {
    this.paced += 1
    const go = (): void => {
      this.#resume = null
      next()
    }
    const cancel = this.time.after(waitMs, go)
    this.#resume = () => {
      cancel()
      go()
    }
  }
}
