/**
 * Decides which members a host dials. Uses no IO, clock or timer.
 *
 * Each host sorts the members by a hash of both names, and keeps links with the first eight that
 * are there and answer. It ends no link. Now and then it also dials a random member that is absent
 * or did not answer. That joins the parts of a network after a partition.
 */
import { hashOf } from '../../../lib/base/siphash.js'
import { isSameList } from '../../../lib/host/members/entry.js'
import type { MemberStatus } from '../../../lib/host/members/member-list.js'

/** A dial for one member. */
export type MemberDial = { host: string; uri: string }

type Candidate = Omit<MemberStatus, 'sinceAt'> & {
  rank: number
  /** The dials since the member appeared. It "did not answer" once each address has had one. */
  tries: number
  /** When `disconnect` ended its link, at either end; null if the mesh may dial it. */
  partedAt: number | null
}

/** The links that a host keeps, and the dials that it may start at once. */
const linksKept = 8

/** After the first `linksKept` dials, one more may start in each such interval. */
const paceMs = 1_000

/** The shortest interval between two dials of one address. */
const restMs = 5_000

/** The mean interval between two searches for an absent member. */
const searchMs = 5_000

/** A change is acted on within this time, at random, so that two hosts rarely dial each other. */
const jitterMs = 100

/** After a link ends, its member is missing until its next count arrives. That takes less. */
const settleMs = 1_000

export class NeighbourSelection {
  readonly #candidates = new Map<string, Candidate>()
  /** When each address may be dialled again. */
  readonly #restsUntil = new Map<string, number>()
  /** The token bucket of dials is full at this time. */
  #fullAt = -Infinity
  #reviewAt = Infinity
  #searchAt: number

  constructor(private readonly host: string, private readonly random: () => number, now: number) {
    this.#searchAt = now + random() * searchMs
  }

  /** When `due` is to be called next. */
  get deadlineAt(): number {
    return Math.min(this.#reviewAt, this.#searchAt)
  }

  /** Records a member's state, and those of its addresses that this host may dial. */
  update({ host, state, uris }: MemberStatus, now: number): void {
    const known = this.#candidates.get(host)
    if (known?.state === state && isSameList(known.uris, uris)) return
    const rank = known?.rank ?? hashOf(`${this.host}~${host}`, [0, 0])
    const partedAt = state === 'closed' ? null : known?.partedAt ?? null
    if (state === 'left' || uris.length === 0) this.#candidates.delete(host)
    else this.#candidates.set(host, { host, state, uris, rank, tries: 0, partedAt })
    this.reviewSoon(now)
  }

  /** Stops dialling a member until it has been absent, because a user ended its link. */
  part(host: string, now: number): void {
    const known = this.#candidates.get(host)
    if (known !== undefined && known.state !== 'closed') known.partedAt = now
  }

  /** Stops dialling a member until its next `update`. */
  forget(host: string): void {
    this.#candidates.delete(host)
  }

  /** Call this when a link or a dial has ended. */
  reviewSoon(now: number): void {
    if (this.#reviewAt > now + jitterMs) this.#reviewAt = now + this.random() * jitterMs
  }

  /**
   * Returns the dials to start now, at most `space`. `isBusy` says whether a member has a working
   * link, or a dial in progress.
   */
  due(isBusy: (host: string) => boolean, space: number, now: number): MemberDial[] {
    if (now < this.deadlineAt) return []
    this.#reviewAt = Infinity
    for (const [uri, until] of this.#restsUntil) if (now >= until) this.#restsUntil.delete(uri)
    const candidates = [...this.#candidates.values()]
    for (const one of candidates) if (one.state !== 'there' && now >= (one.partedAt ?? now) + settleMs) one.partedAt = null
    const allowed = candidates.filter(({ partedAt }) => partedAt === null)
    const isGood = ({ host, state, tries, uris }: Candidate): boolean =>
      state === 'there' && (tries < uris.length || isBusy(host))
    const wanted = allowed.filter(isGood).sort((a, b) => a.rank - b.rank).slice(0, linksKept)
    const sought = now < this.#searchAt ? [] : this.search(allowed.filter((one) => !isGood(one)), wanted.length === 0, now)
    const idle = [...wanted, ...sought].filter(({ host }) => !isBusy(host))
    return idle.slice(0, Math.max(0, space)).flatMap((one) => this.#dial(one, now) ?? [])
  }

  /**
   * Picks some of the members that lack a link. If they are few, it mostly picks none, so that all
   * hosts together dial each of them about once a second. A lone host searches faster.
   *
   * It picks at most one closed member, and one other. Rolling updates leave many closed names
   * behind, which must not slow down the search for missing members.
   */
  private search(lacking: readonly Candidate[], isAlone: boolean, now: number): Candidate[] {
    this.#searchAt = now + (isAlone && lacking.length > 0 ? paceMs : searchMs) * (0.5 + this.random())
    const closed = lacking.filter(({ state }) => state === 'closed')
    const hosts = this.#candidates.size - closed.length + 1
    return [lacking.filter(({ state }) => state !== 'closed'), closed].flatMap((group) => {
      if (group.length === 0 || this.random() >= group.length / hosts * searchMs / paceMs) return []
      return group[Math.floor(this.random() * group.length)] ?? []
    })
  }

  /** Returns the next dial of a member; null if it has to wait. */
  #dial(member: Candidate, now: number): MemberDial | null {
    const { host, uris, tries } = member
    const uri = uris[tries % uris.length] as string
    const allowedAt = Math.max(this.#restsUntil.get(uri) ?? -Infinity, this.#fullAt - (linksKept - 1) * paceMs)
    if (now < allowedAt) {
      this.#reviewAt = Math.min(this.#reviewAt, allowedAt)
      return null
    }
    member.tries += 1
    this.#fullAt = Math.max(this.#fullAt, now) + paceMs
    this.#restsUntil.set(uri, now + restMs)
    return { host, uri }
  }
}
