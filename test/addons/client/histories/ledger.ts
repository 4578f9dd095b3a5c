/**
 * Lists the writes of a history, with what their authors were told, and says which of two came first.
 *
 * Each increment has its own digit of its counter, in base 4, and each value of a register is unique.
 * So a value shows which writes it includes, and how often.
 */
import type { Process } from '../../rooms/world/process.js'
import type { Tab } from './tab.js'

export type Kind = 'counter' | 'register' | 'set'

/** What a write does. `detail` is the amount of an increment, the value of a register, or the element of a set. */
export type Deed = {
  kind: Kind
  name: string
  action: 'increment' | 'write' | 'clear' | 'add' | 'remove' | 'delete'
  detail?: number | string | undefined
}

/** A write in the words of a client's events, or of `authorize`. */
type Told = { kind: string; name: string; action?: string | undefined; amount?: unknown; value?: unknown; element?: unknown }

export class Entry {
  /** An `unsure` write may count or not: its page has said so, or has ended before it could store the write. */
  state: 'open' | 'confirmed' | 'refused' | 'unsure' = 'open'
  confirmedAt = Infinity
  /** Since when every hub that serves pages must have the write. */
  spreadAt = Infinity
  /** Whether all hubs have had the write at some time. */
  hasSpread = false
  /** Whether `authorize` of a hub has seen the write. */
  hasArrived = false
  /** Whether `authorize` has ever said no to the write. */
  wasDenied = false
  /** Where and when the only hub has first applied the write. Null if that is unknown, because other writes are alike. */
  arrival: { process: Process; order: number } | null = null
  /** Whether the process of `arrival` has confirmed the write. Its journal then has all that arrived earlier. */
  isConfirmedOnArrival = false
  /** How many writes the history had when its page left the write to `keep`. */
  leftAfter = Infinity
  /** The pages that have had unanswered writes while this one was left and open. Only they can have taken it. */
  readonly takers = new Set<Tab>()
  /** Whether `keep` has held the write while another user was logged in. It must still arrive. */
  isAside = false
  /** Whether a hub with neither a journal nor a peer may have confirmed the write. */
  isFleeting = false
  /** Whether a hub may have lost the write with its data, and whether no other hub had it then. */
  wasForgotten = false
  mayBeLost = false
  /** Whether the author has dated the write by a wrong clock, and whether it has no date of a hub yet. */
  isMisdated = false
  isUndated = false
  /** The login under which the write was made, if its page knew that. */
  user: string | undefined
  /** The write to the same register that the page showed at the time. */
  overwrites: Entry | undefined
  expiresAt = Infinity

  /** `tab` is null for a hub's own write. */
  constructor(readonly id: number, readonly at: number, readonly tab: Tab | null, readonly deed: Deed) {}

  /** Whether its page has left the write to `keep`, so that any tab of the device may send it. */
  get isLeft(): boolean {
    return this.leftAfter < Infinity || this.isAside
  }

  get isRemoval(): boolean {
    return this.deed.action === 'remove' || this.deed.action === 'delete'
  }

  confirm(at: number): void {
    this.state = 'confirmed'
    this.confirmedAt = at
    this.isConfirmedOnArrival = this.arrival?.process.isRunning === true
  }

  toString(): string {
    const { action, name, detail = '' } = this.deed
    return `#${this.id} (${this.tab?.name ?? 'a hub'}: ${action} ${name} ${detail}, ${this.state})`
  }
}

export class Ledger {
  readonly all: Entry[] = []
  readonly #byName = new Map<string, Entry[]>()

  /** `slackMs` is how well a page can know the time of the hubs. */
  constructor(readonly slackMs: number) {}

  add(at: number, tab: Tab | null, deed: Deed): Entry {
    const entry = new Entry(this.all.length + 1, at, tab, deed)
    this.all.push(entry)
    this.#byName.set(deed.name, [...this.of(deed.name), entry])
    return entry
  }

  /** Returns the writes to a name, the oldest first. No two kinds have the same name. */
  of(name: string): readonly Entry[] {
    return this.#byName.get(name) ?? []
  }

  /** Returns the writes that the product may mean. Some are alike, such as two deletions of a name. */
  find({ kind, name, action, amount, value, element }: Told): Entry[] {
    const wanted = action ?? (kind === 'counter' ? 'increment' : value === undefined ? 'clear' : 'write')
    const detail = wanted === 'increment' ? amount : value ?? element
    return this.of(name).filter(({ deed }) => deed.action === wanted && deed.detail === detail)
  }

  /** Notes that a hub has lost what it got since `backupAt`. Writes up to `endAt` may be on their way to it. */
  forget(backupAt: number, endAt: number, hasPeers: boolean): void {
    for (const entry of this.all.filter(({ at, confirmedAt }) => at <= endAt && confirmedAt >= backupAt)) {
      entry.wasForgotten = true
      entry.mayBeLost ||= !hasPeers || !entry.hasSpread
    }
  }

  /** Whether the hub that applies `second` must have `first`, and will not apply `first` afterwards. */
  precedes(first: Entry, second: Entry): boolean {
    if (first.mayBeLost) return false
    if (second.isConfirmedOnArrival && !second.wasForgotten && first.arrival?.process === second.arrival?.process)
      return Number(first.arrival?.order) < Number(second.arrival?.order)
    if (first.id >= second.id) return false
    if (first.spreadAt <= second.at) return true
    return first.tab === second.tab && first.state !== 'unsure' && !first.wasForgotten &&
      first.tab?.keepsOrder(first, second) === true
  }

  /** Whether `later` must win against `earlier` in a register. */
  wins(later: Entry, earlier: Entry): boolean {
    if (later.id <= earlier.id) return false
    if (later.tab !== null && later.tab === earlier.tab) return true
    if (earlier.isMisdated) return false
    return later.overwrites === earlier || (!later.isMisdated && later.at > earlier.at + this.slackMs)
  }
}
