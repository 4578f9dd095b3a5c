/**
 * Checks that connected hosts at rest hold the same cells and return the same values.
 *
 * The check skips names that are about to expire or to be dropped. Hosts with different clocks
 * disagree on such names for a short time.
 */
import { bigint } from '../../../lib/protocol/kinds/bigint.js'
import type { Json } from '../../../lib/base/json.js'
import { budget } from '../../kinds/budget/budget.js'
import { distinct } from '../../kinds/distinct/distinct.js'
import type { Store } from '../../../lib/host/store/store.js'
import type { SimHost } from '../host.js'
import type { Network } from '../network.js'
import { cellsOf, GroupExpiries, shortened, groupsOf, keyOf, none } from './check.js'
import type { Cell, Check, Place, Sparing } from './check.js'

export function agreement(network: Network, spares: Sparing = none): Check {
  return { faults: () => shortened(groupsOf(network).flatMap((group) => differences(group, spares))) }
}

function differences(group: readonly SimHost[], spares: Sparing): string[] {
  const ends = new GroupExpiries(group)
  const all = group.map(({ store }) => cellsOf(store))
  // A value depends on all cells of its name, so one skipped cell skips the value too.
  const spared = new Set(all.flatMap((cells) => [...cells.values()].filter(spares).map(nameOf)))
  const held = all.map((cells) => new Map([...cells].filter(([, cell]) => !ends.mayBeDropping(cell) && !spares(cell))))
  const isSkipped = (place: Place): boolean => {
    return ends.mayReadDifferently(place) || spared.has(nameOf(place)) || spares(place)
  }
  const read = group.map(({ store }) => readBy(store, isSkipped))
  const [first, ...others] = group as [SimHost, ...SimHost[]]
  return others.flatMap((host, i) => [
    ...compared(first, host, held[0] as Map<string, Cell>, held[i + 1] as Map<string, Cell>, describeCell),
    ...compared(first, host, read[0] as Map<string, Json>, read[i + 1] as Map<string, Json>, describeValue)
  ])
}

function compared<Seen>(
  a: SimHost,
  b: SimHost,
  here: Map<string, Seen>,
  there: Map<string, Seen>,
  describe: (seen: Seen | undefined) => string
): string[] {
  const faults: string[] = []
  for (const key of new Set([...here.keys(), ...there.keys()])) {
    const [mine, theirs] = [describe(here.get(key)), describe(there.get(key))]
    if (mine !== theirs) faults.push(`${a.name} holds ${mine} at ${key}, ${b.name} ${theirs}`)
  }
  return faults
}

function describeCell(cell: Cell | undefined): string {
  return cell === undefined ? 'nothing' : `${JSON.stringify(cell.body)} of seq ${cell.seq}`
}

function readBy(store: Store, isSkipped: (place: Place) => boolean): Map<string, Json> {
  const read = new Map<string, Json>()
  for (const { kind, name } of store.names()) {
    const place: Place = { author: '', kind, name }
    if (!isSkipped(place)) read.set(keyOf({ ...place, part: 'as read' }), valueOf(store, kind, name))
  }
  return read
}

function nameOf({ kind, name }: Place): string {
  return JSON.stringify([kind, name])
}

function describeValue(value: Json | undefined): string {
  return value === undefined ? 'nothing' : JSON.stringify(value)
}

/** Returns the value that a user reads. Returns null for kinds whose values are not compared. */
export function valueOf(store: Store, kind: string, name: string): Json {
  if (kind === 'counter') return store.counter(name).value
  if (kind === 'counter:bigint') return store.counter(name, bigint).value.toString()
  if (kind === 'register') return store.register(name).value ?? null
  if (kind === 'budget') return store.use(budget, name).left
  if (kind === 'distinct') return store.use(distinct, name).value
  return kind === 'set' ? store.set(name).values().sort() : null
}
