/**
 * Joins a node with the member list of its core: tells its addresses, decides which peers are
 * trusted with the list, and starts the dials of the mesh.
 */
import type { MemberNode } from '../../../lib/host/members/membership.js'
import type { DialInput } from '../../dial/actions.js'
import { misuse } from '../../../lib/base/errors.js'
import type { Session } from '../../../lib/protocol/sync/session.js'
import { urisMax } from '../../../lib/base/limits.js'
import { byBytes } from '../../../lib/base/utf8.js'
import { countMs, freshMs, hasEnded, isSameList } from '../../../lib/host/members/entry.js'
import type { MemberChange, MemberStatus } from '../../../lib/host/members/member-list.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { isToken } from '../../../lib/protocol/wire/checks.js'
import type { Member, MemberUpdate, MeshContext, MeshProblem, NodeMesh } from './members.js'
import { isLocal, isWildcard, scopeOf, withZone } from './addresses.js'
import { MeshDials } from './dials.js'
import { OwnAddresses } from './own-addresses.js'
import { LinkSessionExtension } from '../links/session-extension.js'

/** The interval between two checks of the addresses. */
const reviewMs = countMs

export class Mesh implements MemberNode, NodeMesh {
  readonly #dials: MeshDials | null
  readonly #own = new OwnAddresses((address) => this.#urisAt(address))
  /** Where a peer sees this node, and since when, if that has shown no address to tell. */
  #seenElsewhere: { address: string; at: number } | null = null
  /** Whether the user has waited for all peers, and so needs a link with each member. */
  #needsAll = false
  readonly #reported = new Set<MeshProblem>()
  #cancelReview: (() => void) | null = null

  constructor(private readonly context: MeshContext) {
    const { core, membership, links, transports, isActive } = context
    this.#dials = isActive ? new MeshDials(core, links, transports, () => membership.list.statuses()) : null
    membership.attachNode(this)
    if (!isActive) return
    links.dial.attachMembers({ there: () => membership.list.statuses().filter(({ state }) => state === 'there') })
    this.#review()
  }

