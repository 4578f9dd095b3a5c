/**
 * Checks that no host accepts a register whose timestamp is further ahead than its options allow.
 *
 * Such a register would win over all later writes until that time.
 */
import { stampsPerMs } from '../../../lib/protocol/kinds/hybrid-clock.js'
import type { ChangeView } from '../../../lib/host/core/change-view.js'
import type { SimHost } from '../../../addons/sim/host.js'
import type { Network } from '../../../addons/sim/network.js'
import { shortened, replicaOf, keyOf } from '../../../addons/sim/checks/check.js'
import type { Check } from '../../../addons/sim/checks/check.js'

/** Creates the check, which watches the network from now on. */
export function stamps(network: Network): Check {
  const faults: string[] = []
  const take = (host: SimHost, change: ChangeView, from: string | null): void => {
    if (change.kind !== 'register' || from === null) return
    const [stamp] = change.body as [number]
    const replica = replicaOf(host.store)
    const latest = replica.kind(change.kind).stamps?.latestTime(host.now, change.name) ?? Infinity
    const aheadMs = Math.ceil(stamp / stampsPerMs - Math.floor(latest)) - replica.limits.skewMsMax
    if (aheadMs > 0) faults.push(`${host.name} accepted a timestamp ${aheadMs} ms too far ahead, at ${keyOf(change)}`)
  }
  network.watch({ change: take })
  return { faults: () => shortened(faults) }
}
