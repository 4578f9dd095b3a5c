/**
 * Sends clients the sets that they watch: first all elements, then only the added and removed ones.
 *
 * A clear, a compaction or an expiry concerns many elements at once. The set is then sent again.
 */
import type { Store } from '../../../lib/host/store/store.js'
import { elementOf, isClearPart } from '../../../lib/protocol/kinds/set-body.js'
import { clearPart, type SetKind } from '../../../lib/protocol/kinds/set.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import type { Feed, RowReader } from './subscription.js'

/** A change of a set as the JSON of a `Row`, with the number of its elements. */
type Delta = { row: string; count: number }

/** `isLive` is false if a watcher may have seen the set missing or expired. */
type Watched = { subscriptions: Set<SetSubscription>; isLive: boolean }

/** What has changed since the last round; null if that is not known by element. */
type Changes = { added: Set<string>; removed: Set<string> } | null

/** The changed elements that may wait for one client. A slower client gets the whole set. */
const waitingMax = 10_000

export class SetWatchers {
  readonly #watched = new Map<string, Watched>()
  readonly #changes = new Map<string, Changes>()
  /** The whole sets that were read in this round. All clients share them. */
  readonly #rows = new Map<string, string>()

  constructor(private readonly store: Store) {}

  join(text: string, subscription: SetSubscription): void {
    const watched = this.#watched.get(text) ?? { subscriptions: new Set(), isLive: this.#live(text) !== undefined }
    this.#watched.set(text, watched)
    watched.subscriptions.add(subscription)
  }

  leave(text: string, subscription: SetSubscription): void {
    const subscriptions = this.#watched.get(text)?.subscriptions
    if (subscriptions?.delete(subscription) === true && subscriptions.size === 0) this.#watched.delete(text)
  }

  /** Notes the change of a cell, or without `part` an expiry. Returns whether a round is needed. */
  note(text: string, part = clearPart): boolean {
    const watched = this.#watched.get(text)
    if (watched === undefined) return false
    const [name, changes = { added: new Set<string>(), removed: new Set<string>() }] = [this.#live(text), this.#changes.get(text)]
    // An expired set is sent whole: `extend` revives all its elements, and an add starts it from empty.
    const isByElement = changes !== null && !isClearPart(part) && name !== undefined && watched.isLive
    watched.isLive = name !== undefined
    this.#changes.set(text, isByElement ? changes : null)
    if (!isByElement) return true
    const element = elementOf(part)
    if ((this.store.replica.kind('set') as SetKind).has(name, element)) changes.added.add(element)
    else {
      changes.added.delete(element)
      changes.removed.add(element)
    }
    return true
  }

  /** Tells the subscriptions of the changes. Call it at the start of a round. */
  beginRound(): void {
    for (const [text, changes] of this.#changes) {
      const delta = changes && {
        row: JSON.stringify([text, 0, [...changes.added], [...changes.removed]]),
        count: changes.added.size + changes.removed.size
      }
      for (const subscription of this.#watched.get(text)?.subscriptions ?? []) subscription.update(delta)
    }
    this.#changes.clear()
  }

  endRound(): void {
    this.#rows.clear()
  }

  /** Returns the JSON of the `Row` with all elements of a watched set. */
  row(text: string): string {
    // A client may watch a name that `store.set` would refuse.
    const row = this.#rows.get(text) ?? JSON.stringify([text, 0, this.store.plainOf({ kind: 'set', name: text })])
    this.#rows.set(text, row)
    // The clock may be past the expiry before that is noted.
    if (this.#live(text) === undefined) (this.#watched.get(text) as Watched).isLive = false
    return row
  }

  #live(text: string): Name | undefined {
    const { log, lifetimes, nameRules } = this.store.replica
    const name = nameRules.shown(log.names.find('set', text))
    return lifetimes.isLive(name) ? name : undefined
  }
}

/** The subscription of one client to one set. */
export class SetSubscription implements Feed {
  readonly isList = false
  /** The rows to send, and their number of elements; null if the client must get the whole set. */
  #rows: string[] | null = null
  #count = 0
  /** Whether the client awaits an answer, even if it may not read the set. */
  #isAsked = true

  /** `key` is the topic as JSON. */
  constructor(
    readonly key: string,
    private readonly name: string,
    private readonly sets: SetWatchers,
    private readonly reader: RowReader
  ) {
    sets.join(name, this)
    this.resend()
  }

  update(delta: Delta | null): void {
    this.#count += delta?.count ?? 0
    if (delta === null || this.#count > waitingMax) this.#rows = null
    else this.#rows?.push(delta.row)
    this.reader.markDue(this)
  }

  resend(): void {
    this.#isAsked = true
    this.update(null)
  }

  end(): void {
    this.sets.leave(this.name, this)
  }

  take(): { isWhole: boolean; rows: string[] } {
    const [rows, isWhole, canRead] = [this.#rows, this.#isAsked, this.reader.canRead('set', this.name)]
    this.#rows = canRead ? [] : null
    this.#count = 0
    this.#isAsked = false
    return { isWhole, rows: canRead ? rows ?? [this.sets.row(this.name)] : [] }
  }
}
