/**
 * Keeps a row's edits for as long as the row.
 *
 * An edit is written with its row's expiry. But the row's expiry can rise later, as when a second
 * device inserts the same keyed row. The row would then return to its inserted values.
 *
 * Only hosts that wrote the row or the edit extend it. If every host did, read-only ones would be refused.
 */
import type { Core } from '../host/core/core.js'
import { registerExpiry, writersOf } from '../host/core/inspect-registers.js'
import { isSigned } from '../host/core/inspect.js'
import type { BasicStore } from '../host/store/basic-store.js'

/** Whether this host must extend an edit. `row` and `edits` are names of registers. */
export function hasShortEdits(core: Core, row: string, edits: readonly string[]): boolean {
  return edits.some((edit) => isShort(core, row, edit))
}

/** Gives the edits their row's expiry. Throws like a register's `write`. */
export function extendEdits(store: BasicStore, row: string, edits: readonly string[]): void {
  for (const name of edits.filter((edit) => isShort(store.core, row, edit))) {
    const edit = store.register(name)
    const expire = store.register(row).expire ?? 'never'
    const { value } = edit
    if (!isSigned(store.core)) edit.extend(expire)
    // A signed store has no `extend`.
    else if (value !== undefined) edit.write(value, { expire })
  }
}

function isShort(core: Core, row: string, edit: string): boolean {
  const editEndAt = registerExpiry(core, edit) ?? Infinity
  if (editEndAt === Infinity) return false
  const rowEndAt = registerExpiry(core, row) ?? 0
  const { horizonMs } = core.limits
  // A write cannot reach past the horizon, which moves with the clock. Chasing it would never end.
  const isOutOfReach = Number.isFinite(rowEndAt) && rowEndAt > core.clock() + horizonMs
  if (editEndAt >= (isOutOfReach ? core.clock() + horizonMs / 2 : rowEndAt)) return false
  return [row, edit].some((name) => writersOf(core, name).includes(core.host))
}
