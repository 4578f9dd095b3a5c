/**
 * Tells the time by the pub's clock, because a device's clock is often wrong.
 *
 * Hosts refuse a write that is dated over a minute ahead. So with its own clock, a fast device could
 * not post, and a slow one would not get new posts.
 */
const answerMsMax = 3000

/** Smaller differences do no harm, and may only be the delay of the network. */
const differenceMsMin = 10_000

export class PubClock {
  /** How far this device's clock is ahead. It is stored, so that it also applies to a page that loads offline. */
  #aheadMs = Number(localStorage.getItem('clock ahead'))

  /** Like `Date.now`. */
  now = () => Date.now() - this.#aheadMs

  /** Resolves once the pub has answered, or is away. Compares again every minute, because the user may set the clock. */
  async start() {
    setInterval(() => this.compare(), 60_000)
    await this.compare()
  }

  async compare() {
    const askedAt = Date.now()
    const answer = fetch('/club/time', { signal: AbortSignal.timeout(answerMsMax) })
    const pubAt = await answer.then((response) => response.json()).catch(() => null)
    const isFresh = Number.isFinite(pubAt) && Math.abs(Date.now() - askedAt) <= answerMsMax // The device may have slept.
    if (!isFresh || Math.abs(this.now() - pubAt) < differenceMsMin) return
    this.#aheadMs = Date.now() - pubAt
    localStorage.setItem('clock ahead', String(this.#aheadMs))
  }
}
