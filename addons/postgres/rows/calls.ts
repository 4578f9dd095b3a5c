/**
 * Reads the calls of `follow` and `block` that a signed room's rows hold (protocol/signed/follow-calls.ts).
 */
import type { Identity } from '../../../lib/protocol/signed/identity.js'
import type { Call, Row } from './row.js'

/** Returns the last call for each identity. A compaction is older than other servers' rows that stand before it. */
export function callsIn(rows: readonly Row[], later: Iterable<Call> = []): Map<Identity, boolean> {
  const inOrder = [...rows.filter((row) => row.isCompaction === true), ...rows.filter((row) => row.isCompaction !== true)]
  const last = new Map([...inOrder.flatMap(({ calls = [] }) => calls), ...later])
  return new Map([...last].filter((call): call is [Identity, boolean] => call[1] !== null))
}
