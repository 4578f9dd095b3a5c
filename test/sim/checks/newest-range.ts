/**
 * Checks that a host keeps the newest range of sequence numbers when it must forget ranges.
 *
 * Forgetting any range is safe, because those changes are sent again after a reconnect. But the
 * host is still forwarding the newest range, so forgetting that one costs most.
 */
import type { ChangeView } from '../../../lib/host/core/change-view.js'
import type { SimHost } from '../../../addons/sim/host.js'
import type { Network } from '../../../addons/sim/network.js'
import { shortened, replicaOf } from '../../../addons/sim/checks/check.js'
import type { Check } from '../../../addons/sim/checks/check.js'

/** Creates the check, which watches the network from now on. */
export function newest(network: Network): Check {
  const faults = new Set<string>()
  const look = (host: SimHost, { author }: ChangeView): void => {
    const { log, sessions } = replicaOf(host.store)
    const held = log.author(author)?.held
    // A host that detects a false claim about an author resets that author's ranges.
    if (sessions.falseClaims.misled > 0 || held === undefined || held.covers(held.seen)) return
    faults.add(`${host.name} forgot that it received seq ${held.seen}, the newest of ${author}`)
  }
  network.watch({ change: look })
  return { faults: () => shortened([...faults]) }
}
