/**
 * Keeps an account's copies of photos in the browser, and fetches them from the pub.
 *
 * The pub still has other people's photos, so those copies give way whenever the device is full.
 */
import { expendable } from '../../common/evictable-caches.js'
import type { Login } from '../shared/login.js'
import { hashOf, type Photo } from '../shared/photo-rows.js'
import { browser, type Cache } from './browser-types.js'

/** Of other people's photos, a device keeps this many: those that it has fetched last. */
const othersMax = 2000

/** A full device drops the older half of them, and at least this many. */
const droppedMin = 10

const cachePrefix = 'photos '

/** A photo is always looked up under its post's author, so nobody can claim another person's photo. */
export const pathOf = (by: string, { id, hash }: Photo): string => `/club/photo?${new URLSearchParams({ by, id, hash })}`

export class PhotoCache {
  constructor(private readonly identity: string, private readonly login: Login) {
    expendable.add(makeRoom)
  }

  async get(by: string, photo: Photo): Promise<Blob | undefined> {
    const response = await browser.caches.match(pathOf(by, photo), { cacheName: cachePrefix + this.identity })
    return response?.blob()
  }

  async put(by: string, photo: Photo, blob: Blob): Promise<void> {
    for (;;) {
      try {
        const kept = await this.#open()
        return await kept.put(pathOf(by, photo), new Response(blob))
      } catch (error) {
        if ((error as Error).name !== 'QuotaExceededError' || !await makeRoom()) throw error
      }
    }
  }

  async delete(by: string, photo: Photo): Promise<void> {
    const kept = await this.#open()
    await kept.delete(pathOf(by, photo))
  }

  /** Resolves with a photo from the pub, and keeps it. Rejects if the pub sends other bytes. */
  async download(by: string, photo: Photo): Promise<Blob> {
    const blob = await readExactly(await this.login.fetch(pathOf(by, photo)), photo.size)
    if (await hashOf(await blob.arrayBuffer()) !== photo.hash) throw new Error('The photo is damaged.')
    await this.put(by, photo, blob).catch(() => {}) // A full device can still show it.
    return blob
  }

  /** Drops the photos that are gone, and other people's beyond the limit. */
  async sweep(isGone: (by: string, id: string) => boolean): Promise<void> {
    const kept = await this.#open()
    let others = 0
    for (const request of [...await kept.keys()].reverse()) {
      const query = new URL(request.url).searchParams
      const [by, id] = [query.get('by') ?? '', query.get('id') ?? '']
      const isOwn = by === this.identity
      if (isGone(by, id) || (!isOwn && others === othersMax)) await kept.delete(request)
      else if (!isOwn) others += 1
    }
  }

  #open(): Promise<Cache> {
    return browser.caches.open(cachePrefix + this.identity)
  }
}

/** Drops older copies of other people's photos, for all accounts of this browser. Resolves with whether it has dropped any. */
async function makeRoom(): Promise<boolean> {
  let hasDropped = false
  try {
    for (const name of (await browser.caches.keys()).filter((one) => one.startsWith(cachePrefix))) {
      const kept = await browser.caches.open(name)
      const others = (await kept.keys()).filter(({ url }) => cachePrefix + new URL(url).searchParams.get('by') !== name)
      for (const request of others.slice(0, Math.max(droppedMin, others.length / 2))) {
        if (await kept.delete(request)) hasDropped = true
      }
    }
  } catch {
    // The write that needs the room reports its own failure.
  }
  return hasDropped
}

/** The type is fixed, because a browser would run the scripts in an SVG or HTML file. */
async function readExactly({ body }: Response, size: number): Promise<Blob> {
  const chunks: Uint8Array<ArrayBuffer>[] = []
  let read = 0
  function write(chunk: Uint8Array<ArrayBuffer>): void {
    read += chunk.length
    if (read > size) throw new Error('The photo is larger than its post says.')
    chunks.push(chunk)
  }
  await body?.pipeTo(new WritableStream({ write }))
  if (read < size) throw new Error('The photo is smaller than its post says.')
  return new Blob(chunks, { type: 'image/jpeg' })
}