  members(): Member[] {
    const all = this.context.membership.statuses().map((status) => this.#viewOf(status))
    return all.filter((one): one is Member => one.state !== 'left').sort((a, b) => byBytes(a.host, b.host))
  }

  remove(host: string): boolean {
    const { core, membership, membership: { list } } = this.context
    const state = host === core.host ? 'there' : membership.statuses().find((one) => one.host === host)?.state
    if (state === 'there') throw misuse(`"${host}" is running, so it cannot be removed: close it with leave`)
    if (state === undefined || state === 'left') return false
    list.remove(host, core.time.now())
    membership.updateSoon()
    return true
  }

  keepMember(host: string): boolean {
    const { links, membership: { list } } = this.context
    const status = list.statusOf(host)
    if (links.dial.keeps(host)) return true
    if (status === undefined || status.state === 'left' || !links.dial.canKeepMember) return false
    // The host has said in its bye that it leaves. The member list may not have that news.
    if (status.state !== 'there' && links.dial.hasLeft(host)) return false
    links.handle({ type: 'memberNeeded', host, uris: this.#dials?.dialable(status.uris) ?? [] })
    return true
  }

  onAllNeeded(): void {
    if (this.#needsAll || !this.context.links.dial.canKeepMember) return
    this.#needsAll = true
    // A missing member is needed too. It may run on the other side of a partition.
    for (const status of this.context.membership.list.statuses()) if (!hasEnded(status)) this.keepMember(status.host)
  }

  observe(input: DialInput<Connection>): void {
    const { links, isActive } = this.context
    if (input.type === 'hello' && isActive) {
      if (links.open.get(input.link)?.session.peer?.greeting.features.has('members') === true) input.link.markLasting()
    }
    if (input.type === 'keep' && input.isKept) this.#tellAddresses(this.context.membership.list.statusOf(input.host))
    if (input.type === 'listening') this.#advertise()
    if (input.type === 'close') this.#cancelReview?.()
    this.#dials?.observe(input)
  }

  trusts(session: Session): boolean {
    // The signature of a signed host does not count, because anybody can make an identity.
    const isProven = session.replica.accessControl.handshake !== null || session.options.host !== null
    const address = this.addressOf(session)
    const isServer = session.permit?.isServer !== false
    if (isServer && (isProven || address === null || scopeOf(address) !== 'public')) return true
    if (isProven && session.permit?.mayBeServer !== true) return false
    const why = isServer
      ? `has the public address ${address}. Give all hosts a key, or certificates`
      : 'lacks the right server. Add server: true to the rights that authorize returns, or on a WebSocket, give all hosts a key'
    this.#report('untrusted', `${session.name} is no member, because it ${why}.`)
    return false
  }

  addressOf({ extension }: Session): string | null {
    if (!(extension instanceof LinkSessionExtension)) return null
    const address = this.context.links.open.get(extension.link)?.connection.remoteAddress ?? extension.link.address
    return address === null ? null : isToken(address) ? address.replace(/^::ffff:(?=.*\.)/, '') : 'unknown'
  }

  onSeen(address: string, session: Session): void {
    const { core, isActive } = this.context
    if (!isActive || !this.#given.some(isWildcard)) return
    if (this.#own.learn(address, this.addressOf(session))) this.#advertise()
    else this.#seenElsewhere ??= { address, at: core.time.now() }
  }

  onFull(): void {
    const { membersMax } = this.context.core.limits
    this.#report('membersMax', `its list is full at ${membersMax} members, and lacks others. Raise the limit membersMax.`)
  }

  onRemoved(host: string, uris: readonly string[]): void {
    // A successor may have taken over an address.
    this.context.links.handle({ type: 'memberLeft', host, uris: uris.filter((uri) => this.#membersAt(uri).length === 0) })
  }

  isThereAt(uri: string): boolean {
    return this.#membersAt(uri).some(({ state }) => state === 'there') && !isLocal(uri)
  }

  isKeptByService(host: string): boolean {
    return this.context.links.dial.keepsByService(host)
  }

  onChanges(changes: readonly MemberChange[]): void {
    const { links, membership: { expectsAll } } = this.context
    this.#dials?.update(changes)
    for (const change of changes) {
      const { host, state, wasListed } = change
      this.#tellAddresses(change)
      // Without `expect: 'all'`, only a kept host can be a doubt.
      if (this.#needsAll ? !hasEnded(change) : state === 'missing' && wasListed && !expectsAll) this.keepMember(host)
    }
    for (const change of changes) if (change.state !== 'left' || change.wasListed) links.node.emit('member', this.#viewOf(change))
  }

  /** The addresses that the user gave for this node. */
  get #given(): readonly string[] {
    const { advertise, uris } = this.context.links.dial
    return advertise ?? uris
  }

  /** Gives the addresses of a member that is there to the node's `Dial`. */
  #tellAddresses(member: MemberStatus | undefined): void {
    if (member?.state !== 'there') return
    this.context.links.handle({ type: 'memberThere', host: member.host, uris: this.#dials?.dialable(member.uris) ?? [] })
  }

  /** Returns the other members that tell an address. */
  #membersAt(uri: string): MemberStatus[] {
    const { core, membership: { list } } = this.context
    return list.statuses().filter(({ host, state, uris }) => state !== 'left' && host !== core.host && uris.includes(uri))
  }

  /** Returns the wildcard addresses of this node, with an IP address in place of the wildcard. */
  #urisAt(remoteAddress: string): string[] {
    const uris = this.context.transports.reachable(this.#given.filter(isWildcard), { remoteAddress } as Connection)
    return uris.filter((uri) => !isWildcard(uri))
  }

  /** Tells the addresses of this node. */
  #advertise(): void {
    const { core, membership, isActive } = this.context
    if (!isActive) return
    const given = this.#given.filter((uri) => !isWildcard(uri)).map((uri) => withZone(uri, ''))
    const uris = [...new Set([...given, ...this.#own.uris()])].slice(0, urisMax)
    if (isSameList(uris, membership.list.own.uris)) return
    membership.list.advertise(uris, core.time.now())
    membership.updateSoon()
  }

  /** Follows the addresses of this machine, and reports those that lead nowhere. Repeats itself. */
  #review(): void {
    const { time } = this.context.core
    this.#advertise()
    this.#checkOwnAddress(time.now())
    this.#checkMembers(time.now())
    this.#cancelReview = time.after(reviewMs, () => this.#review(), true)
  }

  #checkOwnAddress(now: number): void {
    if (!this.context.membership.list.own.uris.every(isLocal)) this.#seenElsewhere = null
    // Another peer may yet see this node at an address of its own.
    if (this.#seenElsewhere === null || now < this.#seenElsewhere.at + freshMs - reviewMs) return
    const { address } = this.#seenElsewhere
    this.#report(
      'address',
      `peers see it at ${address}, where it does not listen, so other machines cannot dial it. Set advertise.`
    )
  }

  #checkMembers(now: number): void {
    const { links: { dial }, membership: { list } } = this.context
    const found = this.#dials?.unreachable.find(list.entries(), (host) => !dial.needsLink(host), now)
    if (found === undefined) return
    const { host, uris, why } = found
    const problem = `${host} runs, but cannot be dialled at ${uris.join(' or ')} (${why.replace(/\.$/, '')})`
    const remedy = `Set advertise at ${host} to an address that all members reach, or open its port.`
    this.#report('unreachable', `${problem}. The network splits if the hosts between them fail. ${remedy}`)
  }

  #viewOf({ host, state, sinceAt, uris }: MemberStatus): MemberUpdate {
    return { host, state, since: this.context.membership.dateOf(sinceAt), uris: [...uris] }
  }

  /** Reports each problem once, because strangers can cause some. */
  #report(problem: MeshProblem, what: string): void {
    const { core, links: { node } } = this.context
    if (this.#reported.has(problem)) return
    this.#reported.add(problem)
    const message = `The mesh of ${core.host}: ${what}`
    core.time.soon(() => node.emit('meshProblem', problem, message))
  }
}
