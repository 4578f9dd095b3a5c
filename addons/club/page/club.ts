/**
 * Implements `Club`, an app's one handle on the account, its membership and its photos.
 */
import { subscribeUntil, type Ending, type Subscribe } from '../../../lib/base/abort.js'
import { Listeners } from '../../../lib/base/emitter.js'
import { check, text } from '../../../lib/base/option-rules.js'
import { inspect } from '../../../lib/base/inspectable.js'
import { register } from '../../entries/kinds.js'
import type { BasicStore } from '../../entries/browser.js'
import type { FollowGraph, Identity, Signed } from '../../entries/signed.js'
import { Refusal } from '../shared/refusal.js'
import { importAccount, keysInFile, otherAccounts, saveAccount, switchAccount, type ConfirmSwitch } from './account-file.js'
import type { Account, Session } from './account.js'
import { browser } from './browser-types.js'
import { createDeviceLink } from './device-link.js'
import { canExport } from './keys.js'
import { followLink, keptInvitation, linkIn } from './follow-links.js'
import { Membership } from './membership.js'
import { ClubPhotos, notLoaded } from './photos.js'
import type { PubClock } from './pub-clock.js'
import { clubSummaryOf, waiting, type ClubStatus, type Summary } from './status.js'

/** The `value` of a club. */
export type ClubState = {
  /** Null while it loads, while another tab has it, until the user has joined, and once the account is being deleted. */
  readonly store: BasicStore | null
  /** The result of `signed` for `store`, for its `by`. */
  readonly me: Signed | null
  /** Always show the user a sentence for this code. */
  readonly status: ClubStatus
  readonly tone: 'good' | 'waiting' | 'bad'
  /** The cause of a status whose tone is `bad`. Only the message of a `Refusal` is meant for users. */
  readonly error: (Error & { readonly isStorageLost?: true }) | null
  /** Whether this browser has opened an invitation, which `join` needs. */
  readonly hasInvitation: boolean
  /** The link to pass on to new members. Null until the pub has answered. */
  readonly invitationLink: string | null
}

/** A person's club in this page. Create it with `openClub`. It has `value` and `subscribe`, so React's `useValue` takes it. */
export class Club {
  readonly initial: ClubState = { ...waiting('loading'), store: null, me: null, hasInvitation: false, invitationLink: null }
  /** This person's identity. Their rows have it in `$by`. */
  readonly identity: Identity
  /** This person's follows and blocks. */
  readonly graph: FollowGraph
  readonly photos: ClubPhotos
  /** False for an account from before version 0.9.0, whose key cannot be saved or linked. */
  readonly canExport: boolean
  /** @internal */
  readonly account: Account
  /** @internal */
  readonly membership: Membership
  readonly #confirmSwitch: ConfirmSwitch
  readonly #listeners = new Listeners()
  private current = this.initial
  #isDue = false

  /** @internal */
  constructor(account: Account, clock: PubClock, confirmSwitch: ConfirmSwitch) {
    const onChange = (): void => this.#tellSoon()
    this.account = account
    this.identity = account.identity
    this.graph = account.graph
    this.canExport = canExport(account.keys)
    this.membership = new Membership(account, onChange)
    this.photos = new ClubPhotos(account, this.membership, onChange)
    this.#confirmSwitch = confirmSwitch
    let opened: Session | null = null
    account.subscribe(() => {
      const { session } = account
      onChange()
      if (session === null || session === opened) return
      opened = session
      this.membership.open(session)
      this.photos.open(session)
      session.store.on('change', onChange)
      session.node.on('connect', () => void clock.compare())
    })
    account.tab.status.subscribe(onChange)
    account.graph.subscribe(onChange)
  }

  /** @internal Leaves out the account's keys and the invitation link. */
  [inspect](): unknown {
    const { status, tone, error } = this.current
    return { identity: this.identity, value: { status, tone, error } }
  }

  /** A new object after each change of the store or the status. */
  get value(): ClubState {
    return this.current
  }

