/**
 * Says why waiting alone will not bring a room's session in sync.
 */
import { GossipError, shown } from '../../../lib/base/errors.js'
import { isDoubtful } from '../../../lib/protocol/replica/acceptance.js'
import type { Session } from '../../../lib/protocol/sync/session.js'

/** Returns null if the session may only be slow. The code is that with which `settled` gives up. `cause` lists the peer's refusals. */
export function hindranceOf(session: Session, isWhole: boolean): GossipError | null {
  const cause = causeOf(session) ?? (isWhole ? whyNotWhole(session) : null)
  if (cause === null) return null
  const message = `the room does not get in sync: ${cause}. All writes are kept; see the store's peers().`
  return new GossipError('ERR_TIMEOUT', message, { cause: [...session.refusedByPeer.keys()] })
}

/** Says what keeps changes of this host from a peer that has caught up; null if nothing does. */
export function whyNotWhole({ synced, peer, withholds, replica: { log, signing } }: Session): string | null {
  if (!synced || peer === null) return null
  if (withholds && peer.lag > 0) return "this host's authorize does not let the peer read all"
  for (const author of log.everyAuthor()) {
    if (author.series.size === 0 || peer.wants(author)) continue
    if (signing?.wants(author.id) === false)
      return `this host holds changes of ${shown(author.host)}, but does not follow it: follow it, or call prune()`
    return `the peer does not follow, or may not read, ${shown(author.host)}`
  }
  return null
}

function causeOf({ obstacles: { current }, refusedByPeer, refusals }: Session): string | null {
  if (current === 'refused') return `the peer refuses changes ${reasonsOf(refusedByPeer)}`
  if (current === 'expired') return `the peer drops a write as "expired", so this host's clock may be slow`
  if (current === 'ahead') return 'the peer knows writes of this host that the journal here lacks'
  if (current === 'disk') return "this host's journal cannot be written"
  const refused = refusals.standing()
  return isDoubtful(refused, 'right') ? `this host refuses changes ${reasonsOf(refused)}` : null
}

/** The refusal `room` means space, which a user of rooms would misread. */
function reasonsOf(refusals: ReadonlyMap<string, number>): string {
  return [...refusals.keys()].map((code) => (code === 'room' ? 'for lack of space' : `as ${shown(code)}`)).join(' and ')
}
