/**
 * Says which superseded cells of a signed store may wait in the `DropQueue`, and for how long.
 *
 * Only the cells of a cleared set wait. The queue calls no listener, so the clear must hide them
 * until they are dropped. But here a clear expires on its own, and its author can replace it with
 * one that removes less.
 */
import { clearPart } from '../kinds/set.js'
import type { Change } from '../log/change.js'
import type { Replica } from '../replica/replica.js'

export function isClear({ name, part }: Change): boolean {
  return part === clearPart && name.kind === 'set'
}

/** Call before a cell is dropped, or replaced by a received change. The cell itself may be dropped. */
export function finishClear({ dropQueue }: Replica, cell: Change): void {
  if (!dropQueue.isEmpty && isClear(cell) && dropQueue.sizeOf(cell.name) > 0) dropQueue.flush()
}
