/**
 * Attaches, shows and deletes photos in the page. A post holds `{ id, hash, size, width, height }` for each.
 */
import { hashOf, hexOf, isPhoto } from '../shared/photo-rows.js'
import { OneAtATime } from './one-at-a-time.js'
import { pathOf, PhotoCache } from './photo-cache.js'
import { PhotoUploads } from './photo-uploads.js'
import { shrink } from './shrink.js'

const [waitMsMin, waitMsMax] = [500, 30_000]

export class Photos {
  #account
  #membership
  #cache
  #onChange
  /** The state of each photo that was asked for, by its path: `{ by, id, url, waitMs, isDue }`. */
  #shown = new Map()
  #sweeping = new OneAtATime(() => this.#sweep())

  constructor(account, membership, onChange) {
    this.#account = account
    this.#membership = membership
    this.#onChange = onChange
    this.#cache = new PhotoCache(account.identity, membership.login)
    this.uploads = new PhotoUploads(account, membership.login, this.#cache, onChange)
    account.graph.subscribe(() => this.#sweeping.request())
  }

  /** Call it with each new session of the account. */
  open(session) {
    const { node, store, photoRows } = session
    this.uploads.open(session)
    photoRows.watch((owner, id) => (owner === undefined || photoRows.isDeleted(owner, id)) && this.#sweeping.request())
    store.on('change', ({ name }) => name.endsWith('/blocks') && this.#sweeping.request())
    node.on('connect', () => {
      for (const shown of this.#shown.values()) shown.waitMs = waitMsMin
    })
    this.#sweeping.request()
  }

  /**
   * Shrinks pictures, stores them on this device, and calls `write(photos)`, which must put them into
   * a post. Resolves once that is on disk, also offline. If anything fails, no photo is kept.
   */
  async attach(files, write, { sideMax = 1600 } = {}) {
    const { identity } = this.#account
    const [photos, added] = [[], []]
    try {
      for (const file of Array.from(files)) photos.push(await this.#keep(file, sideMax))
      for (const photo of photos) {
        this.#session.photoRows.add(photo)
        added.push(photo)
        this.uploads.setWaiting(photo.id, true)
      }
      await write(photos)
    } catch (error) {
      this.delete(added)
      for (const photo of photos) await this.#cache.delete(identity, photo)
      throw error
    }
    await this.#session.store.settled({ disk: true })
  }

  /** Deletes this person's photos at the pub and on all devices. Call it before you delete their post. */
  delete(photos) {
    for (const photo of photos) if (isPhoto(photo)) this.#session.photoRows.delete(photo.id)
  }

  /**
   * Returns the `src` for a photo in a post of the author `by`, or undefined while it is not here.
   * The club calls its subscribers when it is time to ask again.
   */
  urlOf(by, photo) {
    if (!isPhoto(photo) || this.#isGone(by, photo.id)) return undefined
    const path = pathOf(by, photo)
    if (!this.#shown.has(path)) this.#shown.set(path, { by, id: photo.id, waitMs: waitMsMin, isDue: true })
    const shown = this.#shown.get(path)
    if (shown.isDue) void this.#load(shown, photo)
    return shown.url
  }

  get #session() {
    if (this.#account.session === null) throw new Error('Your posts are not loaded in this tab. Try again in a moment.')
    return this.#account.session
  }

  /** Each attachment gets an ID of its own, so that deleting one post cannot take a picture from another. */
  async #keep(file, sideMax) {
    const { blob, width, height } = await shrink(file, sideMax)
    const id = hexOf(crypto.getRandomValues(new Uint8Array(16)))
    const photo = { id, hash: await hashOf(await blob.arrayBuffer()), size: blob.size, width, height }
    await this.#cache.put(this.#account.identity, photo, blob).catch(() => {
      throw new Error('This browser cannot store the photo. Free some space on this device.')
    })
    return photo
  }

  /** A post often arrives before its photo. So this tries again, but only while the page still asks for it. */
  async #load(shown, photo) {
    shown.isDue = false
    try {
      shown.url = URL.createObjectURL(await this.#cache.load(shown.by, photo))
      if (this.#isGone(shown.by, shown.id)) this.#sweeping.request()
    } catch {
      await new Promise((resolve) => setTimeout(resolve, shown.waitMs))
      Object.assign(shown, { isDue: true, waitMs: Math.min(2 * shown.waitMs, waitMsMax) })
    }
    this.#onChange()
  }

  #isGone(by, id) {
    const { session, identity, graph } = this.#account
    if (session?.photoRows.isDeleted(by, id)) return true
    return by !== identity && (graph.value.get(by) === -1 || this.#membership.isRemoved(by))
  }

  async #sweep() {
    if (this.#account.session === null || this.#account.isLeaving) return
    await this.#cache.sweep((by, id) => this.#isGone(by, id))
    for (const [path, { by, id, url }] of this.#shown) {
      if (!this.#isGone(by, id)) continue
      URL.revokeObjectURL(url)
      this.#shown.delete(path)
    }
    this.#onChange()
  }
}
