/**
 * Computes, for a name of each kind, the fewest cells that give the same value.
 */
import { BudgetKind, EscrowCell } from '../../kinds/budget/budget-kind.js'
import { CounterKind } from '../../../lib/protocol/kinds/counter.js'
import { DistinctKind } from '../../kinds/distinct/distinct-kind.js'
import { entryOf, ExpiringKind, type ExpiringEntry } from '../../kinds/expiring/expiring-kind.js'
import type { Kind } from '../../../lib/protocol/kinds/kind.js'
import { integer } from '../../../lib/protocol/kinds/numbers.js'
import { highestStamp, RegisterKind, RegisterWrite } from '../../../lib/protocol/kinds/register.js'
import { clearPart, partOf, SetKind } from '../../../lib/protocol/kinds/set.js'
import { WindowKind, type Counts } from '../../kinds/window/window-kind.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import { shownCells } from '../../../lib/protocol/log/uses.js'

/**
 * The bodies of one part. Each needs an author of its own, so there are several only if one body
 * cannot hold the value.
 */
export type PartValue = readonly [part: string, bodies: readonly unknown[]]

/** Stands for the body of a set's add, which is the seq of its change. */
export const newAdd = Symbol('add')

export class RenewedValues {
  constructor(private readonly now: number) {}

  /** Returns null for a kind that this version does not know. `kind` has the hosts' limits. */
  of(kind: Kind, name: Name): PartValue[] | null {
    if (kind instanceof CounterKind) return [['', this.counter(kind as CounterKind<unknown>, name)]]
    if (kind instanceof RegisterKind) return [['', [new RegisterWrite(highestStamp(name.cells()), kind.latest(name))]]]
    if (kind instanceof SetKind) return ofSet(kind, name)
    if (kind instanceof BudgetKind) return [['', [ofBudget(kind, name)]]]
    if (kind instanceof WindowKind) return ofWindow(name)
    if (kind instanceof DistinctKind) return [['', [kind.with(name, [{ register: 0, rank: 0 }])]]]
    if (kind instanceof ExpiringKind) return [['', ofExpiring(kind as ExpiringKind<unknown>, name, this.now)]]
    return null
  }

  /** A counter keeps only its value, so that its totals have space again. */
  private counter<N>(kind: CounterKind<N>, name: Name): unknown[] {
    const { numbers, numbers: { zero } } = kind
    const isNegative = (n: N): boolean => numbers.compare(n, zero) < 0
    const sizeOf = (n: N): N => (isNegative(n) ? numbers.subtract(zero, n) : n)
    const quotes = kind.markers.highest(name)
    const counts = shownCells(name).map(({ author, part, body }) =>
      kind.differenceOf(kind.above(body, quotes?.get(author.id + part)))
    )
    const sums = fewest(counts, (some) => kind.sum(some), (sum) => kind.fits(sizeOf(sum)))
    return sums.map((sum) => (isNegative(sum) ? kind.keep(zero, sizeOf(sum)) : kind.keep(sum, zero)))
  }
}

/** An empty set keeps an empty clear, so that it is still listed. */
function ofSet(kind: SetKind, name: Name): PartValue[] {
  const elements = [...kind.elements(name)]
  return elements.length === 0 ? [[clearPart, [kind.empty]]] : elements.map((element) => [partOf(element), [newAdd]])
}

/** The new author has all rights. Transfers and requests end with their authors. */
function ofBudget(kind: BudgetKind, name: Name): EscrowCell {
  const granted = kind.granted(name)
  return new EscrowCell(granted, Math.min(granted - kind.left(name), Number.MAX_SAFE_INTEGER), 0)
}

function ofWindow(name: Name): PartValue[] {
  const sumOf = (all: Counts[]): Counts => {
    const sum = new Map<number, number>()
    for (const counts of all) for (const [step, count] of counts) sum.set(step, (sum.get(step) ?? 0) + count)
    return sum
  }
  return [...new Set(name.cells().map(({ part }) => part))].map((span) => {
    const all = name.cells(span).map(({ body }) => body as Counts)
    return [span, fewest(all, sumOf, (sum) => [...sum.values()].every(Number.isSafeInteger))]
  })
}

/**
 * Keeps the entries that count: one of a register, and of a counter one for each end. The last end
 * comes first, because the next count of the new author goes into its own entry.
 */
function ofExpiring(kind: ExpiringKind<unknown>, name: Name, now: number): ExpiringEntry<unknown>[] {
  const { stamp, floor, counting } = kind.entries(name.cells(), now)
  const entries = counting.map((cell) => entryOf<unknown>(cell))
  return [...new Set(entries.map(({ endsAt }) => endsAt))].sort((a, b) => b - a).flatMap((endsAt) => {
    const values = entries.filter((entry) => entry.endsAt === endsAt).map(({ value }) => value)
    const sums = values.length === 1 ? values : fewest(values as number[], integer.sum, Number.isSafeInteger)
    return sums.map((value) => ({ stamp, floor, endsAt, value }))
  })
}

/** Returns the sum of all items if it fits into a cell. Otherwise it returns several smaller sums. */
function fewest<Item>(items: Item[], sumOf: (items: Item[]) => Item, fits: (sum: Item) => boolean): Item[] {
  const all = sumOf(items)
  if (fits(all)) return [all]
  const sums: Item[] = []
  for (const item of items) {
    const more = sums.length === 0 ? null : sumOf([sums.at(-1) as Item, item])
    if (more !== null && fits(more)) sums[sums.length - 1] = more
    else sums.push(item)
  }
  return sums
}
