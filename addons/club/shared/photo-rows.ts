/**
 * Reads and writes the signed rows that say which photos exist, and which are deleted.
 *
 *     IDENTITY/photos/ID    `{ hash, size }`, and `false` once the photo is deleted (its tombstone)
 *     account-deleted       true for each identity that has deleted its account, with all its photos
 *
 * Only a tombstone deletes a photo. A missing row never does, because a restored pub is missing
 * rows too. A tombstone replaces a larger value, so it can be written when the store is full.
 */
import type { OwnBytes } from '../../../lib/base/base64.js'
import { isObject } from '../../../lib/base/json.js'
import { register } from '../../entries/kinds.js'
import type { BasicStore } from '../../entries/browser.js'
import { isIdentity, type Identity, type Signed } from '../../entries/signed.js'

/** What a post holds for each of its photos. `hash` is the SHA-256 of its `size` bytes. */
export type Photo = { id: string; hash: string; size: number; width?: number; height?: number }

export const photoBytesMax = 2_000_000

export const deletedAccounts = 'account-deleted'

export const isPhotoId = (id: unknown): id is string => typeof id === 'string' && /^[\da-f]{32}$/.test(id)

/**
 * Whether a value describes a photo, for the schema of your posts. It does not check `width` and
 * `height`, which are only the author's word.
 */
export function isPhoto(photo: unknown): photo is Photo {
  if (!isObject(photo)) return false
  const { id, hash, size } = photo
  const isSize = typeof size === 'number' && size > 0 && size <= photoBytesMax
  return isPhotoId(id) && typeof hash === 'string' && /^[\da-f]{64}$/.test(hash) && isSize
}

export const hexOf = (bytes: Uint8Array): string => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')

export async function hashOf(bytes: ArrayBuffer | OwnBytes): Promise<string> {
  return hexOf(new Uint8Array(await crypto.subtle.digest('SHA-256', bytes)))
}

export class PhotoRows {
  readonly #store: BasicStore
  readonly #me: Signed

  /** `me` is the result of `signed` for this store. */
  constructor(store: BasicStore, me: Signed) {
    this.#store = store
    this.#me = me
  }

  /** The photos of this identity that are not deleted. */
  own(): Photo[] {
    const { identity } = this.#me
    const prefix = `${identity}/photos/`
    return this.#store.names(prefix).flatMap(({ name }) => this.get(identity, name.slice(prefix.length)) ?? [])
  }

  /** A photo as its owner has signed it. Null if the row is missing or a tombstone. */
  get(owner: string, id: string): Photo | null {
    const { value } = this.#rowOf(owner, id)
    const photo: unknown = isObject(value) ? { ...value, id } : null
    return isPhoto(photo) ? photo : null
  }

  add({ id, hash, size }: Photo): void {
    this.#rowOf(this.#me.identity, id).write({ hash, size })
  }

  delete(id: string): void {
    this.#rowOf(this.#me.identity, id).write(false)
  }

  deleteAccount(): void {
    this.#store.use(register, deletedAccounts).write(true)
  }

  isDeleted(owner: string, id: string): boolean {
    return this.#rowOf(owner, id).value === false || this.isAccountDeleted(owner)
  }

  isAccountDeleted(owner: string): boolean {
    return this.#me.by(this.#store.use(register, deletedAccounts)).value.get(owner as Identity) === true
  }

  /** Calls `listener(owner, id)` when a photo's row changes, and without arguments when an account is deleted. */
  watch(listener: (owner?: string, id?: string) => void): void {
    this.#store.on('change', ({ name }) => {
      const [, owner, id] = /^(@.{44}\.ed25519)\/photos\/([\da-f]{32})$/.exec(name) ?? []
      // Any member can write a name that only resembles an identity.
      if (isIdentity(owner)) listener(owner, id)
      else if (name === deletedAccounts) listener()
    })
  }

  #rowOf(owner: string, id: string) {
    return this.#store.use(register, `${owner}/photos/${id}`)
  }
}
