/**
 * Keeps this host's writes to a counter or set that has expired while it was cut off.
 *
 * Its peers may have kept that name alive, and may lack those writes. So they stay until this host has been in
 * sync with a peer that it expects.
 */
import { LazySet } from '../../base/lazy.js'
import type { Expiry } from '../log/name-expiry.js'
import type { Name } from '../log/names.js'
import { oldestStartOf, outlasts } from '../log/uses.js'
import { isWrittenHere } from './acceptance.js'
import { endsAt } from './lifetime.js'
import type { Replica } from './replica.js'

const dayMs = 86_400_000

/** A host that expects nobody now still counts as cut off for so long after its last sync, as a room without a stream does. */
const rememberedMs = 30 * dayMs

export class UnsentWrites {
  /** Whether this host waits for a peer that it expects. */
  isWaiting = (): boolean => false
  /** When this host was last in sync with a peer that it expects; 0 if it never was. The journal may have an earlier time. */
  syncedAt = 0
  #storedAt = 0
  /** The last life that has ended to protect a total. The next one may spend its budgets. */
  endedLife: string | null = null
  #isRenewed = false
  /** The names that the sweep has left. */
  readonly #kept = new LazySet<Expiry>()

  constructor(private readonly replica: Replica) {}

  restore(syncedAt: number): void {
    this.syncedAt = this.#storedAt = syncedAt
  }

  /** Call whenever a peer that this host expects is heard, and both have sent their catch-up. */
  noteSync(): void {
    const { clock, lifetimes, writer } = this.replica
    this.syncedAt = Math.floor(clock())
    this.#isRenewed = false
    if (lifetimes.size > 0 && Math.abs(this.syncedAt - this.#storedAt) > dayMs) {
      this.#storedAt = this.syncedAt
      writer?.keepOwner()
    }
    for (const expiry of this.#kept) {
      // The peer stores no use that is over. Another host that returns now may still join it to the next one.
      for (const use of expiry.uses?.list ?? []) use.heardAt = clock()
      lifetimes.schedule(expiry, 0)
    }
    this.#kept.clear()
  }

  /** Whether the cells of a name that expire by `to` must stay. A counter's quotes stay with it. */
  keeps(name: Name, to = endsAt(name)): boolean {
    const { clock, lifetimes, own, quota } = this.replica
    const value = name.twin?.markers === undefined ? name : name.twin
    // A time in the future shows that the clock was wrong.
    const sinceMs = clock() - this.syncedAt
    if ((sinceMs >= 0 && to <= this.syncedAt) || !lifetimes.hasUses(value.kind)) return false
    // Kept cells must leave space for the store's writes.
    if (!(this.isWaiting() || (this.syncedAt > 0 && sinceMs < rememberedMs)) || quota.fillOf(own) >= 1 / 2) return false
    return value.someCells(1, (cell) => cell.author.host === own.host && !outlasts(cell, to)).length > 0
  }

  /** Like `keeps`, if peers have also known the name. Its writes are then worth an error, if they are lost. */
  mayLiveOn(name: Name): boolean {
    const { clock, limits } = this.replica
    // A peer that is connected is heard only now and then.
    if (this.syncedAt === 0 || clock() - this.syncedAt <= limits.timeoutMs) return false
    return oldestStartOf(name) <= this.syncedAt && this.keeps(name)
  }

  /**
   * Call before a write drops a name that is over. A count without a start would replace this host's old total at
   * peers that have kept the counter alive. So this host goes on as a new author, once until its next sync.
   */
  protect(name: Name): void {
    const { own } = this.replica
    if (this.#isRenewed || !name.kind.startsWith('counter') || name.find(own, '') === undefined || !this.keeps(name)) return
    this.#isRenewed = true
    this.#endLife()
  }

  /**
   * Call before a count without a start. If this host had dropped its cell, and a peer has sent it back, another
   * peer may hold higher totals of it. The count would replace those too.
   */
  protectReturned(name: Name): void {
    const { dropped, lifetimes, own } = this.replica
    const cell = own.lostAt > 0 && lifetimes.hasUses(name.kind) ? name.find(own, '') : undefined
    if (cell !== undefined && !isWrittenHere(dropped, cell)) this.#endLife()
  }

  #endLife(): void {
    this.endedLife = this.replica.own.id
    this.replica.beginNewLife()
  }

  /** Call when the sweep leaves such cells. It gets the name again after the next sync, or else at the time that this returns. */
  defer(expiry: Expiry): number {
    const { clock, limits } = this.replica
    this.#kept.add(expiry)
    return clock() + limits.graceMs + limits.skewMsMax
  }

  /** Call when a name is removed. */
  forget({ expiry }: Name): void {
    if (expiry !== null) this.#kept.delete(expiry)
  }
}
