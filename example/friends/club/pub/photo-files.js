/**
 * Keeps the files of photos at the pub, as `FOLDER/OWNER/ID`. A file is either whole or absent.
 */
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { open, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { identityOf } from 'pull-gossip/signed'

/** Each file counts as this large at least, so that a quota also bounds the number of files. */
const fileBytesMin = 20_000

export const countedBytes = (size) => Math.max(size, fileBytesMin)

export class PhotoFiles {
  #folder
  #incoming

  constructor(folder) {
    this.#folder = folder
    this.#incoming = join(folder, 'incoming')
    rmSync(this.#incoming, { recursive: true, force: true }) // A crash may have left half an upload.
    mkdirSync(this.#incoming, { recursive: true })
  }

  owners() {
    const names = readdirSync(this.#folder).filter((name) => /^[\da-f]{64}$/.test(name))
    return names.map((name) => identityOf(Buffer.from(name, 'hex')))
  }

  idsOf(owner) {
    return existsSync(this.#pathOf(owner)) ? readdirSync(this.#pathOf(owner)) : []
  }

  bytesOf(owner) {
    return this.idsOf(owner).reduce((sum, id) => sum + countedBytes(statSync(this.#pathOf(owner, id)).size), 0)
  }

  /** Resolves with a photo's bytes, or with null. */
  async read(owner, id) {
    try {
      return await readFile(this.#pathOf(owner, id))
    } catch (error) {
      if (error.code === 'ENOENT') return null
      throw error
    }
  }

  /**
   * Resolves with true once a photo is on disk, and with false if its ID is taken. `check` can refuse
   * it by throwing. Nothing runs between `check` and the rename, so no deletion can be missed.
   */
  async add(owner, id, bytes, check) {
    const fresh = join(this.#incoming, randomUUID())
    try {
      await writeFile(fresh, bytes, { flush: true })
      if (existsSync(this.#pathOf(owner, id))) return false
      check()
      mkdirSync(this.#pathOf(owner), { recursive: true })
      renameSync(fresh, this.#pathOf(owner, id))
      await Promise.all([flushFolder(this.#pathOf(owner)), flushFolder(this.#folder)])
      return true
    } finally {
      await rm(fresh, { force: true })
    }
  }

  /** Deletes one photo, or without an ID all photos of that owner. */
  delete(owner, id) {
    rmSync(this.#pathOf(owner, id), { recursive: true, force: true })
  }

  /** An identity can contain a slash, and some file systems ignore case. So its folder is named in hex. */
  #pathOf(owner, id = '') {
    return join(this.#folder, Buffer.from(owner.slice(1, 45), 'base64').toString('hex'), id)
  }
}

/** Makes a rename survive a power cut. Windows cannot open a folder for that. */
async function flushFolder(path) {
  if (process.platform === 'win32') return
  const folder = await open(path)
  await folder.sync().finally(() => folder.close())
}
