/**
 * Measures and searches all rooms of a pub, in slices, so that members never wait for it.
 */
import { ownersIn } from '../../addons/admission/operator.js'
import type { AdmissionRules } from '../../addons/admission/rules.js'
import { forEachInSteps, type Work } from '../../lib/base/slices.js'
import { sortInSteps } from '../../lib/base/sort-in-steps.js'
import type { OwnerRow, RoomState } from './response-types.js'

/** `full` includes the full rooms that the pub no longer serves. */
export type Totals = Record<'rooms' | 'stored' | 'served' | 'withoutTicket' | 'full' | 'fullServed' | 'diskBytes', number>

export type Survey = {
  /** The full rooms come first, and then the largest. */
  readonly rooms: readonly RoomState[]
  /** Those with the most data come first. */
  readonly owners: readonly OwnerRow[]
  readonly totals: Totals
}

type Source = {
  readonly rules: AdmissionRules
  readonly tickets: { rooms(): Iterable<string> }
  stateOf(name: string, diskBytes: number): RoomState
}

/** Up to this many rooms and owners, each request gets a new survey. */
const freshMax = 2_000
const keptMsEach = 0.25

/** How long further requests share a survey. Surveys thus take about the same share of the CPU at any size. */
export function keptMsOf({ rooms, owners }: Survey): number {
  const count = rooms.length + owners.length
  return count <= freshMax ? 0 : count * keptMsEach
}

/** `sizes` has the stored bytes of each room. */
export function* surveyOf(source: Source, sizes: ReadonlyMap<string, number>): Work<Survey> {
  const owners = yield* ownersIn(source.rules)
  const states = new Map<string, RoomState>()
  const totals = { rooms: 0, stored: sizes.size, served: 0, withoutTicket: 0, full: 0, fullServed: 0, diskBytes: 0 }
  const bytesByOwner = new Map<string, number>()
  const visit = (name: string): void => {
    if (states.has(name)) return
    const state = source.stateOf(name, sizes.get(name) ?? 0)
    states.set(name, state)
    addTo(totals, state)
    bytesByOwner.set(state.owner, (bytesByOwner.get(state.owner) ?? 0) + state.diskBytes)
  }
  yield* forEachInSteps(source.tickets.rooms(), 4, visit)
  for (const { rooms, replacedRooms } of owners) yield* forEachInSteps([...rooms, ...replacedRooms], 4, visit)
  yield* forEachInSteps(sizes.keys(), 4, visit)
  const rows: OwnerRow[] = []
  yield* forEachInSteps(owners, 1, ({ name, hasToken, rooms, replacedRooms, admissions, quota: { roomsMax, dailyMax } }) => {
    const diskBytes = bytesByOwner.get(name) ?? 0
    rows.push({ name, hasToken, rooms: rooms.length + replacedRooms.length, roomsMax, admissions, dailyMax, diskBytes })
  })
  return {
    // The sort is stable, so rooms of equal size stay in the order of the file.
    rooms: yield* sortInSteps([...states.values()], (a, b) => Number(b.isFull) - Number(a.isFull) || b.diskBytes - a.diskBytes),
    owners: yield* sortInSteps(rows, (a, b) => b.diskBytes - a.diskBytes),
    totals
  }
}

/** Unlike a survey, this reads nothing from the storage. */
export function* countServed({ rules, tickets }: Source): Work<number> {
  const served = new Set<string>()
  const visit = (room: string): void => {
    if (rules.isServed(room)) served.add(room)
  }
  yield* forEachInSteps(tickets.rooms(), 1, visit)
  for (const owner of rules.ledger.ownerNames) yield* forEachInSteps(rules.ledger.keptBy(owner), 1, ({ room }) => visit(room))
  return served.size
}

/** Returns the rows whose text contains `search`, which must be in lower case. */
export function* searchIn<Row>(rows: readonly Row[], search: string, textOf: (row: Row) => string): Work<readonly Row[]> {
  if (search === '') return rows
  const found: Row[] = []
  yield* forEachInSteps(rows, 1, (row) => {
    if (textOf(row).toLowerCase().includes(search)) found.push(row)
  })
  return found
}

function addTo(totals: Totals, { hasTicket, isRetired, isFull, diskBytes }: RoomState): void {
  const isServed = hasTicket && !isRetired
  totals.rooms += 1
  totals.served += Number(isServed)
  totals.withoutTicket += Number(!hasTicket && !isRetired)
  totals.full += Number(isFull)
  totals.fullServed += Number(isFull && isServed)
  totals.diskBytes += diskBytes
}
