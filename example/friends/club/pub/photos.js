/**
 * Takes, serves and deletes photos at the pub.
 *
 * 1. A photo is stored under the member who uploads it, and its ID never gets other bytes.
 * 2. It is deleted only for its owner's tombstone (shared/photo-rows.js), or when its owner is removed.
 * 3. A deleted photo cannot be uploaded again, for example by a device that was offline.
 */
import { isIdentity } from 'pull-gossip/signed'
import { Refusal, statuses } from '../shared/login.js'
import { hashOf, isPhotoId, photoBytesMax } from '../shared/photo-rows.js'
import { readBody } from './http.js'
import { countedBytes, PhotoFiles } from './photo-files.js'

/** A member's uploads at one time. Each is held in memory. */
const uploadsMax = 8

const jpegStart = Buffer.from([0xff, 0xd8, 0xff])

export class Photos {
  #files
  #rows
  #members
  #quotaBytes
  /** The number of running uploads of each member. */
  #uploads = new Map()

  /** These routes need a login. */
  routes = {
    'GET /club/photos': ({ member }) => this.#files.idsOf(member),
    'GET /club/photo': ({ query }) => this.#download(query.get('by'), query.get('id')),
    'PUT /club/photo': ({ member, query, request }) => this.#upload(member, query.get('id'), query.get('hash'), request)
  }

  constructor({ folder, rows, members, quotaBytes }) {
    this.#files = new PhotoFiles(folder)
    this.#rows = rows
    this.#members = members
    this.#quotaBytes = quotaBytes
    rows.watch((owner, id) => {
      if (owner === undefined) this.deleteFormerMembers()
      else this.#obeyTombstone(owner, id)
    })
    // The pub may have crashed between storing a tombstone and deleting the file.
    this.deleteFormerMembers()
    for (const owner of this.#files.owners()) {
      for (const id of this.#files.idsOf(owner)) this.#obeyTombstone(owner, id)
    }
  }

  /** Deletes the photos of those who were removed, or have deleted their account. */
  deleteFormerMembers() {
    for (const owner of this.#files.owners()) {
      if (this.#members.isRemoved(owner) || this.#rows.isAccountDeleted(owner)) this.#files.delete(owner)
    }
  }

  #obeyTombstone(owner, id) {
    if (this.#rows.isDeleted(owner, id)) this.#files.delete(owner, id)
  }

  async #download(owner, id) {
    if (!isIdentity(owner) || !isPhotoId(id)) throw new Refusal(400, 'This is not the address of a photo.')
    const bytes = this.#members.has(owner) ? await this.#files.read(owner, id) : null
    if (bytes === null) throw new Refusal(404, 'The pub does not have this photo.')
    return new Response(bytes, { headers: { 'content-type': 'image/jpeg' } })
  }

  async #upload(owner, id, hash, request) {
    if (!isPhotoId(id)) throw new Refusal(400, 'The ID of a photo must have 32 hexadecimal digits.')
    const running = this.#uploads.get(owner) ?? 0
    if (running >= uploadsMax) throw new Refusal(429, 'You are sending too many photos at once. The others wait.')
    this.#uploads.set(owner, running + 1)
    try {
      await this.#store(owner, id, hash, await readBody(request, photoBytesMax))
    } catch (error) {
      if (error.code === 'ENOSPC') throw new Refusal(507, "The pub's disk is full. Tell the operator.")
      throw error
    } finally {
      this.#uploads.set(owner, this.#uploads.get(owner) - 1)
    }
  }

  async #store(owner, id, hash, bytes) {
    if (await hashOf(bytes) !== hash) throw new Refusal(400, 'The photo does not match its hash, so it was not stored.')
    if (!bytes.subarray(0, jpegStart.length).equals(jpegStart)) throw new Refusal(415, 'The pub takes only JPEG photos.')
    const isNew = await this.#files.add(owner, id, bytes, () => this.#checkWanted(owner, id, bytes.length))
    if (isNew) return
    const stored = await this.#files.read(owner, id)
    if (!stored?.equals(bytes)) throw new Refusal(409, 'Another photo has this ID, and was not replaced.')
  }

  #checkWanted(owner, id, size) {
    this.#members.check(owner)
    if (this.#rows.isDeleted(owner, id)) throw new Refusal(statuses.gone, 'This photo was deleted.')
    if (this.#files.bytesOf(owner) + countedBytes(size) > this.#quotaBytes) {
      throw new Refusal(507, `Your ${this.#quotaBytes / 1e6} MB for photos are used up. Delete some older photos.`)
    }
  }
}
