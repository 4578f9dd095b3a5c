/**
 * Erases replaced text from the rows that a host has inherited in a renewal.
 *
 * Only a row's author can erase its text (replaced-text.ts), and a renewal makes one host the author
 * of all rows. That is mostly a server which only forwards them, so this needs no open list.
 */
import { forEachInSteps, type Work } from '../base/slices.js'
import { inSlices } from '../base/turns.js'
import { parseName } from './format.js'
import { portOf, type BasicStore } from './port.js'
import { RowSweeper } from './row-sweeper.js'

/** The cost of an edit, in the steps of base/slices.ts. */
const editSteps = 20

/** Watches the edits of all rows until the store closes, and first looks at the stored ones. */
export function eraseInheritedText(store: BasicStore): void {
  const port = portOf(store)
  /** The names of edits, and of rows that have waited. */
  const due = new Set<string>()
  const sweeper = new RowSweeper(port, note)
  sweeper.use(store)
  port.watchRegisters((name) => {
    if (isEdit(name)) note(name)
  })
  runSoon(scan())

  function note(name: string): void {
    if (due.size === 0) runSoon(forEachInSteps(due, editSteps, erase))
    due.add(name)
  }

  function erase(name: string): void {
    due.delete(name)
    const { row = name, field = null } = parseName(name) ?? {}
    if (!store.isClosed) sweeper.eraseReplaced(store, row, field === null ? null : [field])
  }

  /** Every edit is an array. A search leaves the other values of a journal's image encoded. */
  function* scan(): Work {
    for (const names of port.search('[')) {
      if (store.isClosed) return
      yield* forEachInSteps(names.filter(isEdit), editSteps, erase)
      yield port.searchCost.batchSteps + names.length
    }
  }

  function runSoon(work: Work): void {
    port.time.soon(() => void inSlices(port.time, work).catch((error: unknown) => port.reportError(error)))
  }
}

function isEdit(name: string): boolean {
  return Boolean(parseName(name)?.field)
}
