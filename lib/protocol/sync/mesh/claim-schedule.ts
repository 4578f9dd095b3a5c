/**
 * Decides when a full claim is worth a release of held-back changes.
 *
 * Under constant writes some change is always held back, so each full claim costs copies. A release is
 * *cheap* if those copies are a small share of what holding back has saved since the last release.
 * While the peer is far behind, no release is cheap.
 */
import { harmlessBytes } from './queue-allowance.js'

/** The shortest time between two releases for a claim. */
const claimMs = 5_000

/** How many times its cost a release must have saved; less if the peer needs the claim. */
const savingsFactor = 200
const neededSavingsFactor = 20

export class ClaimSchedule {
  /** The earliest time for a release; `Infinity` if nothing was held back since the last one. */
  claimAt = Infinity
  private savedBytes = 0
  private isNeeded = false

  /** Call for each change that is held back. */
  held(bytes: number, now: number): void {
    this.claimAt = Math.min(this.claimAt, now + claimMs)
    this.savedBytes += bytes
  }

  /** Call when held-back changes of this size are sent after all, or are about to be counted again. */
  withdraw(bytes: number): void {
    this.savedBytes = Math.max(0, this.savedBytes - bytes)
  }

  /** Call when the peer has a gap, or waits for a claim. */
  need(): void {
    this.isNeeded = true
  }

  isCheap(bytes: number): boolean {
    return this.savedBytes >= (this.isNeeded ? neededSavingsFactor : savingsFactor) * (bytes - harmlessBytes)
  }

  /** Call at each release and each full claim. */
  restart(): void {
    this.claimAt = Infinity
    this.savedBytes = 0
    this.isNeeded = false
  }
}
