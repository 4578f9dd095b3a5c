/**
 * Opens a person's account in this browser, in the tab that is in use, and deletes it.
 */
import { bounds, deleteAll, keepNode } from 'pull-gossip/browser'
import { register, set } from 'pull-gossip/kinds'
import { followGraph, signed } from 'pull-gossip/signed'
import { PhotoRows } from '../shared/photo-rows.js'
import { canExport, deleteKeys, event, identityOfKeys, keptKeys } from './keys.js'

/**
 * `user` tells apart people who share a browser. `sharedPrefixes` are those of the app's names that
 * do not begin with an identity, such as `likes/`: deleting the account must clear them too.
 */
export async function openAccount({ user = 'me', ...options }) {
  const keys = await keptKeys(user)
  return new Account({ ...options, user, keys, identity: await identityOfKeys(keys) })
}

class Account {
  /** The `node`, its `store`, `me` (the result of `signed`) and `photoRows`. Null while this tab has no node. */
  session = null
  isDeleted = false
  #label
  #sharedPrefixes
  /** The session that is deleting the account, and a function that ends its wait for the pub. */
  #deleting = null
  #skipPub
  #isPubSkipped = new Promise((resolve) => this.#skipPub = resolve)
  #listeners = new Set()

  constructor({ net, user, keys, identity, membersMax = 500, sharedPrefixes = [], limits, now, onWarning }) {
    Object.assign(this, { net, user, keys, identity })
    // Each account has its own journal. That of an account from before 0.9.0 is named after the user.
    this.#label = canExport(keys) ? identity : user
    this.#sharedPrefixes = sharedPrefixes
    // The first hop leads to the pub, and the second to all its members.
    this.graph = followGraph({ hops: 2, reachMax: membersMax, onWarning })
    let me
    this.tab = keepNode(`${net} ${this.#label}`, async () => {
      me = await signed({ keys, follow: this.graph })
      return { signed: me, net, kinds: [register, set], newestFirst: true, parts: { bounds }, limits, now }
    })
    this.tab.subscribe(() => this.#open(this.tab.value, me))
  }

  get isLeaving() {
    return localStorage.getItem(`leaving ${this.#label}`) !== null
  }

  /** Calls a listener when `session`, `isLeaving` or `isDeleted` has changed. The caller connects each session's node. */
  subscribe(listener) {
    this.#listeners.add(listener)
  }

  /** Deletes the account, with its posts and photos. If the page closes first, the next visit goes on. */
  async delete() {
    const { session } = this
    localStorage.setItem(`leaving ${this.#label}`, 'true')
    if (session === null || session === this.#deleting) return
    this.#deleting = session
    this.#tell()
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

  /** Call when the pub has removed this person. It has deleted everything then, and confirms nothing. */
  noteRemoval() {
    this.#skipPub()
  }

  #open(node, me) {
    const session = this.session = node && { node, store: node.store, me, photoRows: new PhotoRows(node.store, me) }
    this.#tell()
    if (session === null) return
    // Another device of this person may delete the account.
    const goOnLeaving = () => (this.isLeaving || session.photoRows.isAccountDeleted(this.identity)) && void this.delete()
    session.photoRows.watch((owner) => owner === undefined && queueMicrotask(goOnLeaving))
    goOnLeaving()
  }

  /** Only these keys can delete the posts, so they stay until the pub has the deletions. */
  async #deleteAtPub({ node, store, photoRows }) {
    const deleteRows = async () => {
      for (const prefix of [...this.#sharedPrefixes, `${this.identity}/`]) await deleteAll(store, { prefix })
    }
    try {
      photoRows.deleteAccount()
    } catch (error) {
      if (error.code !== 'ERR_FULL') throw error
      await deleteRows()
      photoRows.deleteAccount()
    }
    await deleteRows()
    await node.ready()
    await deleteRows() // The pub may have had posts from another device.
    await store.settled({ disk: true, peers: 1 })
  }

  async #deleteHere() {
    await this.tab.close()
    await event(indexedDB.deleteDatabase(`pull-gossip ${this.net} ${this.#label}`), 'success')
    await caches.delete(`photos ${this.identity}`)
    await deleteKeys(this.user, this.keys)
    for (const key of Object.keys(localStorage)) if (key.endsWith(` ${this.identity}`)) localStorage.removeItem(key)
    localStorage.removeItem(`follows ${this.#label}`) // Versions 0.6.0 and 0.7.0 stored this.
    localStorage.removeItem(`leaving ${this.#label}`)
  }

  #tell() {
    for (const listener of this.#listeners) listener()
  }
}
