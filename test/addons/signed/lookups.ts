/**
 * Measures work without a clock.
 */
import { Cells } from '../../../lib/protocol/log/cells.js'

/** How many cells `work` looks up. */
export function lookupsOf(work: () => void): number {
  const { at } = Cells.prototype
  let count = 0
  Cells.prototype.at = function(row) {
    count += 1
    return at.call(this, row)
  }
  try {
    work()
  } finally {
    Cells.prototype.at = at
  }
  return count
}
