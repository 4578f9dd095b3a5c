/**
 * Opens a person's account in this browser, in the tab that is in use, and deletes it.
 */
import type { GivenLimits } from '../../../index.js'
import { isGossipError } from '../../../lib/base/errors.js'
import { register, set } from '../../entries/kinds.js'
import { bounds, keepNode, type BasicStore, type KeptNode, type SmallNode } from '../../entries/browser.js'
import { followGraph, signed } from '../../entries/signed.js'
import type { FollowGraph, FollowWarning, Identity, Keys, Signed } from '../../entries/signed.js'
import { PhotoRows } from '../shared/photo-rows.js'
import { browser, event } from './browser-types.js'
import { canExport, deleteKeys, identityOfKeys, keptKeys } from './keys.js'
import { LocalStorageNotes } from './local-storage-notes.js'
import { deleteOwnValues } from './own-values.js'
import { deletePhotosWithRows } from './row-photos.js'

/** `ClubOptions` describes these. */
export type AccountOptions = {
  net: string
  user?: string | undefined
  membersMax?: number | undefined
  limits?: GivenLimits | undefined
  onWarning?: ((warning: FollowWarning) => void) | undefined
  now?: (() => number) | undefined
}

export type Session = { node: SmallNode; store: BasicStore; me: Signed; photoRows: PhotoRows }

export async function openAccount({ user = 'me', ...options }: AccountOptions): Promise<Account> {
  const keys = await keptKeys(user)
  return new Account(options, user, keys, await identityOfKeys(keys))
}

export class Account {
  readonly net: string
  readonly notes: LocalStorageNotes
  readonly graph: FollowGraph
  readonly tab: KeptNode
  /** Null while this tab has no node. */
  session: Session | null = null
  isDeleted = false
  readonly #label: string
  /** The session that is deleting the account, and its work. */
  #deleting: { session: Session; done: Promise<void> } | null = null
  /** Ends a deletion's wait for the pub. */
  #skipPub = (): void => {}
  readonly #isPubSkipped = new Promise<void>((resolve) => this.#skipPub = resolve)
  readonly #listeners = new Set<() => void>()

  constructor(options: AccountOptions, readonly user: string, readonly keys: Keys, readonly identity: Identity) {
    const { net, membersMax = 500, limits, now, onWarning } = options
    this.net = net
    this.notes = new LocalStorageNotes(identity)
    // Each account has its own journal. That of an account from before 0.9.0 is named after the user.
    this.#label = canExport(keys) ? identity : user
    // The first hop leads to the pub, and the second to all its members.
    this.graph = followGraph({ hops: 2, reachMax: membersMax, onWarning })
    let me: Signed
    this.tab = keepNode(`${net} ${this.#label}`, async () => {
      me = await signed({ keys, follow: this.graph })
      // The pub refuses rows from its future. Those that it took while its clock was fast must still show.
      return { signed: me, net, kinds: [register, set], newestFirst: true, parts: { bounds }, stamps: 'any', limits, now }
    })
    this.tab.subscribe(() => this.#open(this.tab.value, me))
  }

  get isLeaving(): boolean {
    return browser.localStorage.getItem(`leaving ${this.#label}`) !== null
  }

  /** Calls a listener when `session`, `isLeaving` or `isDeleted` has changed. The caller connects each session's node. */
  subscribe(listener: () => void): void {
    this.#listeners.add(listener)
  }

  /** Deletes the account, with all that it has written. If the page closes first, the next visit goes on. */
  async delete(): Promise<void> {
    const { session } = this
    if (this.isDeleted) return
    browser.localStorage.setItem(`leaving ${this.#label}`, 'true')
    if (session !== null && session !== this.#deleting?.session) {
      // The deletion writes, and listeners of those writes may call this again.
      this.#deleting = { session, done: Promise.resolve().then(() => this.#deleteWith(session)) }
    }
    this.#tell()
    await this.#deleting?.done
  }

  /** Call when the pub has nothing of this person, as after a removal. It confirms no deletion then. */
  noteRemoval(): void {
    this.#skipPub()
  }

  #open(node: SmallNode | null, me: Signed): void {
    const session = this.session = node && { node, store: node.store, me, photoRows: new PhotoRows(node.store, me) }
    if (session !== null) deletePhotosWithRows(session.store, this.identity, session.photoRows)
    this.#tell()
    if (session === null) return
    // Another device of this person may delete the account.
    const goOnLeaving = (): void => {
      if (session === this.#deleting?.session) return
      if (this.isLeaving || session.photoRows.isAccountDeleted(this.identity)) void this.delete()
    }
    session.photoRows.watch((owner) => owner === undefined && queueMicrotask(goOnLeaving))
    goOnLeaving()
  }

  async #deleteWith(session: Session): Promise<void> {
    try {
      await Promise.race([this.#deleteAtPub(session), this.#isPubSkipped])
    } catch (error) {
      if (session !== this.session) return // Another tab has taken over, and goes on.
      throw error
    }
    await this.#deleteHere()
    this.isDeleted = true
    this.#tell()
  }

  /** Only these keys can delete the posts, so they stay until the pub has the deletions. */
  async #deleteAtPub({ node, store, photoRows }: Session): Promise<void> {
    const deleteRows = (): Promise<void> => deleteOwnValues(store, this.identity)
    try {
      photoRows.deleteAccount()
    } catch (error) {
      if (!isGossipError(error) || error.code !== 'ERR_FULL') throw error
      await deleteRows()
      photoRows.deleteAccount()
    }
    await deleteRows()
    await connected(this.tab)
    await node.ready()
    await deleteRows() // The pub may have had posts from another device.
    await store.settled({ disk: true, peers: 1 })
  }

  async #deleteHere(): Promise<void> {
    const { indexedDB, caches, localStorage } = browser
    await this.tab.close()
    await event(indexedDB.deleteDatabase(`pull-gossip ${this.net} ${this.#label}`), 'success')
    await caches.delete(`photos ${this.identity}`)
    await deleteKeys(this.user, this.keys)
    this.notes.clear()
    localStorage.removeItem(`follows ${this.#label}`) // Versions 0.6.0 and 0.7.0 stored this.
    localStorage.removeItem(`leaving ${this.#label}`)
  }

  #tell(): void {
    for (const listener of this.#listeners) listener()
  }
}

/** Resolves once a tab is connected. A node that has not been told to dial yet would be `ready` immediately. */
function connected({ status }: KeptNode): Promise<void> {
  return new Promise((resolve) => {
    const stop = status.subscribe(review)
    function review(): void {
      if (!status.value.connected) return
      stop()
      resolve()
    }
    review()
  })
}
