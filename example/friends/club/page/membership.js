/**
 * Makes an account a member of the club: logs in with the invitation, and follows the pub.
 *
 * The pub follows every member. So whoever follows the pub has the whole club within two hops.
 */
import { set } from 'pull-gossip/kinds'
import { identityOf } from 'pull-gossip/signed'
import { Login, Refusal, statuses } from '../shared/login.js'

export class Membership {
  /** Why the pub does not let this person in, or null. */
  refusal = null
  /** The link for new members. Null until the pub has answered. */
  invitationLink = null
  #account
  #onChange
  /** The identity that the pub has proven. Null while it is not connected. */
  #pub = null

  constructor(account, onChange) {
    const { keys, identity, net } = this.#account = account
    this.#onChange = onChange
    const proofs = () => ({ invitation: localStorage.getItem('invitation'), pass: localStorage.getItem(`pass ${identity}`) })
    this.login = new Login({ keys, identity, net, origin: location.origin, proofs })
    account.tab.status.subscribe(() => queueMicrotask(() => this.#followPub()))
    account.graph.subscribe(() => queueMicrotask(() => this.#unfollowRemoved()))
  }

  /** Whether the pub is connected, and its list of members is in reach. */
  get hasJoined() {
    return this.#account.graph.value.get(this.#pub) === 1
  }

  /** Call it with each new session of the account. */
  open({ node, store }) {
    this.#pub = null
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
    // The pub would refuse a new member's connection before the first login.
    const isNew = localStorage.getItem(`pass ${this.#account.identity}`) === null
    if (isNew) void this.#checkIn().then(() => this.#account.session?.node === node && node.connect('/gossip'))
    else node.connect('/gossip')
  }

  isPub(identity) {
    return this.#pubs?.has(identity) ?? false
  }

  /** Whether the operator has removed a person. */
  isRemoved(identity) {
    return this.#pubs?.values().some((pub) => this.#account.session.store.use(set, `${pub}/blocks`).has(identity)) ?? false
  }

  /** The pubs that this person's devices follow: one, unless the pub has just got a new key. */
  get #pubs() {
    const { session, identity } = this.#account
    return session?.store.use(set, `${identity}/pubs`)
  }

  async #checkIn() {
    try {
      const { pass, invitationLink } = await this.login.json('/club/me')
      if (!this.#account.isLeaving && !this.#account.isDeleted) localStorage.setItem(`pass ${this.#account.identity}`, pass)
      this.invitationLink = invitationLink
      this.refusal = null
    } catch (error) {
      if (!(error instanceof Refusal)) return // The pub is away, and the status says so.
      this.invitationLink = null
      this.refusal = error
      if (error.status === statuses.gone) this.#account.noteRemoval()
    }
    this.#onChange()
  }

  /** A follow would keep a removed member's posts in the feeds of this person and of their followers. */
  #unfollowRemoved() {
    const { session, graph, isLeaving } = this.#account
    if (session === null || isLeaving) return
    const removed = [...graph.value].filter(([identity, hops]) => hops === 1 && this.isRemoved(identity))
    for (const [identity] of removed) graph.unfollow(identity)
  }

  /** A pub that has lost its key returns as a new identity. The old one's list must not keep removed members in reach. */
  #followPub() {
    const { session, graph, isLeaving } = this.#account
    if (session === null || this.#pub === null || isLeaving) return
    const pubs = this.#pubs
    if (graph.value.get(this.#pub) !== 1) graph.follow(this.#pub)
    if (!pubs.has(this.#pub)) pubs.add(this.#pub)
    for (const former of pubs.values().filter((pub) => pub !== this.#pub)) {
      graph.unfollow(former)
      pubs.delete(former)
    }
  }
}
