/**
 * Implements the handles of expiring counters and registers. They are like `INCR` with `PEXPIRE`,
 * and `SET … PX` of Redis: after the end, the next write starts a new value.
 */
import { checkOptions, type Rule } from '../../../lib/base/option-rules.js'
import { GossipError, shown, shownWrong } from '../../../lib/base/errors.js'
import { copyOf, flawIn, type Json } from '../../../lib/base/json.js'
import { entryOf, ExpiringCounterKind, ExpiringRegisterKind } from './expiring-kind.js'
import type { Entries, ExpiringEntry, ExpiringKind } from './expiring-kind.js'
import { integer } from '../../../lib/protocol/kinds/numbers.js'
import { isWhole } from '../../../lib/base/limits.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { readingOf } from '../../../lib/base/reading.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import { latest, type Expire } from '../../../lib/protocol/log/expire-time.js'
import { stampAt, stampsPerMs } from '../../../lib/protocol/kinds/hybrid-clock.js'
import type { Opened, StoreKind } from '../../../lib/host/store/added-kinds.js'
import type { BasicStore } from '../../../lib/host/store/basic-store.js'
import { Handle, type Until } from '../../../lib/host/store/handles/handle.js'
import type { Reading } from '../../../lib/host/store/handles/listenable.js'
import { watchOverTime } from '../subscribe-over-time.js'

/** The options of one write, or of all writes of a handle. */
export type TtlOptions = {
  /**
   * The time to live in milliseconds; more than `horizonMs` is cut to that. A write needs it, from
   * its own options or from those of its handle.
   */
  ttlMs?: number | undefined
}

const ttl: Rule = ['a whole number of milliseconds above zero', isWhole]

/** The base class of both handles. `Kept` is the type of an entry's value. */
export abstract class Expiring<K extends ExpiringKind<Kept>, Kept, Value> extends Handle<K, Value> {
  private readonly ttlMs: number | undefined

  constructor(name: string, kind: K, store: BasicStore, options: TtlOptions = {}) {
    super(name, kind, store)
    checkOptions(options, { ttlMs: ttl }, this.title)
    this.ttlMs = options.ttlMs
  }

  /** When the value ends, in milliseconds since 1970. Null if there is no value. */
  override get expire(): number | null {
    const end = lastEndOf(this.shown())
    return end === null ? null : Math.min(end, this.horizonAt)
  }

  /**
   * Ends the value now at all hosts. Writes nothing if this host knows no value.
   *
   * @throws GossipError `ERR_FULL`, `ERR_CLOSED`, `ERR_DISK`.
   */
  clear(): Reading<Value> {
    this.store.checkOpen()
    const entries = this.entries()
    if (entries.counting.length > 0) this.replace(entries, null, 1)
    return this.read()
  }

  /** @throws GossipError `ERR_OPTION` always, because `ttlMs` sets the end. */
  override extend(at: Until): void {
    throw this.misuse(`ends after the ttlMs of a write, and cannot be extended to ${shown(at)}`)
  }

  /** The changes that make up the value. */
  protected shown(): Change[] {
    return this.entries().counting
  }

  protected entries(): Entries {
    return this.kind.read(this.found(), this.store.replica.own, this.store.now())
  }

  /** Returns the time to live of a write, and checks that the store is writable. */
  protected beginTimedWrite(options: TtlOptions = {}): number {
    checkOptions(options, { ttlMs: ttl }, this.title)
    const { ttlMs = this.ttlMs } = options
    if (ttlMs === undefined) throw this.misuse('needs the option ttlMs, in store.use() or in the write')
    this.store.checkOpen()
    return Math.min(ttlMs, this.store.replica.limits.horizonMs)
  }

  /**
   * Returns an entry that ends the known entries, and lasts for `ttlMs`. If a known entry is dated
   * in the future, as `stamps: 'any'` allows, `ttlMs` counts from that date.
   */
  protected next(known: Entries, value: Kept | null, ttlMs: number): ExpiringEntry<Kept> {
    const stamp = Math.max(stampAt(this.store.now()), known.stamp + 1)
    return { stamp, floor: known.stamp, endsAt: Math.floor(stamp / stampsPerMs) + ttlMs, value }
  }

  /** Writes an entry that ends all earlier entries, including those that are still in transit. */
  protected replace(known: Entries, value: Kept | null, ttlMs: number): void {
    const entry = this.next(known, value, ttlMs)
    this.putEntry({ ...entry, floor: entry.stamp - 1 })
  }

  /** Repeats the name's expiry in the change, so that the cells that set it can be dropped. */
  protected putEntry(entry: ExpiringEntry<Kept>): void {
    this.put('', entry, latest(this.end, entry.endsAt))
  }

  /** These names can be written in every phase. */
  protected override expireOf(until: Expire): Expire {
    return until
  }

  protected override watch(listener: () => void): () => void {
    const changesAt = (): number => this.shown().reduce((at, cell) => Math.min(at, entryOf(cell).endsAt), Infinity)
    return watchOverTime(this.store, this.key, changesAt, listener)
  }
}

/**
 * A handle on one expiring counter. Creating it writes nothing.
 *
 * The first count begins a period of `ttlMs`, and later counts at all hosts join that period. After
 * its end or `clear`, the value is 0, and the next count begins a new period.
 *
 * If hosts begin periods without hearing of each other, their counts are added, and each host's
 * count ends with its own period. `clear` also ends counts of the period that are still in transit.
 */
