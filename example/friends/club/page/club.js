/**
 * Opens a club in the page: the account, its membership and its photos. An app starts here.
 */
import { openAccount } from './account.js'
import { keysInFile, saveAccount, switchAccount } from './account-file.js'
import { createDeviceLink, keysOfDeviceLink } from './device-link.js'
import { Membership } from './membership.js'
import { Photos } from './photos.js'
import { PubClock } from './pub-clock.js'
import { clubWordsOf } from './status.js'

/** Takes the options of `openAccount`, and `onError`, which gets the error of a device link that does not work. */
export async function openClub({ user = 'me', onError = ({ message }) => alert(message), ...options }) {
  if (!isSecureContext) throw new Error('This page needs HTTPS, or the address localhost.')
  navigator.serviceWorker?.register('/offline.js').catch(() => {}) // Without it, the page loads only online.
  addEventListener('hashchange', () => linkInAddress() !== null && location.reload())
  await followLink(user).catch(onError)
  const clock = new PubClock()
  await clock.start()
  return new Club(await openAccount({ ...options, user, now: clock.now }), clock)
}

function linkInAddress() {
  const link = new URLSearchParams(location.hash.slice(1))
  return link.has('invitation') || link.has('device') ? link : null
}

/** Takes an invitation or an account from the address. Browsers send the part after `#` to no server. */
async function followLink(user) {
  const link = linkInAddress()
  if (link === null) return
  history.replaceState(null, '', location.pathname + location.search)
  // A link at the end of a sentence is often copied with its full stop.
  const secretOf = (name) => /[\w-]*/.exec(link.get(name).trim())[0]
  if (link.has('invitation')) localStorage.setItem('invitation', secretOf('invitation'))
  if (link.has('device')) await switchAccount(user, await keysOfDeviceLink(secretOf('device')))
}

/** A handle, like those of a store: it has `value` and `subscribe`, so React's `useValue` takes it. */
class Club {
  /** `store` is null while it loads, and while another tab has it. Always show `status` to the user. */
  initial = { store: null, tone: 'waiting', status: 'Loading…' }
  value = this.initial
  #subscriptions = new Set()
  #isDue = false

  constructor(account, clock) {
    const onChange = () => this.#tellSoon()
    this.account = account
    this.identity = account.identity
    this.membership = new Membership(account, onChange)
    this.photos = new Photos(account, this.membership, onChange)
    let opened = null
    account.subscribe(() => {
      const { session } = account
      onChange()
      if (session === null || session === opened) return
      opened = session
      this.membership.open(session)
      this.photos.open(session)
      session.store.on('change', onChange)
      session.node.on('connect', () => clock.compare())
    })
    account.tab.status.subscribe(onChange)
    account.graph.subscribe(onChange)
  }

  /** Calls a listener after changes of the store, the status or a photo. Returns a function that removes it. */
  subscribe = (listener) => {
    const subscription = { listener } // One function may be subscribed twice.
    this.#subscriptions.add(subscription)
    return () => this.#subscriptions.delete(subscription)
  }

  /** Like `fetch`, for the pub's `routes`. Rejects with the route's `Refusal`. */
  fetch(path, options) {
    return this.membership.login.fetch(path, options)
  }

  /** Resolves with a link that opens this account on another device, once, within ten minutes. */
  deviceLink() {
    return createDeviceLink(this.account, this.membership.login)
  }

  saveAccount() {
    saveAccount(this.account)
  }

  /** Asks the user, and reloads the page with the account in a file of `saveAccount`. */
  async openAccountFile(file) {
    await this.switchAccount(await keysInFile(file))
  }

  async switchAccount(keys) {
    await this.account.session?.store.settled({ disk: true })
    if (await switchAccount(this.account.user, keys)) location.reload()
  }

  #tellSoon() {
    if (this.#isDue) return
    this.#isDue = true
    queueMicrotask(() => {
      this.#isDue = false
      const { tab, session } = this.account
      const [tone, status] = clubWordsOf(tab.status.value, session !== null, this.membership, this.photos.uploads)
      this.value = { store: session?.store ?? null, tone, status }
      for (const { listener } of Array.from(this.#subscriptions)) listener()
    })
  }
}
