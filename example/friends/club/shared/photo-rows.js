/**
 * Reads and writes the signed rows that say which photos exist, and which are deleted.
 *
 *     IDENTITY/photos/ID    `{ hash, size }`, and `false` once the photo is deleted (its tombstone)
 *     account-deleted       true for each identity that has deleted its account, with all its photos
 *
 * Only a tombstone deletes a photo. A missing row never does, because a restored pub is missing
 * rows too. A tombstone replaces a larger value, so it can be written when the store is full.
 */
import { register } from 'pull-gossip/kinds'

export const photoBytesMax = 2_000_000

const deletedAccounts = 'account-deleted'

export const isPhotoId = (id) => typeof id === 'string' && /^[\da-f]{32}$/.test(id)

/** Whether a value describes a photo. A post's author can write anything into the post. */
export function isPhoto(photo) {
  const { id, hash, size } = photo ?? {}
  return isPhotoId(id) && typeof hash === 'string' && /^[\da-f]{64}$/.test(hash) && size > 0 && size <= photoBytesMax
}

export const hexOf = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
export const hashOf = async (bytes) => hexOf(new Uint8Array(await crypto.subtle.digest('SHA-256', bytes)))

export class PhotoRows {
  #store
  #me

  /** `me` is the result of `signed` for this store. */
  constructor(store, me) {
    this.#store = store
    this.#me = me
  }

  /** The photos of this identity that are not deleted. */
  own() {
    const prefix = `${this.#me.identity}/photos/`
    return this.#store.names(prefix)
      .map(({ name }) => ({ ...this.#store.use(register, name).value, id: name.slice(prefix.length) }))
      .filter(isPhoto)
  }

  add({ id, hash, size }) {
    this.#rowOf(this.#me.identity, id).write({ hash, size })
  }

  delete(id) {
    this.#rowOf(this.#me.identity, id).write(false)
  }

  deleteAccount() {
    this.#store.use(register, deletedAccounts).write(true)
  }

  isDeleted(owner, id) {
    return this.#rowOf(owner, id).value === false || this.isAccountDeleted(owner)
  }

  isAccountDeleted(owner) {
    return this.#me.by(this.#store.use(register, deletedAccounts)).value.get(owner) === true
  }

  /** Calls `listener(owner, id)` when a photo's row changes, and without arguments when an account is deleted. */
  watch(listener) {
    this.#store.on('change', ({ name }) => {
      const [, owner, id] = /^(@.{44}\.ed25519)\/photos\/([\da-f]{32})$/.exec(name) ?? []
      if (owner !== undefined) listener(owner, id)
      else if (name === deletedAccounts) listener()
    })
  }

  #rowOf(owner, id) {
    return this.#store.use(register, `${owner}/photos/${id}`)
  }
}
