/**
 * Holds the pending calls of `settled` or of `ready`, and warns if one without a timeout is stuck.
 */
import type { Time } from '../../base/time.js'
import { Waiters, type WaitOptions } from '../../base/wait.js'
import { warn } from '../../base/warn.js'

/** A wait is reported once it has been stuck for this long. A peer that restarts is usually back sooner. */
const stuckMs = 10_000

type PeerWaitOptions<Result> = Pick<WaitOptions<Result>, 'timeoutMs' | 'onTimeout'> & {
  /** Returns why the wait may never end; null while it may only be slow. */
  whyStuck: () => string | null
}

export class PeerWaits {
  readonly waiters: Waiters
  /** Peers can cause a stuck wait at will, so only the first is reported. */
  #hasWarned = false

  /**
   * `call` names the call in the warning. With `isIdle`, the process may exit before the warning
   * is due.
   */
  constructor(private readonly time: Time, private readonly call: string, private readonly isIdle: boolean) {
    this.waiters = new Waiters(time)
  }

  /** Like `Waiters.waitUntil`. */
  until<Result>(condition: () => Result | false, { timeoutMs, onTimeout, whyStuck }: PeerWaitOptions<Result>): Promise<Result> {
    let cancel: (() => void) | null = null
    const report = (): void => {
      cancel = null
      const why = this.#hasWarned ? null : whyStuck()
      if (why === null) return
      this.#hasWarned = true
      warn(`${this.call} is still waiting. ${why} Pass \`timeoutMs\` to get an error instead of waiting.`)
    }
    const wait = this.waiters.waitUntil(() => {
      const result = condition()
      if (result !== false || timeoutMs !== undefined || cancel !== null || this.#hasWarned) return result
      if (whyStuck() !== null) cancel = this.time.after(stuckMs, report, this.isIdle)
      return false
    }, { timeoutMs, onTimeout })
    const stop = (): void => cancel?.()
    wait.then(stop, stop)
    return wait
  }
}
