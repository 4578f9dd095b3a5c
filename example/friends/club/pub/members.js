/**
 * Decides who is a member of the club: the pub follows its members, and blocks those who were removed.
 *
 * The follows, the blocks and the version of the invitation are signed rows of the pub, which every
 * member's device holds too. So a pub that is restored from an old backup gets them back.
 */
import { createHmac, randomUUID } from 'node:crypto'
import { signBytes, verifyBytes } from 'pull-gossip/signed'
import { Refusal, statuses } from '../shared/login.js'
import { areSame } from './logins.js'

export class Members {
  #settings

  constructor({ store, graph, keys, net, firstInvitation, membersMax }) {
    this.#settings = { store, graph, keys, net, firstInvitation, membersMax }
  }

  /** The secret in the invitation link. Its version is public, but only the pub can derive it from that. */
  get invitation() {
    const { keys, firstInvitation } = this.#settings
    const version = this.#invitationVersion.value
    if (version === undefined) return firstInvitation
    return createHmac('sha256', keys.private).update(`invitation ${firstInvitation} ${version}`).digest('base64url').slice(0, 22)
  }

  has(identity) {
    return this.#settings.graph.value.get(identity) >= 0
  }

  isRemoved(identity) {
    return this.#settings.graph.value.get(identity) === -1
  }

  /** Throws a `Refusal` unless an identity is a member at this moment. */
  check(identity) {
    if (this.isRemoved(identity)) throw new Refusal(statuses.gone, 'You were removed from this club.')
    if (this.has(identity)) return
    throw new Refusal(statuses.notMember, 'This club needs a valid invitation. Ask a member for the link, and open it here.')
  }

  /** Lists the members, with the names that they have stored in `IDENTITY/name`. */
  list() {
    const { store, graph } = this.#settings
    return [...graph.value].filter(([, hops]) => hops === 1).map(([identity]) => {
      const { value } = store.register(`${identity}/name`)
      return { identity, name: typeof value === 'string' ? value.trim().slice(0, 40) : '' }
    })
  }

  /** Makes an identity a member if it has the invitation or a pass. Rejects with a `Refusal` if it is none. */
  async admit(identity, { invitation, pass }) {
    const { store, graph, keys, membersMax } = this.#settings
    const hasPass = await verifyBytes({ identity: keys.id, signature: pass, ...this.#passText(identity) })
    const isInvited = typeof invitation === 'string' && areSame(invitation, this.invitation)
    if (!graph.value.has(identity) && (hasPass || isInvited)) {
      if (this.list().length >= membersMax) {
        throw new Refusal(507, `This club is full. Ask the operator to raise "membersMax" (--members-max) above ${membersMax}.`)
      }
      graph.follow(identity)
      await store.settled({ disk: true })
    }
    this.check(identity)
  }

  /** The pub's signed word that it has admitted an identity. With it, a member gets into a pub that has lost its list. */
  passOf(identity) {
    return signBytes({ keys: this.#settings.keys, ...this.#passText(identity) })
  }

  /** Also replaces the invitation, because the removed person could use it under a new identity. */
  async remove(identity) {
    this.#settings.graph.block(identity)
    await this.replaceInvitation()
  }

  async replaceInvitation() {
    this.#invitationVersion.write(randomUUID())
    await this.#settings.store.settled({ disk: true })
  }

  get #invitationVersion() {
    const { store, keys } = this.#settings
    return store.register(`${keys.id}/invitation`)
  }

  #passText(identity) {
    return { net: this.#settings.net, purpose: 'club pass', bytes: Buffer.from(identity) }
  }
}
