/**
 * Defines the writes of a client, and indexes the unanswered ones by name. Handles show those on top
 * of the server's values.
 */
import type { Json } from '../../../lib/base/json.js'
import type { Expiry, Kind, Row } from '../messages.js'
import type { Wait } from './wait-timer.js'

/**
 * A write of a client, as its events show it. A cleared register has the value undefined. A deletion
 * has the action `'delete'`, and the amount 0 or no value.
 */
export type Write =
  | { kind: 'counter'; name: string; amount: number; action?: 'delete'; expire?: Expiry }
  | { kind: 'register'; name: string; value: Json | undefined; action?: 'delete'; expire?: Expiry }
  | { kind: 'set'; name: string; action: 'add' | 'remove' | 'delete'; element?: string; value?: undefined; expire?: Expiry }

/** A write without an answer. `keep` stores these objects, so fields may only be added. */
export type Pending = {
  /** Null if the write has moved to a later visit, and only its number remains. */
  write: Write | null
  /** The stamp of a register write; 0 until the client knows a server's time. */
  stamp: number
  /** The page's time of the write. The records of 0.3.0 lack it. */
  madeAt?: number | undefined
  /** Unsent writes that this register write has replaced, the oldest first. See replaced-writes.ts. */
  replaced?: Pending[]
  /** Set if this register write has moved from an earlier visit, whose server may have made it. */
  isRepeat?: true
  /** The user who was last connected when the write was made, or else the next user who connects. */
  user?: string | undefined
  /** The time of a `reconnect` before the write, while no hello has said whether the user has changed there. */
  login?: number | undefined
  /** The seq of each author that a server must have before it gets this removal. See removal-gate.ts. */
  after?: Record<string, number>
  /** How long removals have been held for each of those authors. */
  waits?: Record<string, Wait>
  /** The page that has left this write, or an earlier one, to other tabs. See lent-writes.ts. */
  lender?: string | undefined
  /** How long this write has been held for another tab. See wait-timer.ts. */
  waitedMs?: number
  /** Set while `keep` holds the write for its user, who is no longer logged in. It was reported as unsure. */
  isAside?: true
  /**
   * Set before the write is first sent. `at` is the server's time then. A stored write lacks `canResend` if it
   * went to a server up to 0.17.0, whose journal can have the number of a register write without its value.
   */
  sent?: { visit: string; server: string; number: number; at: number; canResend?: boolean }
}

/**
 * The writes to one name. A write is *doubtful* if the server's value may include it already: another
 * page has sent it, or it seems to have come from another server. The sums are exact, however large the
 * amounts are. `actions` counts the writes that have one. `sorted` is the result of `inOrder`.
 */
type Entry = { writes: Set<Pending>; sum: bigint; doubtfulSum: bigint; actions: number; sorted?: Pending[] | undefined }

const noWrites: readonly Pending[] = []

export class PendingWriteIndex {
  size = 0
  /** The writes that may have changed a value since `takeChanged`. */
  readonly #changed = new Set<Write>()
  readonly #doubtful = new WeakSet<Pending>()
  readonly #entries: Partial<Record<Kind, Map<string, Entry>>> = {}

  add(one: Pending, isDoubtful: boolean): void {
    if (one.write === null) return
    const { kind, name } = one.write
    const entries = this.#entries[kind] ??= new Map<string, Entry>()
    const entry: Entry = entries.get(name) ?? { writes: new Set<Pending>(), sum: 0n, doubtfulSum: 0n, actions: 0 }
    entries.set(name, entry)
    entry.writes.add(one)
    if (entry.sorted && byAge(entry.sorted.at(-1) as Pending, one) <= 0) entry.sorted.push(one)
    else entry.sorted = undefined
    if (isDoubtful) this.#doubtful.add(one)
    entry[isDoubtful ? 'doubtfulSum' : 'sum'] += amountOf(one.write)
    if (one.write.action) entry.actions += 1
    this.size += 1
  }

  delete(one: Pending): void {
    if (one.write === null) return
    const entries = this.#entries[one.write.kind] as Map<string, Entry>
    const entry = entries.get(one.write.name) as Entry
    entry[this.#doubtful.delete(one) ? 'doubtfulSum' : 'sum'] -= amountOf(one.write)
    if (one.write.action) entry.actions -= 1
    entry.writes.delete(one)
    entry.sorted = undefined
    if (entry.writes.size === 0) entries.delete(one.write.name)
    this.size -= 1
  }

  noteChange({ write }: Pending): void {
    if (write !== null) this.#changed.add(write)
  }

  takeChanged(): Write[] {
    const changed = [...this.#changed]
    this.#changed.clear()
    return changed
  }

  setDoubtful(one: Pending, isDoubtful: boolean): void {
    this.noteChange(one)
    this.delete(one)
    this.add(one, isDoubtful)
  }

  isDoubtful(one: Pending): boolean {
    return this.#doubtful.has(one)
  }

  names(kind: Kind): Iterable<string> {
    return this.#entries[kind]?.keys() ?? []
  }

  hasWritesTo(register: string): boolean {
    return this.#entries.register?.has(register) === true
  }

  writesTo(register: string): Pending[] {
    return [...this.#entries.register?.get(register)?.writes ?? []]
  }

  /** Returns the writes to a name, the oldest first. It is the same array as long as writes are only appended. */
  inOrder(kind: Kind, name: string): readonly Pending[] {
    const entry = this.#entries[kind]?.get(name)
    return entry === undefined ? noWrites : entry.sorted ??= [...entry.writes].sort(byAge)
  }

  /** Returns the server's row of a counter or a register, with the unanswered writes applied. */
  apply(kind: Kind, name: string, row: Row | undefined): Row | undefined {
    const entry = this.#entries[kind]?.get(name)
    if (entry === undefined) return row
    if (kind === 'counter' && entry.actions > 0) return [name, 0, sumAfterDeletion(this.inOrder(kind, name)) as number]
    if (kind === 'counter') return [name, 0, Number(row?.[2] ?? 0) + Number(entry.sum + (row ? 0n : entry.doubtfulSum))]
    const { write, stamp } = this.writesTo(name).reduce((
      a,
      b
    ) => ((a.stamp && b.stamp ? a.stamp - b.stamp : byAge(a, b)) > 0 ? a : b))
    return stamp === 0 || stamp > (row?.[1] ?? 0) ? [name, stamp, (write as { value: Json }).value] : row
  }
}

/** Adds up the increments after a counter's last deletion; undefined if there is none. */
function sumAfterDeletion(writes: readonly Pending[]): number | undefined {
  let sum: number | undefined
  for (const { write } of writes) if (write?.kind === 'counter') sum = write.action ? undefined : (sum ?? 0) + write.amount
  return sum
}

export function isIncrement(write: Write | null): boolean {
  return write?.kind === 'counter' && write.action === undefined
}

/** Sorts writes, the oldest first. */
export function byAge(a: Pending, b: Pending): number {
  return (a.madeAt ?? 0) - (b.madeAt ?? 0)
}

/** Returns the writes without the placeholders of moved ones. */
export function writesOf(pending: readonly Pending[]): Write[] {
  return pending.flatMap(({ write }) => write ?? [])
}

function amountOf(write: Write): bigint {
  return write.kind === 'counter' ? BigInt(write.amount) : 0n
}
