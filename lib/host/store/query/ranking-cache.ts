/**
 * Shares rankings among equal queries, and bounds their number, because each one slows down writes.
 *
 * A ranking is *in use* while it has a listener. Afterwards it stays for `idleMs`, so that a query
 * which is repeated needs no new scan.
 *
 * Each ranking is charged to one visitor that asked for it. A visitor with at least two fewer takes
 * over the charge of a ranking that it shares. When all are in use, it takes the space of a ranking
 * instead. So a few visitors cannot keep the others out, and a popular ranking is the last to end.
 *
 * Each page is a ranking. While many later pages of one *list*, which is a prefix and a direction, are
 * here, they share a `ValueOrder`. So paging through all counters does not scan them for each page.
 */
import { GossipError } from '../../../base/errors.js'
import type { Selection } from '../../../base/query.js'
import type { Slicer } from '../../../base/slices.js'
import { alarmOf, type Alarm } from '../../../base/time.js'
import type { Core } from '../../core/core.js'
import type { NameChangeFeed } from './name-change-feed.js'
import { CounterRanking, type NameFilter } from './ranking.js'
import { ValueOrder } from './value-order.js'

export const idleMs = 30_000

/** A list is sorted once it has this many later pages, whose scans cost about as much, and until only half remain. */
const sortedPagesMin = 8

/** A filter of names. Filters with the same `key` must decide alike. */
export type KeyedFilter = { key: string; fits: NameFilter }

/** Identifies a visitor, by `===`. A caller that is no visitor never loses a ranking in use. */
export type Visitor = string | symbol

/** `list` is null for a first page. */
type Held = { ranking: CounterRanking; list: string | null; usedAt: number; visitor: Visitor | undefined }

export class RankingCache {
  /** Each is called once, within `idleMs`, to try `find` again. They must only schedule work. */
  readonly waiting = new Set<() => void>()
  /** The least recently used comes first. */
  readonly #byKey = new Map<string, Held>()
  readonly #orders = new Map<string | null, ValueOrder>()
  readonly #alarm: Alarm
  #ownFilters = 0

  constructor(private readonly core: Core, private readonly feed: NameChangeFeed, private readonly slicer: Slicer) {
    this.#alarm = alarmOf(core.time, () => this.#dropIdle(), true)
    core.attach({ close: () => this.#alarm(Infinity) })
  }

  /**
   * Returns the ranking of a query; null if `rankingsMax` others are in use. Add a listener at once
   * to keep it. If it goes to another visitor, it ends, and calls its listeners.
   */
  find(selection: Selection, filter?: KeyedFilter, visitor?: Visitor): CounterRanking | null {
    const { core: { replica, time } } = this
    const key = keyOf(selection, filter)
    const known = this.#byKey.get(key)
    if (known === undefined && !this.#makeSpace(visitor)) return null
    const list = selection.after === null ? null : JSON.stringify([selection.prefix, selection.descending])
    const ranking = known?.ranking ??
      new CounterRanking(replica, this.feed, this.slicer, selection, filter?.fits, this.#orderFor(list, selection))
    const isCharged = known === undefined || this.#hasFewer(visitor, known.visitor)
    this.#byKey.delete(key)
    this.#byKey.set(key, { ranking, list, usedAt: time.now(), visitor: isCharged ? visitor : known.visitor })
    this.#alarm(time.now() + idleMs)
    return ranking
  }

  /** Returns a filter whose ranking is not shared. `drop` that ranking after its use. */
  ownFilter(fits: NameFilter): KeyedFilter {
    this.#ownFilters += 1
    return { key: `own ${this.#ownFilters}`, fits }
  }

  drop(selection: Selection, filter: KeyedFilter): void {
    this.#end(keyOf(selection, filter))
  }

  /** The error for a query for which `find` has no space. */
  full(): GossipError {
    const problem = `${this.core.limits.rankingsMax} different queries by value are in use, which is the limit rankingsMax`
    return new GossipError('ERR_FULL', `${problem}; this query was not begun. End another one, or raise the limit.`)
  }

  #orderFor(list: string | null, selection: Selection): ValueOrder | undefined {
    const pages = list === null ? [] : this.#pagesOf(list)
    if (!this.#orders.has(list)) {
      if (pages.length + 1 < sortedPagesMin) return undefined
      this.#orders.set(list, new ValueOrder(this.core.replica, this.feed, selection))
    }
    // The earlier pages are now cheap to read again, so they need not slow down writes.
    for (const { ranking } of pages) ranking.pause()
    return this.#orders.get(list)
  }

  #pagesOf(list: string | null): Held[] {
    return [...this.#byKey.values()].filter((held) => held.list === list)
  }

  #makeSpace(visitor: Visitor | undefined): boolean {
    if (this.#byKey.size < this.core.limits.rankingsMax) return true
    const key = this.#idleKey() ?? this.#surplusKey(visitor)
    if (key !== null) this.#end(key)
    return key !== null
  }

  #idleKey(): string | null {
    for (const [key, { ranking }] of this.#byKey) if (ranking.listeners.size === 0) return key
    return null
  }

  /** Returns the last ranking of the visitor with the most, if `asker` may take its space. */
  #surplusKey(asker: Visitor | undefined): string | null {
    const counts = new Map<Visitor, number>()
    let most: { key: string; visitor: Visitor; count: number } | null = null
    for (const [key, { visitor }] of this.#byKey) {
      if (visitor === undefined) continue
      const count = (counts.get(visitor) ?? 0) + 1
      counts.set(visitor, count)
      if (count > (most?.count ?? 0)) most = { key, visitor, count }
    }
    return most !== null && this.#hasFewer(asker, most.visitor) ? most.key : null
  }

  /** Whether `one` has at least two rankings fewer. With only one fewer, the two would swap forever. */
  #hasFewer(one: Visitor | undefined, other: Visitor | undefined): boolean {
    if (one === other) return false
    let lead = 0
    for (const { visitor } of this.#byKey.values()) lead += Number(visitor === other) - Number(visitor === one)
    return lead >= 2
  }

  #end(key: string): void {
    this.#byKey.get(key)?.ranking.end()
    this.#byKey.delete(key)
    for (const [list, order] of this.#orders) {
      if (this.#pagesOf(list).length >= sortedPagesMin / 2) continue
      order.end()
      this.#orders.delete(list)
    }
  }

  #dropIdle(): void {
    const now = this.core.time.now()
    for (const [key, entry] of this.#byKey) {
      if (entry.ranking.listeners.size > 0) entry.usedAt = now
      if (entry.usedAt + idleMs <= now) this.#end(key)
    }
    if (this.#byKey.size > 0) this.#alarm(now + idleMs)
    for (const wake of this.waiting) wake()
    this.waiting.clear()
  }
}

function keyOf({ prefix, descending, limit, after }: Selection, filter: KeyedFilter | undefined): string {
  return JSON.stringify([prefix, descending, limit, after, filter?.key])
}