export class ExpiringCounter extends Expiring<ExpiringCounterKind, number, number> {
  get initial(): number {
    return 0
  }

  /** The sum over all hosts in the current period, as known to this host; 0 without a period. */
  get value(): number {
    return integer.sum(this.shown().map((cell) => entryOf<number>(cell).value ?? 0))
  }

  /**
   * Adds `n` (default 1), which may be negative. `ttlMs` applies only if this begins a period.
   *
   * @throws GossipError `ERR_OPTION` if `n` is not a safe integer, or `ttlMs` is missing;
   * `ERR_RANGE` if this host's count would leave the safe integers; `ERR_FULL`, `ERR_CLOSED`,
   * `ERR_DISK`. Nothing is changed then.
   */
  increment(n?: number, options?: TtlOptions): Reading<number> {
    return this.add(arguments.length === 0 ? 1 : this.checked(n), options)
  }

  /** Subtracts `n` (default 1). Like `increment`, it begins a period if there is none. */
  decrement(n?: number, options?: TtlOptions): Reading<number> {
    return this.add(arguments.length === 0 ? -1 : -this.checked(n), options)
  }

  private add(n: number, options: TtlOptions | undefined): Reading<number> {
    const entry = this.ownEntry(this.beginTimedWrite(options))
    const value = (entry.value ?? 0) + n
    if (!Number.isSafeInteger(value)) {
      throw new GossipError(
        'ERR_RANGE',
        `${this.title} would go beyond ±(2^53 - 1), the largest exact numbers; nothing was changed.`
      )
    }
    this.putEntry({ ...entry, value })
    return this.read()
  }

  /** This host's entry in the current period, or in a new one. */
  private ownEntry(ttlMs: number): ExpiringEntry<number> {
    const known = this.entries()
    const mine = known.counting.find(({ author }) => author === this.store.replica.own)
    if (mine !== undefined) return entryOf(mine)
    const endsAt = lastEndOf(known.counting)
    return endsAt === null ? this.next(known, 0, ttlMs) : { stamp: known.stamp, floor: known.floor, endsAt, value: 0 }
  }

  private checked(n: number | undefined): number {
    if (n !== undefined && Number.isSafeInteger(n)) return n
    throw this.misuse(`cannot count ${shownWrong(n)}: use ${integer.hint}`)
  }
}

/**
 * A handle on one expiring register. Creating it writes nothing.
 *
 * Each write replaces the value and its end, which may be earlier than before. The last write wins,
 * as in a register. So two hosts can both find it empty and write: it is not a mutex.
 */
export class ExpiringRegister extends Expiring<ExpiringRegisterKind, string, Json | undefined> {
  get initial(): Json | undefined {
    return undefined
  }

  /**
   * A fresh copy of the latest value. Undefined if there is none, or it has ended. Once `subscribe`
   * was used, it is the same copy until the value changes.
   */
  get value(): Json | undefined {
    const [cell] = this.shown()
    return cell === undefined ? undefined : this.stable(parseJson(entryOf(cell).value as string) as Json)
  }

  /**
   * Writes a JSON value that ends after `ttlMs`. It may have `bodyBytesMax` - 53 bytes, and
   * `depthMax` - 1 levels.
   *
   * @throws GossipError `ERR_OPTION` for any other value, or if `ttlMs` is missing; `ERR_FULL`,
   * `ERR_CLOSED`, `ERR_DISK`. Nothing is changed then.
   */
  write(value: Json, options?: TtlOptions): Reading<Json | undefined> {
    const text = this.kind.decodeValue(value)
    if (text === undefined) throw this.misuse(`holds JSON, and ${flawIn(value, 'the value', ...this.kind.valueLimits)}`)
    const ttlMs = this.beginTimedWrite(options)
    const copy = copyOf(value)
    this.replace(this.entries(), text, ttlMs)
    // A listener may have written another value.
    const [cell] = this.shown()
    const isShown = cell !== undefined && entryOf(cell).value === text
    return isShown ? readingOf(this.store.coherent, this.stable(copy)) : this.read()
  }
}

/**
 * Expiring counters, for `createStore({ kinds: [expiringCounter] })` and
 * `store.use(expiringCounter, name, { ttlMs })`.
 */
export const expiringCounter: StoreKind<ExpiringCounter, TtlOptions> = {
  kind: 'expiring-counter',
  create: (limits) => new ExpiringCounterKind(limits),
  open: (store, kind) => opened((name, options) => new ExpiringCounter(name, kind as ExpiringCounterKind, store, options))
}

/**
 * Expiring registers, for `createStore({ kinds: [expiringRegister] })` and
 * `store.use(expiringRegister, name, { ttlMs })`.
 */
export const expiringRegister: StoreKind<ExpiringRegister, TtlOptions> = {
  kind: 'expiring-register',
  create: (limits) => new ExpiringRegisterKind(limits),
  open: (store, kind) => opened((name, options) => new ExpiringRegister(name, kind as ExpiringRegisterKind, store, options))
}

function opened<H extends ExpiringCounter | ExpiringRegister>(
  handle: (name: string, options?: TtlOptions) => H
): Opened<H, TtlOptions> {
  const clear = (name: string): boolean => {
    const value = handle(name)
    const hasValue = value.expire !== null
    value.clear()
    return hasValue
  }
  return { handle, clear }
}

/** The latest end of some entries; null without any. */
function lastEndOf(cells: readonly Change[]): number | null {
  return cells.length === 0 ? null : cells.reduce((at, cell) => Math.max(at, entryOf(cell).endsAt), 0)
}
