/**
 * Follows the life cycle of a page, and says when its client must act.
 *
 * A page's own listeners of `pagehide` and `visibilitychange` may run after those of the client, and
 * may still write. So the client works on after `pagehide`. It must only stop before the page enters
 * the back/forward cache. Chromium says that by `freeze`, after all those listeners.
 */
import { listen } from '../../base/wake-from-sleep.js'
import type { Scope } from './globals.js'

export interface LifeCycleEvents {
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
  let isLeft = false
  const stops = [
    listen(scope, 'pagehide', ({ persisted }) => {
      isLeft = true
      events.leave()
      if (persisted && holdsLocks && scope.document?.onfreeze === undefined) events.suspend()
    }),
    // A tab in the background is frozen, too. It keeps its writes.
    listen(scope.document, 'freeze', () => {
      if (isLeft) events.suspend()
    }),
    listen(scope, 'pageshow', () => {
      if (isLeft) events.resume()
      isLeft = false
    }),
    listen(scope, 'offline', () => events.offline())
  ]
  return () => stops.forEach((stop) => stop())
}
