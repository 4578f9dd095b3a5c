/**
 * Takes, serves and deletes photos at the pub.
 *
 * 1. A photo is stored under the member who uploads it. Its file is replaced only by the bytes that
 *    its owner's signed row names, which heals a damaged file.
 * 2. It is deleted only for its owner's tombstone (shared/photo-rows.ts), or when its owner is removed.
 *    A full disk takes no tombstone, so the owner can also ask by a request.
 * 3. A deleted photo cannot be uploaded again, for example by a device that was offline.
 */
import type { IncomingMessage } from 'node:http'
import type { OwnBytes } from '../../../lib/base/base64.js'
import { isIdentity, type Identity } from '../../entries/signed.js'
import { hashOf, isPhotoId, photoBytesMax, type PhotoRows } from '../shared/photo-rows.js'
import { Refusal, statuses } from '../shared/refusal.js'
import type { DiskSpace } from './disk-space.js'
import { readBody, type MemberRoutes } from './http.js'
import type { Members } from './members.js'
import { countedBytes, type PhotoFiles } from './photo-files.js'

/** A member's uploads at one time. Each is held in memory. */
const uploadsMax = 8

function checkedId(id: unknown): string {
  if (isPhotoId(id)) return id
  throw new Refusal(400, 'The ID of a photo must have 32 hexadecimal digits.')
}

export class Photos {
  /** The number of running uploads of each member. */
  readonly #uploads = new Map<Identity, number>()

  readonly routes: MemberRoutes = {
    'GET /club/photos': ({ member }) => this.#wholeIdsOf(member),
    'GET /club/photo': ({ query }) => this.#download(query.get('by'), query.get('id')),
    'PUT /club/photo': ({ member, query, request }) =>
      this.#upload(member, checkedId(query.get('id')), query.get('hash'), request),
    'DELETE /club/photo': ({ member, query }) => this.files.delete(member, checkedId(query.get('id')))
  }

  constructor(
    private readonly files: PhotoFiles,
    private readonly disk: DiskSpace,
    private readonly rows: PhotoRows,
    private readonly members: Members,
    private readonly quotaBytes: number
  ) {
    rows.watch((owner, id) => {
      if (owner === undefined || id === undefined) this.#deleteFormerMembers()
      else this.#obeyTombstone(owner, id)
    })
    members.watch(() => this.#deleteFormerMembers())
    // The pub may have crashed between storing a tombstone and deleting the file.
    this.#deleteFormerMembers()
    for (const owner of files.owners()) {
      for (const id of files.idsOf(owner)) this.#obeyTombstone(owner, id)
    }
  }

  /** Deletes the photos of those who were removed, or have deleted their account. */
  #deleteFormerMembers(): void {
    for (const owner of this.files.owners()) {
      if (this.members.isRemoved(owner) || this.rows.isAccountDeleted(owner)) this.files.deleteAllOf(owner)
    }
  }

  #obeyTombstone(owner: string, id: string): void {
    if (this.rows.isDeleted(owner, id)) this.files.delete(owner, id)
  }

  /**
   * Leaves out a file that has another size than its row, as after an interrupted copy. Its owner
   * then sends it again. A damaged file that has the right size is listed, so the owner's device
   * does not notice the damage.
   */
  #wholeIdsOf(owner: Identity): string[] {
    const isWhole = ([id, size]: [string, number | null]): boolean => (this.rows.get(owner, id)?.size ?? size) === size
    return [...this.files.scan(owner)].filter(isWhole).map(([id]) => id)
  }

  async #download(owner: unknown, id: unknown): Promise<Response> {
    if (!isIdentity(owner) || !isPhotoId(id)) throw new Refusal(400, 'This is not the address of a photo.')
    const bytes = this.members.has(owner) ? await this.files.read(owner, id) : null
    if (bytes === null) throw new Refusal(404, 'The pub does not have this photo.', 'not-found')
    return new Response(bytes, { headers: { 'content-type': 'image/jpeg' } })
  }

  async #upload(owner: Identity, id: string, hash: unknown, request: IncomingMessage): Promise<void> {
    const running = this.#uploads.get(owner) ?? 0
    if (running >= uploadsMax) throw new Refusal(429, 'You are sending too many photos at once. The others wait.', 'too-many')
    this.#uploads.set(owner, running + 1)
    try {
      await this.#store(owner, id, hash, await readBody(request, photoBytesMax))
    } finally {
      this.#uploads.set(owner, (this.#uploads.get(owner) ?? 1) - 1)
    }
  }

  async #store(owner: Identity, id: string, hash: unknown, bytes: Buffer & OwnBytes): Promise<void> {
    if (await hashOf(bytes) !== hash) throw new Refusal(400, 'The photo does not match its hash, so it was not stored.')
    if (bytes.toString('hex', 0, 3) !== 'ffd8ff') throw new Refusal(415, 'The pub takes only JPEG photos.')
    const isWanted = (): boolean => {
      if (this.files.sizeOf(owner, id) !== null && this.rows.get(owner, id)?.hash !== hash) return false
      this.#checkWanted(owner, id, bytes.length)
      return true
    }
    const isStored = isWanted() && await this.disk.forPhoto(bytes.length, () => this.files.put(owner, id, bytes, isWanted))
    if (isStored || (await this.files.read(owner, id))?.equals(bytes) === true) return
    throw new Refusal(409, 'Another photo has this ID, and was not replaced.')
  }

  #checkWanted(owner: Identity, id: string, size: number): void {
    this.members.check(owner)
    if (this.rows.isDeleted(owner, id)) throw new Refusal(statuses.gone, 'This photo was deleted.')
    const { files, quotaBytes } = this
    const before = files.sizeOf(owner, id)
    if (before === size) return // A repeated upload takes no space, even if the quota was lowered.
    const fits = (): boolean => files.usedBytesOf(owner) - countedBytes(before) + countedBytes(size) <= quotaBytes
    if (fits()) return
    files.scan(owner) // The operator may have deleted files.
    if (fits()) return
    throw new Refusal(507, `Your ${quotaBytes / 1e6} MB for photos are used up. Delete some older photos.`, 'quota')
  }
}
