/**
 * Keeps an account's copies of photos in the browser, and fetches those that it lacks.
 */
import { hashOf } from '../shared/photo-rows.js'

/** Of other people's photos, a device keeps this many: those that it has fetched last. */
const othersMax = 2000

/** A photo is always looked up under its post's author, so nobody can claim another person's photo. */
export const pathOf = (by, { id, hash }) => `/club/photo?${new URLSearchParams({ by, id, hash })}`

export class PhotoCache {
  #identity
  #login

  constructor(identity, login) {
    this.#identity = identity
    this.#login = login
  }

  /** Resolves with a Blob, or with undefined. */
  async get(by, photo) {
    const response = await caches.match(pathOf(by, photo), { cacheName: `photos ${this.#identity}` })
    return response?.blob()
  }

  async put(by, photo, blob) {
    const cache = await this.#open()
    await cache.put(pathOf(by, photo), new Response(blob))
  }

  async delete(by, photo) {
    const cache = await this.#open()
    await cache.delete(pathOf(by, photo))
  }

  /** Resolves with a photo from this device, or else from the pub. Rejects if the pub sends other bytes. */
  async load(by, photo) {
    const kept = await this.get(by, photo)
    if (kept !== undefined) return kept
    const blob = await readAtMost(await this.#login.fetch(pathOf(by, photo)), photo.size)
    if (blob.size !== photo.size || await hashOf(await blob.arrayBuffer()) !== photo.hash)
      throw new Error('The photo is damaged.')
    await this.put(by, photo, blob).catch(() => {}) // A full device can still show it.
    return blob
  }

  /** Drops the photos for which `isGone(by, id)` is true, and other people's beyond the limit. */
  async sweep(isGone) {
    const cache = await this.#open()
    let others = 0
    for (const request of [...await cache.keys()].reverse()) {
      const { by, id } = Object.fromEntries(new URL(request.url).searchParams)
      const isOwn = by === this.#identity
      if (isGone(by, id) || (!isOwn && others === othersMax)) await cache.delete(request)
      else if (!isOwn) others += 1
    }
  }

  #open() {
    return caches.open(`photos ${this.#identity}`)
  }
}

/** The type is fixed, because a browser would run the scripts in an SVG or HTML file. */
async function readAtMost({ body }, bytesMax) {
  const chunks = []
  let size = 0
  function write(chunk) {
    size += chunk.length
    if (size > bytesMax) throw new Error('The photo is larger than its post says.')
    chunks.push(chunk)
  }
  await body.pipeTo(new WritableStream({ write }))
  return new Blob(chunks, { type: 'image/jpeg' })
}
