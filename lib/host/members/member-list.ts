/**
 * Keeps the list of members, and decides which of them are there. Uses no IO, clock or timer.
 *
 * A member is *there* while it has a link that is in sync, or while its count is fresh (entry.ts).
 * A host that loses a link does not wait for that count to age. It tells all others that the member
 * is missing, unless a higher count arrives first. A running member answers with a higher count.
 *
 * A restarted host *recalls* its members. They are missing until another member's list has arrived.
 * They have no entries, so no other host hears of them.
 *
 * The caller sends the result of `takeNews` to its peers, and reports that of `takeChanges`.
 */
import type { Limits } from '../../base/limits.js'
import type { EntryState } from '../../protocol/wire/parse-optional.js'
import { countMs, freshMs, hasEnded, isNewer, isSameList, type MemberEntry } from './entry.js'

/** A member as this host sees it. `sinceAt` is when its state began, by the monotonic clock. */
export type MemberStatus = { host: string; state: EntryState; sinceAt: number; uris: readonly string[] }

/** A change of state or addresses. `wasListed`: the member was on the list, and had not left. */
export type MemberChange = MemberStatus & { wasListed: boolean }

/**
 * Regular counts are collected for this long, so that one frame carries many. A host with many
 * links collects longer: each link costs a frame, and counts need fewer hops in such a network.
 */
const batchMsMin = 250
const batchMsMax = 1_000
const batchMsPerLink = 60

/** Other news leave at once, but not more often than this. Many hosts may come or go together. */
const burstMs = 25

/** After a link was lost, a higher count has this long to arrive through other links. */
const suspectMs = 300

export class MemberList {
  /** The entry of this host. */
  own: MemberEntry
  /** The missing members, and since when each is missing. */
  readonly missing = new Map<string, number>()
  /** Grows with each change of a member's state or addresses. */
  version = 0
  /** The highest count of this host that it made or heard. */
  #count: number
  #countAt: number
  readonly #entries = new Map<string, MemberEntry>()
  readonly #statuses = new Map<string, MemberStatus>()
  /** The members that closed or left, oldest first. They make space for new members. */
  readonly #ended = new Set<string>()
  /** The members that have a link that is in sync. */
  readonly #linked = new Set<string>()
  /** The last entry that each lost link delivered about its own peer, and when to tell others. */
  readonly #lost = new Map<string, { entry: MemberEntry; tellAt: number }>()
  /** No count ages beyond `freshMs`, and no loss is to be told, before this time. */
  #reviewAt = Infinity
  readonly #news = new Map<string, MemberEntry>()
  #newsAt = Infinity
  #toldAt = -Infinity
  readonly #changes: MemberChange[] = []
  readonly #startedAt: number

