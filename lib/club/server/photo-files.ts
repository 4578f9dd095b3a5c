/**
 * Keeps the files of photos at the pub, as `FOLDER/OWNER/ID`. It writes a file either whole or not at all.
 */
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { open, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { OwnBytes } from '../../base/base64.js'
import { identityOf, type Identity } from '../../entries/signed.js'
import { isPhotoId } from '../shared/photo-rows.js'

export class PhotoFiles {
  readonly #folder: string
  readonly #incoming: string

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
      renameSync(fresh, this.#pathOf(owner, id))
      await Promise.all([flushFolder(this.#pathOf(owner)), flushFolder(this.#folder)])
      return true
    } finally {
      await rm(fresh, { force: true })
    }
  }

  delete(owner: string, id: string): void {
    rmSync(this.#pathOf(owner, id), { force: true })
  }

  deleteAllOf(owner: string): void {
    rmSync(this.#pathOf(owner), { recursive: true, force: true })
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
