/**
 * Attaches, shows and deletes photos in the page.
 */
import { isIdentity } from '../../entries/signed.js'
import { hashOf, hexOf, isPhoto, type Photo } from '../shared/photo-rows.js'
import { Refusal } from '../shared/refusal.js'
import type { Account, Session } from './account.js'
import type { PhotoElement } from './browser-types.js'
import type { Membership } from './membership.js'
import { OneAtATime } from './one-at-a-time.js'
import { PhotoCache } from './photo-cache.js'
import { PhotoLoads } from './photo-loads.js'
import { PhotoUploads } from './photo-uploads.js'
import { shrink } from './shrink-photo.js'

/** The photos of a club: `club.photos`. */
export class ClubPhotos {
  /** @internal */
  readonly uploads: PhotoUploads
  readonly #account: Account
  readonly #membership: Membership
  readonly #onChange: () => void
  readonly #kept: PhotoCache
  readonly #loads: PhotoLoads
  readonly #sweeping = new OneAtATime(() => this.#sweep())

  /** @internal */
  constructor(account: Account, membership: Membership, onChange: () => void) {
    this.#account = account
    this.#membership = membership
    this.#onChange = onChange
    this.#kept = new PhotoCache(account.identity, membership.login)
    this.#loads = new PhotoLoads(this.#kept, (by, id) => this.#isGone(by, id) && this.#sweeping.request())
    this.uploads = new PhotoUploads(account, membership.login, this.#kept, onChange)
    account.graph.subscribe(() => this.#sweeping.request())
  }

  /** @internal Call it with each new session of the account. */
  open(session: Session): void {
    const { node, store, photoRows } = session
    this.uploads.open(session)
    photoRows.watch((owner, id = '') => (owner === undefined || photoRows.isDeleted(owner, id)) && this.#sweeping.request())
    store.on('change', ({ name }) => name.endsWith('/blocks') && this.#sweeping.request())
    node.on('connect', () => this.#loads.hurry())
    this.#sweeping.request()
  }

  /**
   * Shrinks pictures to JPEGs, stores them on this device, and calls `write(photos)`, which must put
   * them into a row. Resolves once that is on disk, also offline. If a file is no picture, or `write`
   * throws, it rejects and keeps no photo. `sideMax` bounds the longer side, for example for an avatar.
   */
  async attach(
    files: Iterable<Blob> | ArrayLike<Blob>,
    write: (photos: Photo[]) => unknown,
    { sideMax }: { sideMax?: number | undefined } = {}
  ): Promise<void> {
    const [photos, added]: [Photo[], Photo[]] = [[], []]
    try {
      for (const file of Array.from(files)) photos.push(await this.#keep(file, sideMax))
      for (const photo of photos) {
        this.#session.photoRows.add(photo)
        added.push(photo)
        this.uploads.noteWaiting(photo.id)
      }
      await write(photos)
    } catch (error) {
      this.delete(added)
      for (const photo of photos) await this.#kept.delete(this.#account.identity, photo)
      throw error
    }
    await this.#session.store.settled({ disk: true })
  }

  /** Deletes this person's photos at the pub and on all devices. Deleting their last row does that too. */
  delete(photos: Iterable<Photo>): void {
    for (const photo of photos) if (isPhoto(photo)) this.#session.photoRows.delete(photo.id)
  }

  /**
   * Sets the `src` of an `<img>` once it comes near the screen, and the photo has been loaded and
   * checked. `by` is the `$by` of the photo's row. Give the image a size, or all images count as near.
   * It may be called at each drawing, and ignores `null`, which React passes to a `ref`.
   */
  show(image: PhotoElement | null, by: string | undefined, photo: Photo): void {
    if (image === null) return
    if (this.#canShow(by, photo)) this.#loads.show(image, by, photo)
    else this.#loads.hide(image)
  }

  get #session(): Session {
    const { session } = this.#account
    if (session === null) throw notLoaded()
    return session
  }

  /** Each attachment gets an ID of its own, so that deleting one post cannot take a picture from another. */
  async #keep(file: Blob, sideMax: number | undefined): Promise<Photo> {
    const { blob, width, height } = await shrink(file, sideMax)
    const id = hexOf(crypto.getRandomValues(new Uint8Array(16)))
    const photo = { id, hash: await hashOf(await blob.arrayBuffer()), size: blob.size, width, height }
    await this.#kept.put(this.#account.identity, photo, blob).catch((error: unknown) => {
      // Safari's caches fail in this way once its storage process has ended.
      const remedy = error instanceof TypeError ? 'Reload the page' : 'Free some space on this device'
      throw new Refusal(400, `This browser cannot store the photo. ${remedy}.`, 'device-full')
    })
    return photo
  }

  /** A post's author can write anything in place of a photo. */
  #canShow(by: string | undefined, photo: unknown): by is string {
    return isIdentity(by) && isPhoto(photo) && !this.#isGone(by, photo.id)
  }

  #isGone(by: string, id: string): boolean {
    const { session, identity, graph } = this.#account
    if (!isIdentity(by) || session?.photoRows.isDeleted(by, id) === true) return true
    return by !== identity && (graph.valueSoFar.get(by) === -1 || this.#membership.isRemoved(by))
  }

  async #sweep(): Promise<void> {
    if (this.#account.session === null || this.#account.isLeaving || !this.#membership.isChosen) return
    await this.#kept.sweep((by, id) => this.#isGone(by, id))
    this.#loads.sweep((by, id) => this.#isGone(by, id))
    this.#onChange()
  }
}

export function notLoaded(): Refusal {
  return new Refusal(400, 'Your posts are not loaded in this tab. Try again in a moment.', 'not-loaded')
}
