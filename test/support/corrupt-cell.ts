/**
 * Memory that fails: a cell holds another body than was written to it.
 */
import type { Cell } from '../../lib/protocol/log/cells.js'
import type { Change } from '../../lib/protocol/log/change.js'

export function flip(change: Change, body: unknown): void {
  const { seq, expire, arrival, from } = change
  ;(change as Cell).write(seq, expire, body, arrival, from)
}
