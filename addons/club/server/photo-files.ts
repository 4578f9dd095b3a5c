/**
 * Keeps the files of photos at the pub, as `FOLDER/OWNER/ID`. It writes a file either whole or not at all.
 */
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { open, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { OwnBytes } from '../../../lib/base/base64.js'
import { identityOf, type Identity } from '../../entries/signed.js'
import { isPhotoId } from '../shared/photo-rows.js'

/** Each file counts as this large at least, so that a quota also bounds the number of files. */
const fileBytesMin = 20_000

/** What a file of this size counts for its owner's quota. A missing file has the size null. */
export const countedBytes = (size: number | null): number => (size === null ? 0 : Math.max(size, fileBytesMin))

export class PhotoFiles {
  readonly #folder: string
  readonly #incoming: string
  /** The counted bytes of each owner whose files were read, so that an upload need not read them again. */
  readonly #usedBytes = new Map<string, number>()

  constructor(folder: string) {
    this.#folder = folder
    this.#incoming = join(folder, 'incoming')
    rmSync(this.#incoming, { recursive: true, force: true }) // A crash may have left half an upload.
    mkdirSync(this.#incoming, { recursive: true })
  }

  owners(): Identity[] {
    const names = readdirSync(this.#folder).filter((name) => /^[\da-f]{64}$/.test(name))
    return names.map((name) => identityOf(Buffer.from(name, 'hex')))
  }

  idsOf(owner: string): string[] {
    return existsSync(this.#pathOf(owner)) ? readdirSync(this.#pathOf(owner)).filter(isPhotoId) : []
  }

  /** The size of a file, or null if there is none. */
  sizeOf(owner: string, id: string): number | null {
    return statSync(this.#pathOf(owner, id), { throwIfNoEntry: false })?.size ?? null
  }

  /** Returns the sizes of an owner's files by their IDs, as they are on the disk now. */
  scan(owner: string): Map<string, number | null> {
    const sizes = new Map(this.idsOf(owner).map((id) => [id, this.sizeOf(owner, id)]))
    this.#usedBytes.set(owner, [...sizes.values()].reduce<number>((sum, size) => sum + countedBytes(size), 0))
    return sizes
  }

  /** What an owner's files count for the quota. Only `scan` notices files that the operator has added or deleted. */
  usedBytesOf(owner: string): number {
    if (!this.#usedBytes.has(owner)) this.scan(owner)
    return this.#usedBytes.get(owner) ?? 0
  }

  /** Resolves with a photo's bytes, or with null. */
  async read(owner: string, id: string): Promise<(Buffer & OwnBytes) | null> {
    try {
      return await readFile(this.#pathOf(owner, id))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
      throw error
    }
  }

  /**
   * Resolves with true once a photo is on disk, and with false if `isWanted` returns that. It can
   * also throw. Nothing runs between `isWanted` and the rename, so no deletion can be missed.
   */
  async put(owner: string, id: string, bytes: Buffer, isWanted: () => boolean): Promise<boolean> {
    const fresh = join(this.#incoming, randomUUID())
    try {
      await writeFile(fresh, bytes, { flush: true })
      if (!isWanted()) return false
      mkdirSync(this.#pathOf(owner), { recursive: true })
      this.#change(owner, id, bytes.length, (path) => renameSync(fresh, path))
      await Promise.all([flushFolder(this.#pathOf(owner)), flushFolder(this.#folder)])
      return true
    } finally {
      await rm(fresh, { force: true })
    }
  }

  delete(owner: string, id: string): void {
    this.#change(owner, id, null, (path) => rmSync(path, { force: true }))
  }

  deleteAllOf(owner: string): void {
    this.#usedBytes.delete(owner)
    rmSync(this.#pathOf(owner), { recursive: true, force: true })
  }

  /** Runs a change after which a file has `size`, and keeps count of it. */
  #change(owner: string, id: string, size: number | null, change: (path: string) => void): void {
    const [used, before] = [this.#usedBytes.get(owner), this.sizeOf(owner, id)]
    change(this.#pathOf(owner, id))
    if (used !== undefined) this.#usedBytes.set(owner, used - countedBytes(before) + countedBytes(size))
  }

  /** An identity can contain a slash, and some file systems ignore case. So its folder is named in hex. */
  #pathOf(owner: string, id = ''): string {
    return join(this.#folder, Buffer.from(owner.slice(1, 45), 'base64').toString('hex'), id)
  }
}

/** Makes a rename survive a power cut. Windows cannot open a folder for that. */
async function flushFolder(path: string): Promise<void> {
  if (process.platform === 'win32') return
  const folder = await open(path)
  try {
    await folder.sync()
  } finally {
    await folder.close()
  }
}