  /** Adds a listener for changes of `value`, and returns a function that removes it. It needs no `this`. */
  readonly subscribe: Subscribe = (listener: () => void, options?: Ending) =>
    subscribeUntil(null, listener, options, (run) => this.#listeners.add('change', run))

  /**
   * Makes this browser's account a member, with a name that it stores in `IDENTITY/name`. Call it
   * only once the user has said that they are new. Rejects with a `Refusal` if the pub refuses the
   * invitation, and with the browser's error if the pub is away. The status then stays `new`.
   */
  async join(name: string): Promise<void> {
    const { session } = this.account
    check('the name', text, name)
    if (name.trim() === '') throw new Refusal(400, 'Enter your name, so that the others know who you are.', 'no-name')
    if (session === null) throw notLoaded()
    // The name is stored first, so that a page that closes now leaves no member without one.
    session.store.use(register, `${this.identity}/name`).write(name.trim())
    await session.store.settled({ disk: true })
    await this.membership.join()
  }

  /**
   * Says what an identity is to the club. List the keys of `graph.value` that are a `member` to show its people.
   *
   * @throws Refusal `not-loaded` while this tab has no store.
   */
  roleOf(identity: string): 'member' | 'pub' | 'removed' | 'deleted' | 'stranger' {
    const { session } = this.account
    if (session === null) throw notLoaded()
    if (this.membership.isPub(identity)) return 'pub'
    if (this.membership.isRemoved(identity)) return 'removed'
    if (session.photoRows.isAccountDeleted(identity)) return 'deleted'
    return this.membership.isMember(identity) ? 'member' : 'stranger'
  }

  /** Like `fetch`, for the pub's `routes`. Rejects unless the status is 2xx: with a `Refusal` if the pub has answered. */
  fetch(path: string, options?: RequestInit): Promise<Response> {
    return this.membership.login.fetch(path, options)
  }

  /** Follows an invitation or a device link that the user has pasted. It reloads the page, except for a newcomer's invitation. */
  async openLink(pasted: string): Promise<void> {
    const link = linkIn(pasted)
    if (link === null) throw new Refusal(400, 'This is no invitation, and no link from another device.', 'bad-link')
    await this.#reloadIf(async () => {
      const isSwitched = await followLink(link, this.account.user, this.#confirmSwitch)
      return isSwitched || (link.invitation !== undefined && this.membership.isChosen)
    })
    this.#tellSoon()
  }

  /** Resolves with a link that opens this account on another device, once, within ten minutes. */
  deviceLink(): Promise<string> {
    return createDeviceLink(this.account, this.membership.login)
  }

  /** Lets the browser download this account as a file. Whoever has the file can post and delete as this person. */
  saveAccount(): void {
    saveAccount(this.account)
  }

  /** Reloads the page with the account in a file of `saveAccount`. Rejects with a `Refusal` if it is no such file. */
  async openAccountFile(file: Blob): Promise<void> {
    const keys = await keysInFile(file)
    await this.#reloadIf(() => importAccount(this.account.user, keys, this.#confirmSwitch))
  }

  /** Resolves with the accounts that links and files have replaced in this browser. They keep their unsent posts. */
  async otherAccounts(): Promise<Identity[]> {
    return [...(await otherAccounts(this.account.user)).keys()]
  }

  /** Reloads the page with one of `otherAccounts()`. */
  async switchAccount(identity: string): Promise<void> {
    const keys = (await otherAccounts(this.account.user)).get(identity as Identity)
    if (keys === undefined) throw new Refusal(400, 'This browser does not have that account.', 'not-found')
    await this.#reloadIf(() => switchAccount(this.account.user, keys, this.#confirmSwitch))
  }

  /**
   * Deletes the account with its rows and photos, at the pub and on all its devices. The status is
   * `deleting` until the pub has confirmed that. If the page closes first, the next visit goes on.
   */
  deleteAccount(): Promise<void> {
    return this.account.delete()
  }

  async #reloadIf(change: () => Promise<boolean>): Promise<void> {
    await this.account.session?.store.settled({ disk: true })
    if (await change()) browser.location.reload()
  }

  #summary(): Summary {
    const { tab, session, isDeleted, isLeaving } = this.account
    if (isDeleted) return waiting('deleted')
    // A deletion cannot end while the pub refuses the login, so the user must see that refusal.
    if (session !== null && isLeaving && this.membership.refusal === null) return waiting('deleting')
    if (session !== null && !this.membership.isChosen) return waiting('new')
    return clubSummaryOf(tab.status.value, session !== null, this.membership, this.photos.uploads)
  }

  #tellSoon(): void {
    if (this.#isDue) return
    this.#isDue = true
    queueMicrotask(() => {
      this.#isDue = false
      const { isChosen, invitationLink } = this.membership
      const { store = null, me = null } = (isChosen && !this.account.isLeaving ? this.account.session : null) ?? {}
      this.current = { ...this.#summary(), store, me, invitationLink, hasInvitation: keptInvitation() !== null }
      this.#listeners.notify(undefined, 'change', [], (error) => queueMicrotask(() => rethrow(error)))
    })
  }
}

function rethrow(error: unknown): never {
  throw error
}
