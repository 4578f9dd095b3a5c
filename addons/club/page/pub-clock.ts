/**
 * Tells the time by the pub's clock, because a device's clock is often wrong.
 *
 * The pub refuses a write that is dated over a minute ahead. So with its own clock, a fast device
 * could not post, and a slow one would date its posts in the past.
 *
 * The user may have corrected the clock since the last comparison. Adding the old difference to a
 * right clock would date a write in the future. So after a gap, a clock that was slow counts as
 * right, unless it is still behind the time that the pub told last.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import { browser } from './browser-types.js'

const answerMsMax = 3000

/** Smaller differences do no harm, and may only be the delay of the network. */
const differenceMsMin = 10_000

const [storageKey, comparedKey] = ['clock ahead', 'clock compared']

export class PubClock {
  /** How far this device's clock is ahead. It is stored, so that it also applies to a page that loads offline. */
  #aheadMs = Number(browser.localStorage.getItem(storageKey)) || 0

  /** The clock minus the page's running time. It changes when the clock is set, and on some systems during sleep. */
  #startedAt = -Infinity

  /** Like `Date.now`. */
  readonly now = (): number => {
    if (this.#aheadMs < 0 && this.#noteJump() && Date.now() >= Number(browser.localStorage.getItem(comparedKey))) {
      this.#aheadMs = 0
      void this.compare()
    }
    return Date.now() - this.#aheadMs
  }

  /**
   * Compares now, and again every minute, because the user may set the clock. Only a browser's first
   * visit waits for the answer. A stored page must open immediately, also on a network that passes nothing.
   */
  async start(): Promise<void> {
    const { localStorage } = browser
    // Version 0.9.0 stored no difference for a clock that was right.
    const isFirstVisit = !Object.keys(localStorage).some((key) => key === storageKey || key.startsWith('pass '))
    setInterval(() => void this.compare(), 60_000)
    const compared = this.compare()
    if (!isFirstVisit) return
    await compared
    localStorage.setItem(storageKey, String(this.#aheadMs))
  }

  async compare(): Promise<void> {
    const askedAt = Date.now()
    const answer = fetch(`${browser.location.origin}/club/time`, { signal: AbortSignal.timeout(answerMsMax) })
    const pubAt = await answer.then(async (response) => parseJson(await response.text())).catch(() => null)
    const isFresh = Math.abs(Date.now() - askedAt) <= answerMsMax // The device may have slept.
    if (typeof pubAt !== 'number' || !isFresh) return
    this.#noteJump()
    if (Math.abs(this.now() - pubAt) >= differenceMsMin) this.#aheadMs = Date.now() - pubAt
    browser.localStorage.setItem(storageKey, String(this.#aheadMs))
    browser.localStorage.setItem(comparedKey, String(pubAt))
  }

  /** Returns whether the clock may have been set since the last call. It is true at the first. */
  #noteJump(): boolean {
    const before = this.#startedAt
    this.#startedAt = Date.now() - performance.now()
    return Math.abs(this.#startedAt - before) >= differenceMsMin
  }
}