  /** `clock` is the wall clock. It is the first count, so a restarted host starts higher. */
  constructor(host: string, private readonly limits: Pick<Limits, 'memberMs' | 'membersMax'>, clock: number, now: number) {
    this.#count = Math.min(Math.max(0, Math.floor(clock)), Number.MAX_SAFE_INTEGER)
    this.own = { host, count: this.#count, madeAt: now, state: 'there', uris: [] }
    this.#countAt = now + countMs
    this.#startedAt = now
  }

  /** When `tick` or `takeNews` is due. */
  get deadlineAt(): number {
    return Math.min(this.#countAt, this.#reviewAt, this.#newsAt)
  }

  get hasChanges(): boolean {
    return this.#changes.length > 0
  }

  /** Returns all entries, including this host's. */
  entries(): MemberEntry[] {
    return [...this.#entries.values(), this.own]
  }

  /** Returns all members, including this host and those that left. */
  statuses(): MemberStatus[] {
    const { host, state, madeAt, uris } = this.own
    return [{ host, state, sinceAt: state === 'there' ? this.#startedAt : madeAt, uris }, ...this.#statuses.values()]
  }

  /**
   * Like `statuses`, but also right after a pause, when no `tick` or `loseLink` has run yet.
   *
   * `silent` has the members whose links have fallen silent, with the last count that each sent.
   */
  statusesAt(now: number, silent: ReadonlyMap<string, number>): MemberStatus[] {
    return this.statuses().map((status) => {
      const { host, state } = status
      const entry = this.#entries.get(host)
      if (entry === undefined || state !== 'there' || (this.#linked.has(host) && !silent.has(host))) return status
      const isHeard = this.#isFresh(entry, now) && entry.count > (silent.get(host) ?? -1)
      return isHeard ? status : { ...status, state: 'missing', sinceAt: entry.madeAt }
    })
  }

  /** Returns another member; undefined if it is not on the list. */
  statusOf(host: string): MemberStatus | undefined {
    return this.#statuses.get(host)
  }

  stateOf(host: string): EntryState | undefined {
    return this.#statuses.get(host)?.state
  }

  /** Lists the members of an earlier run as missing. Call it before any entry arrives. */
  recall(hosts: readonly string[]): void {
    for (const host of hosts) {
      this.#statuses.set(host, { host, state: 'missing', sinceAt: this.#startedAt, uris: [] })
      this.missing.set(host, this.#startedAt)
    }
  }

  /** Forgets a host if it is only recalled. */
  forgetRecalled(host: string, now: number): void {
    if (this.missing.has(host) && !this.#entries.has(host)) this.#forget(host, now)
  }

  /** Applies an entry from a peer. Returns false if `membersMax` leaves no space for it. */
  learn(entry: MemberEntry, now: number): boolean {
    const known = this.#entries.get(entry.host)
    if (entry.host === this.own.host) this.hearOfSelf(entry, now)
    else if (isNewer(entry, known) && !this.isExpired(entry, now)) {
      // The list does not need a member that has ended, if it has no space.
      if (known === undefined && this.#entries.size + 1 >= this.limits.membersMax) {
        if (hasEnded(entry)) return true
        const [oldest] = this.#ended
        if (oldest === undefined) return false
        this.#forget(oldest, now)
      }
      this.#entries.set(entry.host, entry)
      this.#tell(entry, known, now)
      this.#judge(entry.host, now)
    }
    return true
  }

  /** Sets whether a member has a link that is in sync. */
  setLinked(host: string, isLinked: boolean, now: number): void {
    if (isLinked === this.#linked.has(host)) return
    if (isLinked) this.#linked.add(host)
    else this.#linked.delete(host)
    this.#judge(host, now)
    for (const other of this.missing.keys()) this.forgetRecalled(other, now)
  }

  /**
   * Records that the last link with a member ended or fell silent. `entry` is the last one that the
   * member sent about itself.
   */
  loseLink(entry: MemberEntry, now: number): void {
    // The peer may be running, and suspect this host.
    if (!hasEnded(entry)) this.#raise({}, now)
    if (entry.state !== 'there' || !this.#entries.has(entry.host)) return
    this.#lost.set(entry.host, { entry, tellAt: now + suspectMs })
    this.#reviewAt = Math.min(this.#reviewAt, now + suspectMs)
    this.#judge(entry.host, now)
  }

  /** Sets the addresses of this host. */
  advertise(uris: readonly string[], now: number): void {
    if (!isSameList(uris, this.own.uris)) this.#raise({ uris }, now)
  }

  /** Makes the last count of this host. */
  close(leave: boolean, now: number): void {
    this.#raise({ state: leave ? 'left' : 'closed' }, now)
  }

  /** Takes another host off all lists. If it runs, it answers with a higher count, and is back. */
  remove(host: string, now: number): void {
    const known = this.#entries.get(host)
    if (known !== undefined) this.learn({ ...known, madeAt: now, state: 'left' }, now)
    else this.forgetRecalled(host, now)
  }

  /** Does what is due: the next count, telling of lost links, and ageing. */
  tick(now: number): void {
    if (now >= this.#countAt) {
      this.#countAt = now + countMs
      this.#raise({}, now, 1)
      this.#forgetExpired(now)
    }
    if (now < this.#reviewAt) return
    this.#reviewAt = Infinity
    for (const [host, { entry, tellAt }] of this.#lost) {
      if (now < tellAt) this.#reviewAt = Math.min(this.#reviewAt, tellAt)
      else {
        this.#lost.delete(host)
        if (!this.#linked.has(host)) this.learn({ ...entry, state: 'missing' }, now)
      }
    }
    for (const host of this.#entries.keys()) this.#judge(host, now)
  }

  /** Returns the entries that are to be sent to the peers now. */
  takeNews(now: number): MemberEntry[] {
    if (now < this.#newsAt) return []
    const news = [...this.#news.values()]
    this.#news.clear()
    this.#newsAt = Infinity
    this.#toldAt = now
    return news
  }

  /** Returns the changes since the last call. A member that is forgotten has the state `left`. */
  takeChanges(): MemberChange[] {
    return this.#changes.splice(0)
  }

  /**
   * Continues above a count of this host from an earlier run, and contradicts a wrong state.
   *
   * A higher count with the state `there` gets no answer at once. Otherwise two running hosts of
   * one name would count against each other without a pause.
   */
  private hearOfSelf(entry: MemberEntry, now: number): void {
    if (!isNewer(entry, this.own)) return
    this.#count = Math.max(this.#count, entry.count)
    if (entry.state !== 'there') this.#raise({}, now)
  }

  private isExpired({ madeAt }: MemberEntry, now: number): boolean {
    return now >= madeAt + this.limits.memberMs
  }

  /** Makes a new count. A regular one rises by 1; all members pass on any other sooner. */
  #raise(changed: Partial<MemberEntry>, now: number, step = 2): void {
    const before = this.own
    if (hasEnded(before)) return
    this.#count = Math.min(this.#count + step, Number.MAX_SAFE_INTEGER)
    this.own = { ...before, ...changed, count: this.#count, madeAt: now }
    this.#tell(this.own, before, now)
  }

  #tell(entry: MemberEntry, before: MemberEntry | undefined, now: number): void {
    const isRegular = before?.state === entry.state && entry.count === before.count + 1
    const batchMs = Math.min(Math.max(batchMsMin, batchMsPerLink * this.#linked.size), batchMsMax)
    this.#news.set(entry.host, entry)
    this.#newsAt = Math.min(this.#newsAt, isRegular ? now + batchMs : Math.max(now, this.#toldAt + burstMs))
  }

  /** Decides the state of a member, and records a change. */
  #judge(host: string, now: number): void {
    const entry = this.#entries.get(host)
    if (entry === undefined) return
    const state = hasEnded(entry) ? entry.state : this.#linked.has(host) || this.#isFresh(entry, now) ? 'there' : 'missing'
    if (state === 'there' && !this.#linked.has(host)) this.#reviewAt = Math.min(this.#reviewAt, entry.madeAt + freshMs)
    const before = this.#statuses.get(host)
    if (before?.state === state && isSameList(before.uris, entry.uris)) return
    const sinceAt = before?.state === state ? before.sinceAt : state === 'there' ? now : entry.madeAt
    const status = { host, state, sinceAt, uris: entry.uris }
    this.#statuses.set(host, status)
    this.version += 1
    this.#changes.push({ ...status, wasListed: before !== undefined && before.state !== 'left' })
    if (state === 'missing') this.missing.set(host, sinceAt)
    else this.missing.delete(host)
    if (hasEnded(entry)) this.#ended.add(host)
    else this.#ended.delete(host)
  }

  #isFresh({ host, count, madeAt, state }: MemberEntry, now: number): boolean {
    return state === 'there' && now < madeAt + freshMs && count > (this.#lost.get(host)?.entry.count ?? -1)
  }

  /** A host without links forgets nothing: it needs the addresses to find the others again. */
  #forgetExpired(now: number): void {
    if (this.#linked.size === 0) return
    for (const [host, entry] of this.#entries) {
      if (this.isExpired(entry, now) && this.stateOf(host) !== 'there') this.#forget(host, now)
    }
  }

  #forget(host: string, now: number): void {
    const before = this.stateOf(host)
    if (before !== 'left') this.#changes.push({ host, state: 'left', sinceAt: now, uris: [], wasListed: true })
    this.version += 1
    for (const index of [this.#entries, this.#statuses, this.#ended, this.#lost, this.missing]) index.delete(host)
  }
}
