/**
 * Checks the invariants of the protocol in a simulated network: those that users' `checks` has, and twelve more.
 *
 * Some checks inspect the network at rest: after writes have stopped and all changes have arrived.
 * Other checks watch the whole run, so create them before the first write.
 */
import { alarms } from './false-alarms.js'
import { agreement } from '../../../addons/sim/checks/agreement.js'
import { bounds } from './peer-cost-bounds.js'
import type { Bounds } from './peer-cost-bounds.js'
import { none } from '../../../addons/sim/checks/check.js'
import type { Check, Sparing } from '../../../addons/sim/checks/check.js'
import { doubts } from './silent-peers.js'
import { echoes } from './echoes.js'
import { ends } from './expiry.js'
import { events } from './events.js'
import type { EventBounds } from './events.js'
import { kept } from '../../../addons/sim/checks/no-lost-changes.js'
import { WriteLedger } from '../../../addons/sim/checks/write-ledger.js'
import { merge } from './merge.js'
import { newest } from './newest-range.js'
import { rising } from './monotonic.js'
import { sessions } from './sessions.js'
import { stalls } from './stalls.js'
import { stamps } from './future-stamps.js'
import { sums } from '../../../addons/sim/checks/counter-sums.js'
import type { Network } from '../../../addons/sim/network.js'

export {
  agreement,
  alarms,
  bounds,
  doubts,
  echoes,
  ends,
  events,
  kept,
  WriteLedger,
  merge,
  newest,
  rising,
  sessions,
  stamps,
  sums
}
export { faultsOf } from '../../../addons/sim/checks/all.js'
export { groupsOf } from '../../../addons/sim/checks/check.js'
export type { Bounds, Check, Sparing }
export type { Place } from '../../../addons/sim/checks/check.js'

export type ChecksOptions = Bounds & EventBounds & {
  /** Selects the cells and values that the checks skip. */
  spares?: Sparing
}

/** Creates all checks for a network, keyed by name. Call it before adding the first host. */
export function checks(network: Network, { spares = none, ...most }: ChecksOptions = {}): Record<string, Check> {
  const ledger = new WriteLedger(network)
  return {
    agreement: agreement(network, spares),
    merge: merge(network, spares),
    sums: sums(network, ledger, spares),
    kept: kept(network, ledger, spares),
    rising: rising(network, spares),
    ends: ends(network, spares),
    echoes: echoes(network, spares),
    bounds: bounds(network, most),
    sessions: sessions(network),
    doubts: doubts(network),
    stamps: stamps(network),
    newest: newest(network),
    events: events(network, most),
    alarms: alarms(network),
    stalls: stalls(network, spares)
  }
}
