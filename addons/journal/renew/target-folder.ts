/**
 * Checks the folder for the renewed journal, and writes that journal.
 *
 * The file gets the name `journal` only when it is complete and on the disk. So a renewal that is
 * killed leaves no journal, and can be run again.
 */
import { existsSync, lstatSync, readdirSync, realpathSync, rmdirSync, rmSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { isGossipError } from '../../../lib/base/errors.js'
import { promiseOf } from '../../../lib/host/core/journal-closer.js'
import type { Journal, Source } from '../../../lib/protocol/persistence/journal.js'
import { createLike, handOverFolder, successorOf } from '../file/permissions.js'
import { journalName } from '../file/disk.js'
import { replacementName } from '../file/replacement-file.js'
import { openLocked } from '../open.js'
import { refusal } from './old-journal.js'

export class TargetFolder {
  private constructor(private readonly folder: string, private readonly journal: Journal, private readonly isNew: boolean) {}

  /**
   * Creates and locks the folder. `given` are the folders of the old journals. The new journal, and
   * a new folder, take over the owner and mode of the first.
   *
   * @throws GossipError `ERR_JOURNAL` if it is not empty, or lies in one of those; `ERR_LOCKED`, `ERR_DISK`.
   */
  static async open(folder: string, given: readonly string[]): Promise<TargetFolder> {
    const around = given.find((one) => `${realPathOf(folder)}${sep}`.startsWith(`${realPathOf(one)}${sep}`))
    if (around !== undefined) {
      throw refusal(`the target ${folder} is in the journal's folder ${around}`, 'Choose a new folder beside it.')
    }
    const isNew = lstatSync(folder, { throwIfNoEntry: false }) === undefined
    if (!isNew && statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) {
      throw refusal(`the target ${folder} is a file, or a link that leads to no folder`, 'Choose a new folder.')
    }
    if (!isNew) checkEmpty(folder)
    const [old = ''] = given
    const create = (path: string): number => createLike(path, successorOf(join(old, journalName), path))
    const { journal } = await openLocked(folder, { durable: 'sync', image: false, waitMs: 0 }, create)
    const target = new TargetFolder(folder, journal, isNew)
    try {
      if (isNew) handOverFolder(folder, successorOf(old, folder))
      // Another renewal may have ended while this one waited for the lock.
      checkEmpty(folder)
      return target
    } catch (error) {
      await target.abandon()
      throw error
    }
  }

  /** Writes the journal, and frees the folder. */
  async write(source: Source): Promise<void> {
    const { journal } = this
    journal.source = source
    try {
      await promiseOf((done) => journal.rewrite(done))
      await promiseOf((done) => journal.close(done))
    } catch (error) {
      // The disk may have failed after the file got its name.
      if (isGossipError(error) && error.code === 'ERR_DISK') rmSync(join(this.folder, 'journal'), { force: true })
      throw error
    }
  }

  /** Frees the folder after a failure, and removes it if this renewal has created it. */
  async abandon(): Promise<void> {
    this.journal.source = null
    await new Promise((resolve) => this.journal.close(resolve))
    if (this.isNew && readdirSync(this.folder).length === 0) rmdirSync(this.folder)
  }
}

/** A killed renewal leaves its lock and its unfinished file. A new volume has `lost+found`. */
function checkEmpty(folder: string): void {
  const names = readdirSync(folder).filter((name) =>
    name !== replacementName && !/^(lock(\..+)?|journal\.synced-.+|lost\+found)$/.test(name)
  )
  if (names.length === 0) return
  const finished = names.includes('journal') ? ' If a renewal wrote that journal, `journal check` shows its generation.' : ''
  throw refusal(`the target ${folder} is not empty`, `Choose a new folder.${finished}`)
}

/** Resolves the links in a path whose last folders may be missing. */
function realPathOf(given: string): string {
  const path = resolve(given)
  return existsSync(path) || dirname(path) === path ? realpathSync(path) : join(realPathOf(dirname(path)), basename(path))
}
