/**
 * Tests a page's link after a sleep or a change of network, which may have ended it without a word.
 */
import { unansweredPing } from '../../../lib/base/connection-failures.js'
import { afterPatience } from '../../../lib/base/patience.js'
import type { Time } from '../../../lib/base/time.js'
import { probeMs } from '../../../lib/base/wake-from-sleep.js'
import type { Session } from '../../../lib/protocol/sync/session.js'

/** Sends a ping. Ends the session unless a frame arrives within `probeMs`, so that the node redials. */
export function probe(session: Session, time: Time): void {
  const { heartbeat, heartbeat: { heardAt } } = session
  heartbeat.ask(-Infinity)
  session.wake()
  afterPatience(time, probeMs, () => {
    if (session.state !== 'open' || heartbeat.heardAt > heardAt) return
    session.end(unansweredPing({ ms: probeMs }))
  }, true)
}
