/**
 * Renews rows, and keeps a row's edits for as long as the row.
 *
 * An edit is written with its row's expiry. But the row's expiry can rise later, as when a second
 * device inserts the same keyed row. The row would then return to its inserted values.
 *
 * Only hosts that wrote the row or the edit extend it. If every host did, read-only ones would be refused.
 */
import { portOf, stampsPerMs, together, type BasicStore, type Port, type Until } from './port.js'

/** Whether this host must extend an edit. `row` and `edits` are names of registers. */
export function hasShortEdits(port: Port, row: string, edits: readonly string[]): boolean {
  return edits.some((edit) => isShort(port, row, edit))
}

/** Gives the edits their row's expiry. Throws like a register's `write`. */
export function extendEdits(store: BasicStore, row: string, edits: readonly string[]): void {
  const port = portOf(store)
  for (const name of edits.filter((edit) => isShort(port, row, edit))) extend(store, name, store.register(row).expire ?? 'never')
}

/** Extends all those registers of a row that expire before `expire`, or none. Throws like a register's `write`. */
export function extendRow(store: BasicStore, names: readonly string[], expire: Until): void {
  const endAt = expire === 'never' ? Infinity : expire
  const short = names.filter((name) => (portOf(store).expiryOf(name) ?? Infinity) < endAt)
  together(store, () => {
    for (const name of short) extend(store, name, expire)
  })
}

function extend(store: BasicStore, name: string, expire: Until): void {
  const register = store.register(name)
  const { value } = register
  if (portOf(store).canExtend) register.extend(expire)
  // A signed store has no `extend`.
  else if (value !== undefined) register.write(value, { expire })
}

function isShort(port: Port, row: string, edit: string): boolean {
  const editEndAt = port.expiryOf(edit) ?? Infinity
  // A row that was inserted again after the edit's end starts anew, even if this host's clock is behind.
  if (editEndAt === Infinity || editEndAt * stampsPerMs <= port.stampOf(row)) return false
  const rowEndAt = port.expiryOf(row) ?? 0
  const { horizonMs } = port.limits
  // A write cannot reach past the horizon, which moves with the clock. Chasing it would never end.
  const isOutOfReach = Number.isFinite(rowEndAt) && rowEndAt > port.clock() + horizonMs
  if (editEndAt >= (isOutOfReach ? port.clock() + horizonMs / 2 : rowEndAt)) return false
  return [row, edit].some((name) => port.writersOf(name).includes(port.host))
}
