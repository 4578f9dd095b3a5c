/**
 * Notices a member that runs, but that this host cannot dial. Uses no IO, clock or timer.
 *
 * Such a member is heard only through others, so the network splits when those fail. The cause does
 * not matter here: a Docker bridge, a proxy and a firewall all look the same.
 */
import { freshMs, isSameList, type MemberEntry } from '../../../lib/host/members/entry.js'
import type { MemberStatus } from '../../../lib/host/members/member-list.js'

/** A member, its addresses, and why the last dial failed. */
export type Unreached = { host: string; uris: readonly string[]; why: string }

/** `dialable` counts the addresses that this host may dial. `failedAt` is the first failure. */
type Suspect = Unreached & { dialable: number; failures: number; failedAt: number }

const notAllowed = 'this host dials only addresses of the sort that it was given'

export class UnreachableMembers {
  /** The members that are there, and tell an address. */
  readonly #members = new Map<string, Suspect>()

  /** Records a member's state. A new state or address starts the observation again. */
  update({ host, state, uris }: MemberStatus, dialable: number, now: number): void {
    const known = this.#members.get(host)
    if (state !== 'there' || uris.length === 0) this.#members.delete(host)
    else if (known?.dialable !== dialable || !isSameList(known.uris, uris)) {
      this.#members.set(host, { host, uris, dialable, failures: 0, failedAt: now, why: notAllowed })
    }
  }

  failed(host: string, why: string, now: number): void {
    const member = this.#members.get(host)
    if (member === undefined) return
    if (member.failures === 0) member.failedAt = now
    member.failures += 1
    member.why = why
  }

  /** Records that a member has a link, whichever end has dialled. */
  linked(host: string, now: number): void {
    const member = this.#members.get(host)
    if (member === undefined) return
    member.failures = 0
    member.failedAt = now
  }

  /**
   * Returns a member that has failed at each address and in a retry, and that was heard since the
   * first failure. A member that has just lost power is still `there`, but makes no more counts.
   */
  find(entries: readonly MemberEntry[], hasLink: (host: string) => boolean, now: number): Unreached | undefined {
    for (const { host, madeAt } of entries) {
      if (hasLink(host)) this.linked(host, now)
      const member = this.#members.get(host)
      if (member === undefined || madeAt <= member.failedAt) continue
      if (member.dialable === 0 ? now >= member.failedAt + freshMs : member.failures > member.dialable) return member
    }
    return undefined
  }
}
