/**
 * Decides which rows one client is sent of a query by value.
 *
 * Clients with equal queries share a ranking, and each gets the rows that it may read. If too few
 * of them remain, the client gets a ranking of its own. If there is no space for a ranking, or it
 * went to another visitor, the client is told so once, and gets its rows later.
 */
import type { Selection } from '../../../lib/base/query.js'
import type { Ranked, CounterRanking } from '../../../lib/host/store/query/ranking.js'
import type { KeyedFilter, RankingCache } from '../../../lib/host/store/query/ranking-cache.js'
import { isServerName } from '../../../lib/protocol/log/server-names.js'
import type { Feed, RowReader, Taken } from './subscription.js'

const publicNames: KeyedFilter = { key: 'public', fits: (name) => !isServerName(name) }

export class RankedSubscription implements Feed {
  readonly isList = true
  #ranking: CounterRanking | null = null
  /** The filter of the client's own ranking; null while it uses a shared one. */
  #own: KeyedFilter | null = null
  /** The rows that the client has; null if it must get all. */
  #sent: readonly Ranked[] | null = null
  #isRefused = false

  /** The client gets `selection.limit` rows, and one more if there is one. */
  constructor(
    readonly key: string,
    private readonly selection: Selection,
    private readonly rankings: RankingCache,
    private readonly reader: RowReader
  ) {
    this.resend()
  }

  /** The rights may have changed, so the choice of the ranking begins anew. */
  resend(): void {
    this.end()
    this.#sent = null
    this.#isRefused = false
    this.#markDue()
  }

  end(): void {
    this.rankings.waiting.delete(this.#markDue)
    this.#ranking?.listeners.delete(this.#markDue)
    if (this.#own !== null) this.rankings.drop(this.selection, this.#own)
    this.#ranking = this.#own = null
  }

  take(): Taken | null {
    const rows = this.#read()
    if (rows === null) return null
    const sent = this.#sent
    const [had, names] = [new Set(sent), new Set(rows.map(({ name }) => name))]
    const removed = (sent ?? []).filter(({ name }) => !names.has(name)).map(({ name }) => [name, 0])
    const changed = rows.filter((row) => !had.has(row)).map(({ name, value }) => [name, 0, value])
    this.#sent = rows
    return { isWhole: sent === null, rows: [...changed, ...removed].map((row) => JSON.stringify(row)) }
  }

  readonly #markDue = (): void => this.reader.markDue(this)

  /** Returns the rows that the client should have; null during a scan, or if there is no space. */
  #read(): Ranked[] | null {
    const { reader, selection: { limit } } = this
    if (this.#ranking?.isEnded === true) this.#ranking = null
    const ranking = this.#ranking ?? this.#join(this.#own ?? (reader.isServer ? undefined : publicNames))
    const all = ranking?.rows ?? null
    if (ranking === null || all === null) return null
    if (this.#own !== null) return all.slice(0, limit + 1)
    const rows: Ranked[] = []
    for (const [place, row] of all.entries()) {
      if (!reader.canRead('counter', row.name) || rows.push(row) <= limit) continue
      ranking.watchUpTo(place)
      return rows
    }
    ranking.watchUpTo(Infinity)
    if (ranking.isWhole) return rows
    this.end()
    this.#own = this.rankings.ownFilter((name) => reader.canRead('counter', name))
    return this.#join(this.#own) === null ? null : this.#read()
  }

  #join(filter: KeyedFilter | undefined): CounterRanking | null {
    const ranking = this.#ranking = this.rankings.find(this.selection, filter, this.reader.visitor)
    if (ranking === null) this.#awaitSpace()
    else ranking.listeners.add(this.#markDue)
    this.#isRefused = ranking === null
    return ranking
  }

  #awaitSpace(): void {
    if (!this.#isRefused) this.reader.refuse(this, 'ERR_FULL')
    this.#sent = null
    this.rankings.waiting.add(this.#markDue)
  }
}
