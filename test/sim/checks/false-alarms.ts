/**
 * Checks that audits raise no false alarm when only connections and hosts fail.
 *
 * Changes in transit, expiring names and refused changes must not count as differences. No store
 * may doubt a peer as `differs` or `unproven`.
 */
import type { Store } from '../../../lib/host/store/store.js'
import type { SimHost } from '../../../addons/sim/host.js'
import type { Network } from '../../../addons/sim/network.js'
import { shortened } from '../../../addons/sim/checks/check.js'
import type { Check } from '../../../addons/sim/checks/check.js'

/** Creates the check, which watches the network from now on. */
export function alarms(network: Network): Check {
  const faults: string[] = []
  const attend = (host: SimHost, store: Store): void => {
    store.on('differs', ({ peer, count }) => {
      faults.push(`${host.name} found that ${peer.host} differs in ${count} places at ${network.clock.now()}`)
    })
    store.on('incoherent', (doubts) => {
      for (const { host: other, why } of doubts) {
        if (why !== 'unproven' && why !== 'differs') continue
        faults.push(`${host.name} doubts ${other} (${why}) at ${network.clock.now()}`)
      }
    })
  }
  for (const host of network.hosts) attend(host, host.store)
  network.watch({ start: attend })
  return { faults: () => shortened(faults) }
}
