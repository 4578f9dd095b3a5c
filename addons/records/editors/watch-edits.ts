/**
 * Follows the registers of editors: tells an index which rows they change, and erases this identity's outdated edits.
 */
import { MultiMap } from '../../../lib/base/multi-map.js'
import { ignore } from '../../../lib/base/pull.js'
import type { Work } from '../../../lib/base/slices.js'
import { editorsPrefix, parseName } from '../format.js'
import { copyOf, deleteName, ownerOf, rewriteRegister, scanSteps, writesOf, type BasicStore, type Port } from '../port.js'
import type { RowIndex } from '../row-index.js'
import { SlicedJob } from '../sliced-job.js'
import { partsOf } from './editors.js'

/** The cost of looking at one register, in the steps of base/slices.ts. */
const nameSteps = 10

type Round = { publish(): void }

const rounds = /* @__PURE__ */ new WeakMap<RowIndex, Round>()

/** Call it for each list with editors. It starts once for each index, because a room's stores come and go. */
export function watchEdits(index: RowIndex): void {
  if (!rounds.has(index)) keepCurrent(index)
  const round = rounds.get(index) ?? eraseOutdated(index)
  rounds.set(index, round)
  // Nothing was erased while no store was open.
  index.scheduler.addDue(round)
}

/** The core also reports a register when one of its writers is hidden, shown again or blocked. */
function keepCurrent(index: RowIndex): void {
  index.port.watchRegisters((name) => {
    const row = editedRowOf(name)
    if (row !== null) index.note(row)
  })
}

/** Erases this identity's edits once the author has replaced them or deleted their row. Nobody else can. */
function eraseOutdated({ port, scheduler, sweeper }: RowIndex): Round {
  /** By row, the registers in which this identity has an edit. */
  const ownEdits = new MultiMap<string>()
  /** The row of each register that has to be looked at. */
  const due = new Map<string, string>()
  const sweep = (store: BasicStore, row: string, name: string): void => {
    const [base] = writesOf(store, name, (identity) => identity === port.identity).flatMap(partsOf)
    if (typeof base !== 'number') return ownEdits.delete(row, name)
    ownEdits.add(row, name)
    sweeper.attempt(store, "an edit of another person's row stays stored for now", () => {
      if (port.deletersOf(row).length > 0) deleteName(store, 'register', name)
      else if (base < port.stampOf(name.slice(editorsPrefix.length))) rewriteRegister(store, name, null)
    })
  }
  const round = {
    publish(): void {
      const { store } = sweeper
      if (store === undefined) return
      for (const [name, row] of [...due]) {
        due.delete(name)
        sweep(store, row, name)
      }
    }
  }
  const note = (row: string, name: string): void => {
    due.set(name, row)
    scheduler.addDue(round)
  }
  const noteName = (name: string): void => {
    const editedRow = editedRowOf(name)
    if (editedRow !== null) return note(editedRow, name)
    const row = ownEdits.size === 0 ? undefined : parseName(name)?.row
    if (row === undefined) return
    for (const edit of ownEdits.of(row)) note(row, edit)
  }
  port.watchRegisters(noteName)
  new SlicedJob(port.time, ignore).add(forEachEdit(port, noteName))
  return round
}

function* forEachEdit(port: Port, visit: (name: string) => void): Work {
  for (const batch of port.scan(editorsPrefix, 0)) {
    for (const { name } of batch) visit(copyOf(name))
    yield scanSteps + nameSteps * batch.length
  }
}

/** The name of the row whose editors write a register; null for any other register. */
function editedRowOf(name: string): string | null {
  const row = name.startsWith(editorsPrefix) ? parseName(name.slice(editorsPrefix.length))?.row : undefined
  return row !== undefined && ownerOf(row) !== null ? row : null
}
