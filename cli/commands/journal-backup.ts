/**
 * Implements `journal backup`: copies the folder of a store or of rooms, even while its host runs.
 *
 * Each file only grows or is replaced whole, so any copy of it is valid. But a plain copy of the
 * folder misses a room that is renamed meanwhile. So this lists the rooms again until none has left.
 */
import { appendFile, closeSync, existsSync, fsync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path'
import { promisify } from 'node:util'
import { admissionFileName } from '../../addons/admission/file.js'
import { createCopy, createCopyFolder } from '../../addons/journal/file/permissions.js'
import { Folder, makeFolder } from '../../addons/journal/file/folder.js'
import { retryBusy } from '../../addons/journal/file/busy-retry.js'
import { exits, Failure, messageOf } from '../common/exit-codes.js'
import { noJournalError } from './journal-store.js'

const [append, sync] = [promisify(appendFile), promisify(fsync)]

/** A later pass copies only the index and new files, so it is short. */
const passesMax = 100

/** Creates the folder `to`, which appears only when it is complete and on the disk. */
export async function backUpJournal(folder: string, { to }: { to: string }): Promise<void> {
  if (isMissing(join(folder, 'journal'))) throw noJournalError(folder)
  if (existsSync(to)) {
    throw new Failure(`${to} exists already; it was left as it is. Give --to a new folder.`, exits.usage)
  }
  if (isInside(folder, to)) {
    throw new Failure(`${to} is inside the folder that a restore replaces; nothing was copied. Choose another.`, exits.usage)
  }
  const part = `${resolve(to)}.${Math.random().toString(36).slice(2, 8)}.part`
  try {
    makeFolder(dirname(part))
    createFolder(part, folder, statSync(folder).mode)
    // The catalog of `createGroups` comes first, because it must never be ahead of the rooms.
    if (!isMissing(join(folder, 'groups', 'journal'))) await copyCatalog(join(folder, 'groups'), join(part, 'groups'))
    if (isMissing(join(folder, 'rooms'))) await copyFile(folder, part, 'journal')
    else await copyRooms(folder, part)
    // A pub's list comes last, so that it admits each group that was copied.
    if (!isMissing(join(folder, admissionFileName))) await copyFile(folder, part, admissionFileName)
    await new Folder(part).sync()
    await retryBusy(() => renameSync(part, to))
    await new Folder(dirname(part)).sync()
  } catch (error) {
    if (existsSync(part)) rmSync(part, { recursive: true, maxRetries: 3 })
    throw new Failure(`cannot back up ${folder}: ${messageOf(error)}.`)
  }
}

/** Unlike `existsSync`, this does not take a file that the user may not reach for a missing one. Copying it then fails. */
function isMissing(path: string): boolean {
  try {
    statSync(path)
    return false
  } catch (error) {
    return ['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')
  }
}

function isInside(folder: string, path: string): boolean {
  const way = relative(folder, path)
  return !isAbsolute(way) && way.split(sep)[0] !== '..'
}

/** Creates a folder that is open to those who can read the journal in `from`, within `mode`. */
function createFolder(path: string, from: string, mode: number): void {
  createCopyFolder(path, statSync(join(from, 'journal')), mode)
}

async function copyCatalog(from: string, to: string): Promise<void> {
  createFolder(to, from, 0o700)
  await copyFile(from, to, 'journal')
  await new Folder(to).sync()
}

async function copyRooms(folder: string, target: string): Promise<void> {
  const [from, to] = [join(folder, 'rooms'), join(target, 'rooms')]
  createFolder(to, folder, statSync(from).mode)
  const copied = new Map<string, bigint>()
  // The first listing alone proves nothing: it can miss a file that is renamed while it is read.
  await updateCopies(from, to, copied)
  for (let pass = 1; pass < passesMax; pass += 1) {
    await copyFile(folder, target, 'journal')
    if (await updateCopies(from, to, copied)) return new Folder(to).sync()
  }
  throw new Error('rooms are renamed or dropped all the time; try again later, or stop the host')
}

/**
 * Copies the files that are new or were replaced, and removes the copies of those that have left.
 * Returns whether none has left. `copied` has the inode of each copy's original.
 */
async function updateCopies(from: string, to: string, copied: Map<string, bigint>): Promise<boolean> {
  let isComplete = true
  for (const name of new Set([...readdirSync(from).filter((file) => file.endsWith('.journal')), ...copied.keys()])) {
    try {
      const { ino } = statSync(join(from, name), { bigint: true })
      if (copied.get(name) !== ino) await copyFile(from, to, name)
      copied.set(name, ino)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
      rmSync(join(to, name), { force: true })
      copied.delete(name)
      isComplete = false
    }
  }
  return isComplete
}

/** Copies a file up to its present size, so that a fast writer cannot keep the copy from ending. */
async function copyFile(from: string, to: string, name: string): Promise<void> {
  const file = await retryBusy(() => open(join(from, name)))
  try {
    const source = await file.stat()
    const content = source.size === 0 ? [] : file.createReadStream({ end: source.size - 1 })
    // The folder may belong to another user by now, so root must not write through an existing name.
    new Folder(to).remove(name)
    const copy = await retryBusy(() => createCopy(join(to, name), source, source.mode))
    try {
      for await (const piece of content) await append(copy, piece as Buffer)
      await sync(copy)
    } finally {
      closeSync(copy)
    }
  } finally {
    await file.close()
  }
}
