/**
 * Decides who is a member of the club. All that it knows is in signed rows of the pub:
 *
 *     PUB/friends            its follows: the people whose posts it keeps and forwards
 *     PUB/blocks             those who were removed
 *     PUB/unconfirmed        authors from a club of 0.8.0 who have not shown the invitation since
 *     PUB/joined/IDENTITY    when a person was admitted
 *     PUB/invitation         the version of the invitation
 *
 * A member is followed, and not unconfirmed. Every member's device holds these rows too, so a pub
 * that is restored from an old backup gets them back.
 */
import { createHmac, randomBytes, randomUUID } from 'node:crypto'
import type { Store } from '../../../index.js'
import { warn } from '../../../lib/base/warn.js'
import { signBytes, verifyBytes, type FollowGraph, type Identity, type SsbKeys } from '../../entries/signed.js'
import { Refusal, statuses } from '../shared/refusal.js'
import { areSame } from './compare-secrets.js'
import { readValue, removeValue } from './data-folder.js'

type Settings = {
  store: Store
  graph: FollowGraph
  keys: SsbKeys
  net: string
  folder: string
  firstInvitation: string
  membersMax: number
}

/** `joinedAt` is null for those who joined up to version 0.9.0. */
export type Listed = { identity: Identity; name: string; joinedAt: number | null; isUnconfirmed: boolean }

/** Markdown and messengers take `_` for emphasis, or leave it out of a link. */
const isPlain = (invitation: string): boolean => /^[A-Za-z\d]+$/.test(invitation)

export function newFirstInvitation(): string {
  const invitation = randomBytes(16).toString('base64url')
  return isPlain(invitation) ? invitation : newFirstInvitation()
}

export class Members {
  /** True from a restore until `reopen`. Nobody can join meanwhile, because the backup may have missed a removal. */
  #isClosedToNewcomers: boolean

