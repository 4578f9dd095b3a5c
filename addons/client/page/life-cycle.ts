/**
 * Follows the life cycle of a page, and says when its client must act.
 *
 * A page's own listeners of `pagehide` and `visibilitychange` may run after those of the client, and
 * may still write. So the client works on after `pagehide`. It must only stop before the page enters
 * the back/forward cache. Chromium says that by `freeze`, after all those listeners.
 *
 * Chromium drops the messages that still wait in its own queue when a page ends. On a busy machine,
 * those are all but the first. So the writes of those listeners are collected, and sent together,
 * wherever Chromium waits for the listeners (last-listeners.ts).
 */
import { afterHiding, awaitsListeners } from '../../../lib/base/last-listeners.js'
import { listen } from '../../../lib/base/wake-from-sleep.js'
import type { Scope } from './globals.js'

export interface LifeCycleEvents {
  /** The page's last listeners are about to run, and `leave` follows them. */
  collect(): void
  /** The page is being left. No timer or callback may run any more. */
  leave(): void
  /** The page enters the back/forward cache. */
  suspend(): void
  /** The page is back from that cache. */
  resume(): void
  offline(): void
}

/**
 * Returns a function that stops the calls. `holdsLocks` says whether the client must be suspended at
 * `pagehide` where there is no `freeze`. An open socket is closed by those browsers themselves.
 */
export function followLifeCycle(scope: Scope, holdsLocks: boolean, events: LifeCycleEvents): () => void {
  const { document } = scope
  const isChromium = document?.onfreeze !== undefined
  let isLeft = false
  let canCollect = false
  let stopWaiting = (): void => {}
  const stops = [
    () => stopWaiting(),
    listen(scope, 'pageswap', (event) => {
      canCollect = awaitsListeners(scope, event)
    }),
    listen(scope, 'pagehide', ({ persisted }) => {
      isLeft = true
      stopWaiting()
      if (canCollect && document?.hidden === false) {
        events.collect()
        stopWaiting = afterHiding(scope, () => events.leave())
        return
      }
      events.leave()
      if (persisted && holdsLocks && !isChromium) events.suspend()
    }),
    // A tab in the background is frozen, too. It keeps its writes.
    listen(document, 'freeze', () => {
      if (isLeft) events.suspend()
    }),
    listen(scope, 'pageshow', () => {
      stopWaiting()
      if (isLeft) events.resume()
      isLeft = canCollect = false
    }),
    listen(scope, 'offline', () => events.offline())
  ]
  return () => stops.forEach((stop) => stop())
}
