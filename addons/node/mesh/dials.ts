/**
 * Performs the dials that `NeighbourSelection` decides on, and hands their connections to the node's links.
 *
 * These dials cause no `backoff` or doubt: a member that does not answer is normal. `UnreachableMembers`
 * gets their failures, and finds the members that run nevertheless.
 */
import { afterPatience } from '../../../lib/base/patience.js'
import type { Core } from '../../../lib/host/core/core.js'
import type { DialInput } from '../../dial/actions.js'
import type { Link } from '../../dial/link.js'
import type { MemberStatus } from '../../../lib/host/members/member-list.js'
import { NeighbourSelection, type MemberDial } from './neighbour-selection.js'
import { alarmOf, type Alarm } from '../../../lib/base/time.js'
import type { Connection } from '../../../lib/transport/connection.js'
import type { Links } from '../links/links.js'
import { DialPolicy } from './addresses.js'
import { UnreachableMembers } from './unreachable-members.js'
import type { Transports } from '../links/transports.js'

export class MeshDials {
  readonly unreachable = new UnreachableMembers()
  readonly #policy = new DialPolicy()
  readonly #neighbours: NeighbourSelection
  /** The dials by member, until the hello. Calling the value aborts one. */
  readonly #running = new Map<string, () => void>()
  readonly #alarm: Alarm
  #isClosed = false

  constructor(
    private readonly core: Core,
    private readonly links: Links,
    private readonly transports: Transports,
    private readonly members: () => readonly MemberStatus[]
  ) {
    this.#neighbours = new NeighbourSelection(core.host, links.dial.random, core.time.now())
    this.#alarm = alarmOf(core.time, () => this.#dialDue(), true)
  }

  /** Records changed members. */
  update(members: readonly MemberStatus[]): void {
    for (const member of members) {
      if (member.host === this.core.host) continue
      const uris = this.#policy.dialable(member.uris)
      this.#neighbours.update({ ...member, uris }, this.core.time.now())
      this.unreachable.update(member, uris.length, this.core.time.now())
    }
    this.#arm()
  }

  /** Returns those of a member's addresses that this host may dial. */
  dialable(uris: readonly string[]): string[] {
    return this.#policy.dialable(uris)
  }

  /** Follows the inputs of the node's `Dial`. */
  observe(input: DialInput<Connection>): void {
    const now = this.core.time.now()
    if (input.type === 'connect' || input.type === 'listening') {
      this.#policy.allowLike(input.uris, input.type === 'connect' ? 'dial' : 'listen')
      this.update(this.members())
    } else if (input.type === 'hello' || input.type === 'ended' || input.type === 'silence') {
      const { link, link: { member, peer } } = input
      if (member !== null && (input.type === 'hello' || peer === null)) this.#running.delete(member)
      this.#noteAnswer(input, now)
      // The member has restarted without a list of members. It would end every link.
      if (input.type === 'hello' && member === input.peer.host && !link.isLasting) this.#neighbours.forget(member)
      const isParting = input.type === 'ended' && link.message !== null && this.links.open.get(link)?.session.byeCode === 'close'
      if (isParting && peer !== null) this.#neighbours.part(peer.host, now)
      this.#neighbours.reviewSoon(now)
      this.#arm()
    } else if (input.type === 'close') {
      this.#isClosed = true
      for (const abort of this.#running.values()) abort()
      this.#arm()
    }
  }

  #noteAnswer(input: Extract<DialInput<Connection>, { link: Link }>, now: number): void {
    const { member, peer } = input.link
    if (input.type === 'hello' && peer !== null) this.unreachable.linked(peer.host, now)
    if (input.type !== 'ended' || member === null || peer !== null) return
    const other = input.end.mirrored ? 'this host itself' : this.links.open.get(input.link)?.session.peer?.host
    const why = other === undefined ? input.end.error?.message ?? 'the connection was closed' : `${other} answers there`
    this.unreachable.failed(member, why, now)
  }

  #arm(): void {
    this.#alarm(this.#isClosed ? Infinity : this.#neighbours.deadlineAt)
  }

  #dialDue(): void {
    const { links: { dial }, core: { limits, time, replica } } = this
    const space = Math.min(
      limits.dialsMax,
      limits.outboundMax - dial.outboundLinks,
      dial.space,
      limits.peersMax - replica.sessions.size
    )
    const isBusy = (host: string): boolean => this.#running.has(host) || !dial.needsLink(host)
    for (const one of this.#neighbours.due(isBusy, space - this.#running.size, time.now())) this.#start(one)
    this.#arm()
  }

  #start({ host, uri }: MemberDial): void {
    const { time, limits } = this.core
    const controller = new AbortController()
    const { signal } = controller
    const fail = (why: unknown): void => {
      if (signal.aborted) return
      this.unreachable.failed(host, why instanceof Error ? why.message : String(why), time.now())
      cancelTimeout()
      controller.abort()
      this.#running.delete(host)
      this.#neighbours.reviewSoon(time.now())
      this.#arm()
    }
    const cancelTimeout = afterPatience(time, limits.dialMs, () => fail(`no answer within ${limits.dialMs} ms`), true)
    this.#running.set(host, () => fail('this host has closed'))
    // The policy also applies to the IP addresses of a name.
    const allowed = (resolvedUris: readonly string[]): string[] =>
      resolvedUris.filter((resolved) => this.#policy.allows(resolved))
    this.transports.dial(uri, signal, allowed).then((found) => {
      if (found === null) return fail('its name resolves to no address that this host may dial')
      const { connection } = found
      if (signal.aborted) return connection.destroy()
      cancelTimeout()
      this.#running.set(host, () => {})
      this.links.handle({ type: 'memberDialled', host, uri, connection })
    }, fail)
  }
}
