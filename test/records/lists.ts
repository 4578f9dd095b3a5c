/**
 * Shortens the tests of records.
 */
import pull from 'pull-stream'
import type { ChangeView, Store } from '../../index.js'
import type { LiveRows } from '../../lib/records/index.js'

export const day = 86_400_000

export function titles(rows: LiveRows<{ title?: unknown }>): string {
  return rows.value.map(({ title }) => title).join(' ')
}

/** All that a store holds, also values that have lost. */
export function cellsOf(store: Store): ChangeView[] {
  const cells: ChangeView[] = []
  pull(store.changes(), pull.drain((cell: ChangeView) => void cells.push(cell)))
  return cells
}

export function holdsText(store: Store, text: string): boolean {
  return JSON.stringify(cellsOf(store)).includes(text)
}
