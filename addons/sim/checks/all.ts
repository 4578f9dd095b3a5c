/**
 * Checks that the hosts of a simulated network agree, count exactly, and lose no change. Each check
 * describes its violations as text.
 */
import { agreement } from './agreement.js'
import { none, type Check, type Sparing } from './check.js'
import { sums } from './counter-sums.js'
import { kept } from './no-lost-changes.js'
import { WriteLedger } from './write-ledger.js'
import type { Network } from '../network.js'

export type ChecksOptions = {
  /** Selects the cells and values that the checks skip. */
  spares?: Sparing
}

/** Creates all checks for a network, keyed by name. They watch the whole run, so call it before the first write. */
export function checks(network: Network, { spares = none }: ChecksOptions = {}): Record<string, Check> {
  const ledger = new WriteLedger(network)
  return { agreement: agreement(network, spares), sums: sums(network, ledger, spares), kept: kept(network, ledger, spares) }
}

/** Returns the violations of all checks. Each one starts with the name of its check. */
export function faultsOf(all: Record<string, Check>): string[] {
  return Object.entries(all).flatMap(([name, check]) => check.faults().map((fault) => `${name}: ${fault}`))
}
