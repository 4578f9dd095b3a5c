/**
 * Decides which rows one client is sent of a list, or of a query by name: first all of them, then
 * only the changes.
 *
 * The server does not remember the names that the client has. It remembers only their number and
 * the *edge*: the client has all readable names from the start of the order up to there.
 */
import { byName, type Selection } from '../../../lib/base/query.js'
import type { Named } from '../../../lib/host/store/names.js'
import { lastMax } from '../messages.js'
import type { KindView, Subscriber, Update } from './kind-view.js'
import type { Feed, RowReader, Taken } from './subscription.js'

/**
 * The names that one round looks at for one list. The search goes on in the next round. Only names
 * that the client may not read, or that have another kind or no value, make it that long.
 */
const stepsMax = 10_000

export class ListSubscription implements Feed, Subscriber {
  readonly isList = true
  /** The changes to apply, by round, and their number; null if the client must get all rows. */
  #updates: (readonly Update[])[] | null = null
  #count = 0
  /** The edge lies between two names. It is null at the start, and `'end'` beyond the last name. */
  #edge: Named | 'end' | null = null
  #size = 0
  /** The names whose rows the client lacks, or must remove. */
  readonly #unsent = new Set<string>()
  #isWhole = true

  /** The client gets `selection.limit` rows, and one more if there is one. */
  constructor(
    readonly key: string,
    private readonly selection: Selection,
    private readonly view: KindView,
    private readonly reader: RowReader
  ) {
    this.resend()
  }

  update(updates: readonly Update[]): void {
    this.#count += updates.length
    // A slow client gets all rows instead, so that no changes pile up for it.
    if (this.#count > lastMax) this.#updates = null
    else this.#updates?.push(updates)
    this.#markDue()
  }

  resend(): void {
    this.#updates = null
    this.#markDue()
  }

  end(): void {
    this.view.index.waiting.delete(this.#markDue)
    this.view.byPrefix.leave(this.selection.prefix, this)
  }

  take(): Taken | null {
    const { view, view: { index }, selection: { prefix } } = this
    if (!index.cover(prefix)) {
      index.waiting.add(this.#markDue)
      return null
    }
    if (this.#updates === null) this.#restart()
    else for (const updates of this.#updates) this.#apply(updates)
    this.#updates = []
    this.#count = 0
    if (!this.#moveEdge()) {
      this.#markDue()
      return null
    }
    const rows = Array.from(this.#unsent, (name) => (this.#isInside(name) ? view.listedRow(name) : JSON.stringify([name, 0])))
    const isWhole = this.#isWhole
    this.#unsent.clear()
    this.#isWhole = false
    return { isWhole, rows }
  }

  readonly #markDue = (): void => this.reader.markDue(this)

  #restart(): void {
    this.view.byPrefix.join(this.selection.prefix, this)
    this.#edge = null
    this.#size = 0
    this.#unsent.clear()
    this.#isWhole = true
  }

  #apply(updates: readonly Update[]): void {
    for (const { name, added } of updates) {
      if (!this.#isInside(name) || !this.reader.canRead(this.view.kind, name)) continue
      this.#unsent.add(name)
      this.#size += added
    }
  }

  /** Moves the edge until the list has its size. Returns false if that needs another round. */
  #moveEdge(): boolean {
    const { view: { index, kind }, selection: { prefix, limit, after } } = this
    const isGrowing = this.#size <= limit
    if (this.#size === limit + 1 || (isGrowing && this.#edge === 'end')) return true
    const descending = this.selection.descending === isGrowing
    let steps = 0
    for (const run of index.runs({ prefix, kind, descending, after: this.#edge === 'end' ? null : this.#edge ?? after })) {
      for (const row of index.withValue(run, kind)) {
        const { name } = index.keyOf(row)
        steps += 1
        if (!this.reader.canRead(kind, name)) continue
        this.#unsent.add(name)
        this.#size += isGrowing ? 1 : -1
        this.#edge = beyond({ name, kind }, descending)
        if (this.#size === limit + 1) return true
      }
      steps += run.length >> 5
      const last = run.at(-1)
      if (steps < stepsMax || last === undefined) continue
      this.#edge = beyond(index.keyOf(last), descending)
      return false
    }
    if (isGrowing) this.#edge = 'end'
    return true
  }

  /** Whether a name sorts after the cursor, and before the edge. */
  #isInside(name: string): boolean {
    const { after, descending } = this.selection
    const [edge, key, sign] = [this.#edge, { name, kind: this.view.kind }, descending ? -1 : 1]
    if (edge === null || (after !== null && sign * byName(key, after) <= 0)) return false
    return edge === 'end' || sign * byName(key, edge) < 0
  }
}

/** A key between a name and the next one in that direction. No name has such a kind. */
function beyond({ name, kind }: Named, descending: boolean): Named {
  if (!descending) return { name, kind: `${kind}\0\0` }
  return { name, kind: `${kind.slice(0, -1)}${String.fromCharCode(kind.charCodeAt(kind.length - 1) - 1)}\uffff` }
}
