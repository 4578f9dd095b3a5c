/**
 * Turns entries into the rows of `members` messages and back, for one link.
 *
 * An entry follows the changes that this host held when it learned the entry. So a host that holds
 * a member's count also holds what the member wrote before that count.
 *
 * The sender's own entry is always the last of those that wait. So its first arrival shows that the
 * peer has sent its whole list.
 */
import type { Limits } from '../../base/limits.js'
import type { MemberRow } from '../../protocol/wire/message.js'
import { entryStates } from '../../protocol/wire/parse-optional.js'
import { freshMs, isNewer, isSameList, type MemberEntry } from './entry.js'
import type { MemberList } from './member-list.js'

type Entries = Map<string, MemberEntry>

export class MemberExchange {
  /** The last entry about each host that the peer sent, and that this host sent. */
  private readonly heard: Entries = new Map()
  private readonly told: Entries = new Map()
  /** The entries that the peer sent, and that the list has not taken yet. */
  readonly #untaken: Entries = new Map()
  /** Whether the peer sent more entries than this host keeps for a link. */
  #hasOverflowed = false
  /**
   * The entries to send, by the number of claims that have left since: none, one, and two or more.
   * The first claim may have been built before the entry arrived, so only the second counts.
   */
  #new: Entries = new Map()
  #claimedOnce: Entries = new Map()
  readonly #ready: Entries = new Map()

  constructor(
    private readonly list: MemberList,
    private readonly peer: string,
    private readonly limits: Pick<Limits, 'batchBytes' | 'membersMax'>
  ) {}

  /** The last entry that the peer sent about itself; undefined until its whole list has arrived. */
  get peerEntry(): MemberEntry | undefined {
    return this.heard.get(this.peer)
  }

  /** Whether the list has taken all that the peer sent. */
  get isTaken(): boolean {
    return this.#untaken.size === 0 && !this.#hasOverflowed
  }

  /** Whether this host has sent its whole list. */
  get hasToldAll(): boolean {
    return this.told.has(this.list.own.host)
  }

  get hasUnsent(): boolean {
    return this.#new.size + this.#claimedOnce.size + this.#ready.size > 0
  }

  /** Queues entries for the peer. */
  offer(entries: readonly MemberEntry[]): void {
    for (const entry of entries) if (this.#lacks(entry)) this.#new.set(entry.host, entry)
  }

  /** Records that a claim has left: the peer was sent all changes that this host held before. */
  claimed(): void {
    for (const [host, entry] of this.#claimedOnce) this.#ready.set(host, entry)
    this.#claimedOnce = this.#new
    this.#new = new Map()
  }

  /** Returns the rows of the next message, if any. `isDrained`: all changes were sent. */
  nextRows(isDrained: boolean, now: number): MemberRow[] {
    if (isDrained) {
      this.claimed()
      this.claimed()
    }
    const own = this.#ready.get(this.list.own.host)
    if (own !== undefined && this.#ready.delete(own.host)) this.#ready.set(own.host, own)
    const rows: MemberRow[] = []
    let bytes = 0
    for (const [host, entry] of this.#ready) {
      if (bytes >= this.limits.batchBytes) break
      this.#ready.delete(host)
      if (!this.#lacks(entry)) continue
      const row = this.rowOf(entry, now)
      rows.push(row)
      bytes += bytesAtMost(row)
    }
    return rows
  }

  /** Encodes an entry. State and addresses are left out if a recent row had the same. */
  rowOf(entry: MemberEntry, now: number): MemberRow {
    const { host, count, madeAt, state, uris } = entry
    const before = this.told.get(host)
    this.told.set(host, entry)
    const ageMs = Math.max(0, Math.round(now - madeAt))
    const isKnown = before?.state === state && now < before.madeAt + freshMs && isSameList(before.uris, uris)
    return isKnown ? [host, count, ageMs] : [host, count, ageMs, state, [...uris]]
  }

  /** Decodes the rows of a message. `passToList` passes them to the list. */
  receive(rows: readonly MemberRow[], now: number): void {
    for (const [host, count, ageMs, named, given] of rows) {
      const before = this.heard.get(host)
      const state = named === undefined ? before?.state : entryStates.find((one) => one === named)
      if (state === undefined) continue
      if (before === undefined && host !== this.peer && this.heard.size >= 2 * this.limits.membersMax) {
        this.#hasOverflowed = true
        continue
      }
      const entry = { host, count, madeAt: now - ageMs, state, uris: given ?? before?.uris ?? [] }
      this.heard.set(host, entry)
      this.#untaken.set(host, entry)
    }
  }

  /** Passes the received entries to the list. Those for which it has no space keep waiting. */
  passToList(now: number): void {
    for (const [host, entry] of this.#untaken) if (this.list.learn(entry, now)) this.#untaken.delete(host)
  }

  /** Frees what is remembered of hosts that are not on the list, once no short row can follow. */
  prune(now: number): void {
    for (const entries of [this.heard, this.told, this.#new, this.#claimedOnce, this.#ready]) {
      for (const [host, { madeAt }] of entries) {
        const isNeeded = host === this.peer || host === this.list.own.host || this.#untaken.has(host)
        const isRecent = entries === this.heard && now < madeAt + 2 * freshMs
        if (!isNeeded && !isRecent && this.list.stateOf(host) === undefined) entries.delete(host)
      }
    }
  }

  /** Whether the peer needs an entry. It always gets that of this host. */
  #lacks(entry: MemberEntry): boolean {
    if (entry.host === this.list.own.host) return true
    return entry !== this.told.get(entry.host) && isNewer(entry, this.heard.get(entry.host))
  }
}

/** JSON needs at most six bytes for a character. */
function bytesAtMost([host, , , , uris = []]: MemberRow): number {
  return uris.reduce((sum, uri) => sum + 3 + 6 * uri.length, 56 + 6 * host.length)
}
