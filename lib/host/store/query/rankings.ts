/**
 * Shares rankings among equal queries, and bounds their number, because each one slows down writes.
 *
 * A ranking is *in use* while it has a listener. Afterwards it stays for `idleMs`, so that a query
 * which is repeated needs no new scan.
 */
import { GossipError } from '../../../base/errors.js'
import type { Selection } from '../../../base/query.js'
import type { Slicer } from '../../../base/slices.js'
import { alarmOf, type Alarm } from '../../../base/time.js'
import type { Core } from '../../core/core.js'
import type { NameFeed } from './name-feed.js'
import { Ranking, type NameFilter } from './ranking.js'

export const idleMs = 30_000

/** A filter of names. Filters with the same `key` must decide alike. */
export type KeyedFilter = { key: string; fits: NameFilter }

export class Rankings {
  /** Each is called once, within `idleMs`, to try `find` again. They must only schedule work. */
  readonly waiting = new Set<() => void>()
  /** The least recently used comes first. */
  readonly #byKey = new Map<string, { ranking: Ranking; usedAt: number }>()
  readonly #alarm: Alarm
  #ownFilters = 0

  constructor(private readonly core: Core, private readonly feed: NameFeed, private readonly slicer: Slicer) {
    this.#alarm = alarmOf(core.time, () => this.#dropIdle(), true)
    core.attach({ close: () => this.#alarm(Infinity) })
  }

  /**
   * Returns the ranking of a query; null if `rankingsMax` others are in use. Add a listener at once
   * to keep it.
   */
  find(selection: Selection, filter?: KeyedFilter): Ranking | null {
    const { core: { replica, time } } = this
    const key = keyOf(selection, filter)
    const known = this.#byKey.get(key)?.ranking
    if (known === undefined && !this.#makeRoom()) return null
    const ranking = known ?? new Ranking(replica, this.feed, this.slicer, selection, filter?.fits)
    this.#byKey.delete(key)
    this.#byKey.set(key, { ranking, usedAt: time.now() })
    this.#alarm(time.now() + idleMs)
    return ranking
  }

  /** Returns a filter whose ranking is not shared. `drop` that ranking after its use. */
  ownFilter(fits: NameFilter): KeyedFilter {
    this.#ownFilters += 1
    return { key: `own ${this.#ownFilters}`, fits }
  }

  drop(selection: Selection, filter: KeyedFilter): void {
    const key = keyOf(selection, filter)
    this.#byKey.get(key)?.ranking.end()
    this.#byKey.delete(key)
  }

  /** The error for a query for which `find` has no room. */
  full(): GossipError {
    const problem = `rankingsMax ${this.core.limits.rankingsMax} different queries by value are in use`
    return new GossipError('ERR_FULL', `${problem}; this query was not begun. End another one, or raise the limit.`)
  }

  #makeRoom(): boolean {
    if (this.#byKey.size < this.core.limits.rankingsMax) return true
    for (const [key, { ranking }] of this.#byKey) {
      if (ranking.listeners.size > 0) continue
      ranking.end()
      return this.#byKey.delete(key)
    }
    return false
  }

  #dropIdle(): void {
    const now = this.core.time.now()
    for (const [key, entry] of this.#byKey) {
      if (entry.ranking.listeners.size > 0) entry.usedAt = now
      if (entry.usedAt + idleMs > now) continue
      entry.ranking.end()
      this.#byKey.delete(key)
    }
    if (this.#byKey.size > 0) this.#alarm(now + idleMs)
    for (const wake of this.waiting) wake()
    this.waiting.clear()
  }
}

function keyOf({ prefix, descending, limit, after }: Selection, filter: KeyedFilter | undefined): string {
  return JSON.stringify([prefix, descending, limit, after, filter?.key])
}
