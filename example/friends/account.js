/**
 * Opens a person's account in this browser, in the tab that is in use, and deletes it.
 */
import { keepNode } from 'pull-gossip/browser'
import { register, set } from 'pull-gossip/kinds'
import { followGraph, signed } from 'pull-gossip/signed'
import { App, net } from './app.js'
import { deleteKeys, event, keptKeys } from './keys.js'

export class Account {
  /** Null while the tab has no node. */
  app = null
  #me
  #user

  /** `onOpen(app)` is called each time that this tab gets the account, and `onDeleted()` once that is gone. */
  constructor(user, { connect, onOpen, onWarning, onDeleted }) {
    this.#user = user
    this.onDeleted = onDeleted
    this.graph = followGraph({ hops: 2, onWarning })
    this.tab = keepNode(`friends ${user}`, async () => {
      this.#me = await signed({ keys: await keptKeys(user), follow: this.graph })
      return { signed: this.#me, net, connect, kinds: [register, set], newestFirst: true }
    })
    this.tab.subscribe(() => {
      this.app = this.tab.value && new App(this.tab.value.store, this.#me)
      if (this.app === null) return
      if (this.isLeaving) return void this.delete()
      onOpen(this.app)
      this.app.importPosts()
    })
  }

  get isLeaving() {
    return localStorage.getItem(`leaving ${this.#user}`) !== null
  }

  /** Deletes the account. If the page closes first, the next visit goes on. */
  async delete() {
    const { app } = this
    localStorage.setItem(`leaving ${this.#user}`, 'true')
    try {
      await app.deleteAccount()
      // Only this key can delete the posts, so it stays until the pub has the deletions.
      await app.store.settled({ disk: true, peers: 1 })
    } catch (error) {
      if (app !== this.app) return // Another tab has taken over, and goes on.
      throw error
    }
    await this.tab.close()
    await event(indexedDB.deleteDatabase(`pull-gossip friends ${this.#user}`), 'success')
    await deleteKeys(this.#user)
    localStorage.removeItem(`follows ${this.#user}`) // Versions 0.6.0 and 0.7.0 stored this.
    localStorage.removeItem(`leaving ${this.#user}`)
    this.onDeleted()
  }
}
