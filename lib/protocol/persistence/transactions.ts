/**
 * Lets several journal entries survive a crash together, such as the table of visits and the values
 * that clients have written (see `client/server/visit-deduplication.ts`).
 *
 * A crash may keep only the first entries of a batch, and a rewrite reads its entries at different
 * times. So each batch and each rewrite has one more entry, the *redo record*. It repeats all such
 * entries that no complete batch has yet. The end of the next complete batch removes it.
 */
import { LazyMap } from '../../base/lazy.js'
import { parseJson } from '../../base/parse-json.js'
import type { Change } from '../log/change.js'
import type { Name } from '../log/names.js'
import type { Replica } from '../replica/replica.js'
import { cellKey, contentOf, nameKey } from './entries.js'
import type { Entry } from './journal.js'
import type { JournalWriter } from './writer.js'

/** Returns an entry's value at the time of writing; null removes the key. */
export type ValueGetter = () => string | null

/** Returns the transactions of a host; undefined if it has no journal. */
export function transactionsOf(replica: Replica): Transactions | undefined {
  const { writer } = replica
  return writer?.transactions(() => new Transactions(replica, writer))
}

export class Transactions {
  /** The number of calls of `add`. */
  added = 0
  /** The entries that no complete batch has yet, with the value of `added` at their last update. */
  private readonly open = new LazyMap<string, { getEntries: () => Entry[]; added: number }>()
  private records = 0

  constructor(private readonly replica: Replica, private readonly writer: JournalWriter) {}

  /**
   * Schedules an entry of the table of visits, and this host's new cells and markers of a name, if
   * one is given. A crash keeps all that was committed up to some moment, and nothing later.
   */
  commit(key: string, name: Pick<Name, 'kind' | 'text'> | null): void {
    const { writer } = this
    const getValue = (): string | null => writer.visits.get(key) ?? null
    this.add(key, () => [[key, getValue()]])
    writer.noteLast(key, getValue)
    if (name !== null) this.commitCells(name)
  }

  /** Like `commit`, for the cells and markers alone. Call it in the turn of the write. */
  commitCells(name: Pick<Name, 'kind' | 'text'>): void {
    const { replica, writer: { writtenTo } } = this
    this.add(nameKey(name), () => {
      const found = replica.log.names.find(name.kind, name.text)
      return [found, found?.markers].flatMap((one) => (one === undefined ? [] : ownEntriesAfter(replica, one, writtenTo)))
    })
  }

  /** `getEntries` is called for each record. It replaces an earlier function with the same `id`. */
  private add(id: string, getEntries: () => Entry[]): void {
    this.open.set(id, { getEntries, added: this.added += 1 })
  }

  /** Returns a new redo record, or null if none is needed. */
  record(): [key: string, value: string] | null {
    if (this.open.size === 0) return null
    const entries = [...this.open.values()].flatMap(({ getEntries }) => getEntries())
    return [`x${this.records += 1}`, JSON.stringify(entries)]
  }

  /** Notes that a batch is complete. `added` is the value from the time when it was built. */
  settle(added: number): void {
    for (const [key, one] of this.open) if (one.added <= added) this.open.delete(key)
  }
}

/**
 * Returns the entries of this host's cells of a name that arrived after `arrival`.
 *
 * One write may change many cells: a removal can compact its set, and add old elements again.
 */
function ownEntriesAfter(replica: Replica, name: Name, arrival: number): Entry[] {
  const { log, own } = replica
  let cells: Change[] = []
  // Search the shorter list.
  if (name.size <= log.end - arrival) cells = name.cells()
  else log.arrivals.after(arrival, (change) => cells.push(change) > 0)
  return cells
    .filter((cell) => cell.author === own && cell.arrival > arrival && cell.name.id === name.id)
    .map((cell) => [cellKey(cell), contentOf(replica, cell)])
}

/** Returns the entries in these redo records, oldest first. */
export function entriesToRedo(records: readonly (readonly [key: string, value: string])[]): Entry[] {
  const numberOf = ([key]: readonly [string, string]): number => Number(key.slice(1))
  return [...records].sort((a, b) => numberOf(a) - numberOf(b)).flatMap(([, value]) => parseJson(value) as Entry[])
}
