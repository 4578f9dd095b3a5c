/**
 * Tells a host's redialling connections that the user is at work: has written, or waits for a peer.
 */
import { isTransient } from '../../protocol/log/transient.js'
import { anchorKind } from '../../protocol/replica/name-visibility.js'
import type { Core } from './core.js'
import type { CoreSubscriber } from './subscriber.js'

/** Returns the callbacks for a subscriber that wants to hear of each use. */
export function useWatcher(core: Core, onUse: () => void): Pick<CoreSubscriber, 'change' | 'wait'> {
  return {
    change: (change) => {
      // Presence renews itself, and a private group adds anchors. Neither says anything about the user.
      if (change.author === core.replica.own && !isTransient(change) && change.name.kind !== anchorKind) onUse()
    },
    wait: onUse
  }
}

/** Call when the user begins to wait for peers. */
export function noteWait(core: Core): void {
  for (const subscriber of core.subscribers) subscriber.wait?.()
}