  constructor(private readonly settings: Settings) {
    this.#isClosedToNewcomers = readValue(settings.folder, 'restored') !== undefined
    const remedy = 'Repeat each "remove" that you ran after the backup, and then run "new-invitation".'
    if (this.#isClosedToNewcomers) warn(`The club was restored from a backup, so nobody can join it yet. ${remedy}`)
  }

  /** The secret in the invitation link. Its version is public, but only the pub can derive it from that. */
  get invitation(): string {
    const version = this.#row('invitation').value
    return typeof version === 'string' ? this.#invitationOf(version) : this.settings.firstInvitation
  }

  isInvitation(given: unknown): boolean {
    return !this.#isClosedToNewcomers && typeof given === 'string' && areSame(given, this.invitation)
  }

  /** Whether an identity is a member, or the pub itself, as which the operator logs in. */
  has(identity: Identity): boolean {
    return (this.#hopsTo(identity) ?? -1) >= 0 && !this.#unconfirmed.has(identity)
  }

  /** Whether an identity is in the list, or was removed. */
  isKnown(identity: Identity): boolean {
    return this.#hopsTo(identity) !== undefined
  }

  isRemoved(identity: Identity): boolean {
    return this.#hopsTo(identity) === -1
  }

  /** Throws a `Refusal` unless an identity is a member at this moment. */
  check(identity: Identity): void {
    if (this.isRemoved(identity)) throw new Refusal(statuses.gone, 'You were removed from this club.', 'removed')
    if (this.has(identity)) return
    if (this.#isClosedToNewcomers)
      throw new Refusal(409, 'This club was restored from a backup. You can enter once its operator has reopened it.', 'restored')
    const message = 'This club needs a valid invitation. Ask a member for the link, and open it here.'
    throw new Refusal(statuses.notMember, message, 'uninvited')
  }

  /** Lists everybody whom the pub follows, the latest to join last, with the names in `IDENTITY/name`. */
  list(): Listed[] {
    const listed = this.#followed().map((identity) => {
      const [name, joinedAt] = [this.settings.store.register(`${identity}/name`).value, this.#row(`joined/${identity}`).value]
      return {
        identity,
        name: typeof name === 'string' ? name.trim().slice(0, 40) : '',
        joinedAt: typeof joinedAt === 'number' ? joinedAt : null,
        isUnconfirmed: this.#unconfirmed.has(identity)
      }
    })
    return listed.sort((a, b) => (a.joinedAt ?? 0) - (b.joinedAt ?? 0))
  }

  /** Whether `admit` would leave an identity a member. */
  canAdmit(identity: Identity): boolean {
    const hops = this.#hopsTo(identity)
    return hops === undefined ? this.#followed().length < this.settings.membersMax : hops >= 0
  }

  /**
   * Makes an identity a member, unless it was removed or nobody can join. The caller has checked its
   * invitation or its pass. A pass is not `isNew`: its date returns with the rows that a restored pub has lost.
   */
  async admit(identity: Identity, { isNew }: { isNew: boolean }): Promise<void> {
    const { store, graph, membersMax } = this.settings
    if (this.#isClosedToNewcomers || this.has(identity) || this.isRemoved(identity)) return
    if (!this.canAdmit(identity)) {
      const message = `This club is full. Ask the operator to raise "membersMax" (--members-max) above ${membersMax}.`
      throw new Refusal(507, message, 'club-full')
    }
    if (isNew) this.#row(`joined/${identity}`).write(store.now())
    graph.follow(identity)
    if (this.#unconfirmed.has(identity)) this.#unconfirmed.delete(identity)
    await store.settled({ disk: true })
  }

  /**
   * Keeps forwarding the posts in a journal of 0.8.0, whose pub had no list. That pub shut people out
   * by replacing the invitation, so having posts does not make their author a member.
   */
  keepFormerAuthors(): void {
    const { graph } = this.settings
    for (const identity of graph.strays().keys()) {
      this.#unconfirmed.add(identity) // This comes first, so that no crash leaves only the follow.
      graph.follow(identity)
    }
  }

  /** The pub's signed word that it has admitted an identity. With it, a member gets into a pub that has lost its list. */
  passOf(identity: Identity): Promise<string> {
    return signBytes({ keys: this.settings.keys, ...this.#passText(identity) })
  }

  isPassOf(identity: Identity, pass: unknown): Promise<boolean> {
    return verifyBytes({ identity: this.settings.keys.id, signature: pass, ...this.#passText(identity) })
  }

  /** Also replaces the invitation, because the removed person could use it under a new identity. */
  async remove(identity: Identity): Promise<void> {
    this.settings.graph.block(identity)
    await this.replaceInvitation()
  }

  async replaceInvitation(): Promise<void> {
    let version = randomUUID()
    while (!isPlain(this.#invitationOf(version))) version = randomUUID()
    this.#row('invitation').write(version)
    await this.settings.store.settled({ disk: true })
  }

  /** Lets people join again after a restore. */
  reopen(): void {
    removeValue(this.settings.folder, 'restored')
    this.#isClosedToNewcomers = false
  }

  /** Calls a listener when somebody may have stopped being a member, before the store sends anything more. */
  watch(listener: () => void): void {
    const { store, graph, keys } = this.settings
    graph.subscribe(listener)
    // The graph tells of a block that a device brings to a restored pub only after a pause.
    store.on('change', ({ name }) => {
      if (name === `${keys.id}/blocks` || name === `${keys.id}/unconfirmed`) listener()
    })
  }

  #invitationOf(version: string): string {
    const { keys, firstInvitation } = this.settings
    return createHmac('sha256', keys.private).update(`invitation ${firstInvitation} ${version}`).digest('base64url').slice(0, 22)
  }

  #hopsTo(identity: Identity): number | undefined {
    return this.settings.graph.value.get(identity)
  }

  #followed(): Identity[] {
    return [...this.settings.graph.value].filter(([, hops]) => hops === 1).map(([identity]) => identity)
  }

  get #unconfirmed() {
    return this.settings.store.set(`${this.settings.keys.id}/unconfirmed`)
  }

  #row(name: string) {
    return this.settings.store.register(`${this.settings.keys.id}/${name}`)
  }

  #passText(identity: Identity) {
    return { net: this.settings.net, purpose: 'club pass', bytes: Buffer.from(identity) }
  }
}
