/**
 * Sends this person's photos to the pub.
 *
 * After each connection it asks which of them the pub has, and sends the others. So new photos and
 * those that a restored pub has lost take the same way. The outbox only remembers, for the status
 * while offline, which photos the pub is known to lack.
 */
import { Refusal, statuses } from '../shared/login.js'
import { OneAtATime } from './one-at-a-time.js'
import { pathOf } from './photo-cache.js'

const retryMs = 15_000

export class PhotoUploads {
  /** Why the last attempt has failed, or null. */
  error = null
  #account
  #login
  #cache
  #onChange
  #sending
  #fetching = new OneAtATime(() => this.#fetchOwn())
  #atPub = new Set()
  #retry

  constructor(account, login, cache, onChange) {
    this.#account = account
    this.#login = login
    this.#cache = cache
    this.#onChange = onChange
    this.#sending = new OneAtATime(() => this.#attempt(), onChange)
    let wasSaved = false
    account.tab.status.subscribe(() => {
      const { saved } = account.tab.status.value
      // The pub may just have got a deletion, which frees space.
      if (saved && !wasSaved && this.error !== null) this.request()
      wasSaved = saved
    })
  }

  /** Whether the pub is being asked or sent to. */
  get isBusy() {
    return this.#sending.isRunning
  }

  /** The number of photos that only this device has. */
  get waiting() {
    const { session, identity } = this.#account
    return this.#outbox.filter((id) => !session?.photoRows.isDeleted(identity, id)).length
  }

  /** Call it with each new session of the account. */
  open({ node, photoRows }) {
    node.on('connect', () => this.request())
    photoRows.watch((owner) => owner === this.#account.identity && this.request())
  }

  request() {
    this.#sending.request()
    this.#onChange()
  }

  setWaiting(id, isWaiting) {
    const others = this.#outbox.filter((other) => other !== id)
    this.#outbox = isWaiting ? [...others, id] : others
  }

  get #outbox() {
    return JSON.parse(localStorage.getItem(`outbox ${this.#account.identity}`) ?? '[]')
  }

  set #outbox(ids) {
    localStorage.setItem(`outbox ${this.#account.identity}`, JSON.stringify(ids))
  }

  async #attempt() {
    const { session, tab, isLeaving } = this.#account
    clearTimeout(this.#retry)
    if (session === null || isLeaving || !tab.status.value.connected) return
    this.error = await this.#sendMissing(session.photoRows).then(() => null, (error) => error)
    if (this.error !== null) this.#retry = setTimeout(() => this.request(), retryMs)
    this.#fetching.request()
  }

  async #sendMissing(rows) {
    const { identity } = this.#account
    const [photos, wasWaiting] = [rows.own(), this.#outbox]
    this.#atPub = new Set(await this.#login.json('/club/photos'))
    const missing = []
    for (const photo of photos) {
      if (!this.#atPub.has(photo.id) && await this.#cache.get(identity, photo) !== undefined) missing.push(photo)
    }
    const addedMeanwhile = this.#outbox.filter((id) => !wasWaiting.includes(id))
    this.#outbox = [...missing.map(({ id }) => id), ...addedMeanwhile]
    const refusals = []
    for (const photo of missing) refusals.push(...await this.#send(photo))
    if (refusals.length > 0) throw refusals[0]
  }

  /** Resolves with a list of the pub's refusal, if there was one, so that the other photos are still sent. */
  async #send(photo) {
    const { identity } = this.#account
    try {
      const body = await this.#cache.get(identity, photo)
      if (body !== undefined) await this.#login.fetch(pathOf(identity, photo), { method: 'PUT', body })
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      if (error.status !== statuses.gone) return [error]
    }
    this.setWaiting(photo.id, false)
    this.#onChange()
    return []
  }

  /** Fetches the photos from this person's other devices, so that each device can refill the pub. */
  async #fetchOwn() {
    const { session, identity } = this.#account
    for (const photo of session?.photoRows.own() ?? []) {
      const isWanted = this.#atPub.has(photo.id) && !this.#account.isLeaving
      if (isWanted) await this.#cache.load(identity, photo).catch(() => {}) // The next connection tries again.
    }
  }
}
