/**
 * Decides how long a member waits with an anchor. Each anchor goes to all members, so a pub's work
 * would grow with the square of their number if all wrote one for each change.
 */
import { momentOf } from '../../../lib/protocol/log/expire-time.js'
import { lanesOf, scrambled } from '../../../lib/protocol/log/hash-lanes.js'
import { isTransient } from '../../../lib/protocol/log/transient.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { minuteOf, ownAnchorOf } from './anchor.js'
import { minuteMs } from './content-sums.js'

/** The time without changes after which a member looks. */
export const quietMs = 1_000

/** A reader waits this much longer at most for a writer's anchor, before it writes one itself. */
const lateMs = 2_000

/** Each such step before the end of `lateMs` is the turn of half as many readers. */
const stepMs = 125
const stepsMax = 8

/** A transient write gets its anchor this long before it expires, because its last minute is not compared. */
const leadMs = 90_000

/** A member with only transient writes still writes an anchor this often. */
const periodMs = 15 * minuteMs

export class AnchorDelay {
  /** When the last ordinary change was stored, or the last session came into sync. */
  activeAt = -Infinity
  #wroteAt: number | null = null
  #hasUnanchoredWrite = false
  /** Whether an anchor has had this host's mark since `activeAt`, and whether transient changes have followed. */
  #content: 'new' | 'anchored' | 'outdated' = 'new'

  constructor(private readonly replica: Replica) {}

  noteActivity(now: number): void {
    this.activeAt = now
    this.#content = 'new'
  }

  noteWrite(now: number): void {
    this.#wroteAt = now
    this.#hasUnanchoredWrite = true
  }

  noteOwnAnchor(): void {
    this.#hasUnanchoredWrite = false
  }

  noteAnchored(): void {
    this.#content = 'anchored'
  }

  noteTransient(): void {
    if (this.#content === 'anchored') this.#content = 'outdated'
  }

  /** Whether anchors lack only transient changes. Their writers will anchor those. */
  get lacksOnlyTransient(): boolean {
    return this.#content === 'outdated'
  }

  /**
   * The quiet time after which this member writes the anchor that a mark lacks. The writers of
   * crossed changes go first, then a few readers, then more. The first anchor spares all later ones.
   */
  answerMs(mark: string): number {
    if (this.#wroteAt !== null && this.#wroteAt + quietMs >= this.activeAt) return quietMs
    const lot = scrambled(lanesOf(this.replica.own.id + mark).low) >>> 0
    return quietMs + lateMs - Math.floor(stepMs * Math.min(stepsMax, 32 - Math.log2(lot)))
  }

  /** How much longer this host's writes may lack their anchor; 0 unless all are transient. */
  get deferralMs(): number {
    const { replica } = this
    const anchor = this.#hasUnanchoredWrite ? undefined : ownAnchorOf(replica)
    if (anchor === undefined) return 0
    let dueAt = (minuteOf(anchor) ?? 0) * minuteMs + periodMs
    const areTransient = replica.own.series.after(anchor.seq, (change) => {
      dueAt = Math.min(dueAt, momentOf(change.expire) - leadMs)
      return isTransient(change)
    })
    return areTransient ? Math.max(0, dueAt - replica.clock()) : 0
  }
}
