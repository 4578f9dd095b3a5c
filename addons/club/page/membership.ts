/**
 * Makes an account a member of the club: logs in with the invitation, and follows the pub.
 *
 * The pub follows every member. So whoever follows the pub has the whole club within two hops.
 * An account neither logs in nor connects until its user has chosen it. Otherwise each opened
 * invitation would leave a member behind, through which a removed person could return.
 */
import { set } from '../../entries/kinds.js'
import { identityOf, type Identity } from '../../entries/signed.js'
import { Login } from '../shared/login.js'
import { Refusal, statuses } from '../shared/refusal.js'
import type { Account, Session } from './account.js'
import { browser } from './browser-types.js'
import { canExport } from './keys.js'
import { keptInvitation } from './follow-links.js'

export class Membership {
  readonly login: Login
  /** Why the pub does not let this person in, or null. */
  refusal: Refusal | null = null
  /** The link for new members. Null until the pub has answered. */
  invitationLink: string | null = null
  /** The identity that the pub has proven. Null while it is not connected. */
  #pub: Identity | null = null
  #isJoining = false

  constructor(private readonly account: Account, private readonly onChange: () => void) {
    const { keys, identity, net, notes } = account
    const proofs = () => ({ invitation: this.isChosen || this.#isJoining ? keptInvitation() : null, pass: notes.get('pass') })
    this.login = new Login({ keys, identity, net, origin: browser.location.origin, proofs })
    if (this.isChosen) notes.addNet(net)
    // An account that has never joined does not connect, so its deletion must not wait for the pub.
    account.subscribe(() => account.isLeaving && notes.isUnused && account.noteRemoval())
    account.tab.status.subscribe(() => queueMicrotask(() => this.#followPub()))
    account.graph.subscribe(() => queueMicrotask(() => this.#unfollowRemoved()))
  }

  /** Whether the user has joined with this account, or has brought it from another device or an older version. */
  get isChosen(): boolean {
    const { notes, keys, net, isLeaving } = this.account
    if (isLeaving && !notes.isUnused) return true
    return !notes.isForOtherNets(net) && (notes.get('pass') !== null || notes.get('use') === 'chosen' || !canExport(keys))
  }

  /** Whether the pub is connected, and its list of members is in reach. */
  get hasJoined(): boolean {
    return this.#pub !== null && this.account.graph.value.get(this.#pub) === 1
  }

  /** Call it with each new session of the account. */
  open({ node, store }: Session): void {
    this.#pub = null
    this.#restoreNotes()
    queueMicrotask(() => this.#unfollowRemoved())
    node.on('connect', (host) => {
      this.#pub = identityOf(host)
      queueMicrotask(() => this.#followPub())
      void this.#checkIn()
    })
    // The node redials with a growing pause, so that paces the logins too.
    node.on('backoff', () => {
      this.#pub = null
      void this.#checkIn()
    })
    store.on('change', ({ name }) => {
      if (name === `${this.#pub}/invitation`) void this.#checkIn()
      if (name === `${this.#pub}/blocks`) queueMicrotask(() => this.#unfollowRemoved())
    })
    if (!this.isChosen) return
    // The pub would refuse a new member's connection before the first login.
    if (this.account.notes.get('pass') === null) void this.#checkIn().then(() => this.#connect())
    else this.#connect()
  }

  /** Joins with the invitation that this browser has. Rejects if the pub refuses or is away, and the account stays unchosen. */
  async join(): Promise<void> {
    this.#isJoining = true
    await this.#fetchPass().finally(() => this.#isJoining = false)
    this.#connect()
    this.onChange()
  }

  isPub(identity: string): boolean {
    return this.#pubs?.has(identity) ?? false
  }

  isMember(identity: string): boolean {
    return this.#isListed('friends', identity)
  }

  /** Whether the operator has removed a person. */
  isRemoved(identity: string): boolean {
    return this.#isListed('blocks', identity)
  }

  #isListed(list: string, identity: string): boolean {
    const store = this.account.session?.store
    return this.#pubs?.values().some((pub) => store?.use(set, `${String(pub)}/${list}`).has(identity)) ?? false
  }

  /** The pubs that this person's devices follow: one, unless the pub has just got a new key. */
  get #pubs() {
    const { session, identity } = this.account
    return session?.store.use(set, `${identity}/pubs`)
  }

  /** A crash can lose the last minute of localStorage. But only an account that was chosen has met a pub. */
  #restoreNotes(): void {
    if (this.isChosen || this.#pubs?.size === 0) return
    this.account.notes.set('use', 'chosen')
    this.account.notes.addNet(this.account.net)
  }

  #connect(): void {
    this.account.session?.node.connect('/gossip')
  }

  async #fetchPass(): Promise<void> {
    const { account } = this
    const { pass, invitationLink } = await this.login.json<{ pass: string; invitationLink: string }>('/club/me')
    if (!account.isLeaving && !account.isDeleted) {
      account.notes.set('pass', pass)
      account.notes.addNet(account.net)
    }
    this.invitationLink = invitationLink
    this.refusal = null
  }

  async #checkIn(): Promise<void> {
    try {
      await this.#fetchPass()
    } catch (error) {
      if (!(error instanceof Refusal)) return // The pub is away, and the status says so.
      this.invitationLink = null
      this.refusal = error
      if (error.status === statuses.gone) this.account.noteRemoval()
    }
    this.onChange()
  }

  /**
   * A follow would keep a removed member's posts in the feeds of this person and of their
   * followers. So a member sees those posts until each friend who follows the removed member has
   * connected.
   */
  #unfollowRemoved(): void {
    const { session, graph, isLeaving } = this.account
    if (session === null || isLeaving) return
    const removed = [...graph.value].filter(([identity, hops]) => hops === 1 && this.isRemoved(identity))
    for (const [identity] of removed) graph.unfollow(identity)
  }

  /** A pub that has lost its key returns as a new identity. The old one's list must not keep removed members in reach. */
  #followPub(): void {
    const [{ graph, isLeaving }, pub, pubs] = [this.account, this.#pub, this.#pubs]
    if (pubs === undefined || pub === null || isLeaving) return
    if (graph.value.get(pub) !== 1) graph.follow(pub)
    if (!pubs.has(pub)) pubs.add(pub)
    for (const former of pubs.values().filter((one) => one !== pub)) {
      graph.unfollow(String(former))
      pubs.delete(former)
    }
  }
}
