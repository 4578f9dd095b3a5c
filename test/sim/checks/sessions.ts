/**
 * Checks that no message ends a session between honest hosts, and that no store emits an unexpected
 * error.
 *
 * Broken connections and timeouts are allowed, because the simulated network causes them.
 */
import { isGossipError, reportable } from '../../../lib/base/errors.js'
import type { GossipErrorCode } from '../../../lib/base/errors.js'
import type { Store } from '../../../lib/host/store/store.js'
import type { SimHost } from '../../../addons/sim/host.js'
import type { Network } from '../../../addons/sim/network.js'
import { shortened } from '../../../addons/sim/checks/check.js'
import type { Check } from '../../../addons/sim/checks/check.js'

/** Errors that the network causes. The peer can also report them in its `bye`. */
const networkCodes: readonly GossipErrorCode[] = ['ERR_RESET', 'ERR_CUT', 'ERR_TIMEOUT']
const networkByes: readonly unknown[] = ['timeout', 'hello', 'reset', 'cut']

/** Creates the check, which watches the network from now on. */
export function sessions(network: Network): Check {
  const faults: string[] = []
  const attend = (host: SimHost, store: Store): void => {
    store.on('disconnect', ({ host: peer, id }, error) => {
      // On a real link, `id` is the peer's name. Other peers with that name are impostors.
      if (error === null || id !== peer || !network.hosts.some(({ name }) => name === peer) || isNetworkError(error)) return
      faults.push(`at ${Math.round(network.clock.now())} ms a session of ${host.name} with ${peer} ended: ${error.message}`)
    })
  }
  for (const host of network.hosts) attend(host, host.store)
  network.watch({ start: attend })
  return { faults: () => shortened([...faults, ...network.hosts.flatMap(unexpectedErrors)]) }
}

function isNetworkError(error: Error): boolean {
  if (!isGossipError(error)) return false
  return networkCodes.includes(error.code) || (error.code === 'ERR_BYE' && networkByes.includes(error.cause))
}

function unexpectedErrors({ name, errors }: SimHost): string[] {
  return errors
    .filter((error) => !isGossipError(error))
    .map((error) => `${name} emitted an error that is not a GossipError: ${String(reportable(error))}`)
}
