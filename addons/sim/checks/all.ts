/**
 * Checks the invariants of a simulated network. Each check describes its violations as text.
 *
 * Some checks inspect the network at rest: after writes have stopped and all changes have arrived.
 * Other checks watch the whole run, so create them before the first write.
 */
import { alarms } from './false-alarms.js'
import { agreement } from './agreement.js'
import { bounds } from './peer-cost-bounds.js'
import type { Bounds } from './peer-cost-bounds.js'
import { none } from './check.js'
import type { Check, Sparing } from './check.js'
import { doubts } from './silent-peers.js'
import { echoes } from './echoes.js'
import { ends } from './expiry.js'
import { events } from './events.js'
import type { EventBounds } from './events.js'
import { kept } from './no-lost-changes.js'
import { WriteLedger } from './write-ledger.js'
import { merge } from './merge.js'
import { newest } from './newest-range.js'
import { rising } from './monotonic.js'
import { sessions } from './sessions.js'
import { stalls } from './stalls.js'
import { stamps } from './future-stamps.js'
import { sums } from './counter-sums.js'
import type { Network } from '../network.js'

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
export { groupsOf } from './check.js'
export type { Bounds, Check, Sparing }
export type { Place } from './check.js'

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

/** Returns the violations of all checks. Each one starts with the name of its check. */
export function faultsOf(all: Record<string, Check>): string[] {
  return Object.entries(all).flatMap(([name, check]) => check.faults().map((fault) => `${name}: ${fault}`))
}
