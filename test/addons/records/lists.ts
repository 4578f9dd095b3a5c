/**
 * Shortens the tests of records.
 */
import pull from 'pull-stream'
import type { ChangeView, Store } from '../../../index.js'
import type { Json } from '../../../lib/base/json.js'
import type { LiveRows } from '../../../addons/entries/records.js'
import { runPromises, type Clock } from '../../support/clock.js'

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

/** A list with so many rows is searched while its index is built. */
export const longRows = 2_100

/** The ID that `fill` gives to a row. */
export function idOf(i: number): string {
  return `${String(i).padStart(29, '0')}1`
}

/** Writes rows as a restart would find them: no list has seen them. */
export function fill(store: Store, prefix: string, count: number, rowOf: (i: number) => Json): void {
  for (let i = 0; i < count; i += 1) store.register(prefix + idOf(i)).write(rowOf(i))
}

/** A schema that accepts all rows, and counts them. */
export function countingSchema() {
  const validate = (value: unknown) => {
    schema.reads += 1
    return { value: value as Record<string, string> }
  }
  const schema = { 'reads': 0, '~standard': { validate } }
  return schema
}

/** Lets time pass in `run`, while the background work that is under way gets no further slice. */
export async function whileWorkWaits(clock: Clock, run: () => unknown): Promise<void> {
  const waiting = clock['turn'].splice(0)
  await run()
  clock['turn'].push(...waiting)
}

/** Runs one turn of the event loop, and then its promises. Each piece of background work gets one slice. */
export async function runTurn(clock: Clock): Promise<void> {
  for (const run of clock['turn'].splice(0)) run()
  await runPromises()
}
