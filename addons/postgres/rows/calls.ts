/**
 * Reads the calls of `follow` and `block` that a signed room's rows hold (protocol/signed/follow-calls.ts).
 */
import type { Identity } from '../../../lib/protocol/signed/identity.js'
import type { Call, Row } from './row.js'

/**
 * Returns the last call for each identity, or null if a list has replaced that call. A compaction is older
 * than other servers' rows that stand before it.
 */
export function lastCallsIn(rows: readonly Row[], later: Iterable<Call> = []): Map<Identity, boolean | null> {
  const inOrder = [...rows.filter((row) => row.isCompaction === true), ...rows.filter((row) => row.isCompaction !== true)]
  const last = new Map<Identity, boolean | null>()
  for (const [identity, isFollowed, isTakeover] of [...inOrder.flatMap(({ calls = [] }) => calls), ...later]) {
    // A block may be committed between a load and that load's takeover.
    if (isTakeover !== true || last.get(identity) !== false) last.set(identity, isFollowed)
  }
  return last
}

/** Returns the calls that still apply. */
export function callsIn(rows: readonly Row[], later: Iterable<Call> = []): Map<Identity, boolean> {
  return new Map([...lastCallsIn(rows, later)].filter((call): call is [Identity, boolean] => call[1] !== null))
}
