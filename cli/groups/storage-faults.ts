/**
 * Finds the faults of a pub's storage that concern all rooms.
 */
import { accessSync, constants } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileOf } from '../../addons/rooms/storage/folder.js'
import { Failure, messageOf } from '../common/exit-codes.js'

/** A full or read-only disk; and PostgreSQL's full disk, read-only mode and missing right. */
const wholeStorageCodes: ReadonlySet<unknown> = new Set(['ENOSPC', 'EDQUOT', 'EROFS', '53100', '25006', '42501'])

/** Whether the failed write of one room shows a fault of the whole storage. */
export function concernsAllRooms(failure: unknown): boolean {
  if (!(failure instanceof Error)) return false
  return wholeStorageCodes.has((failure as NodeJS.ErrnoException).code) || concernsAllRooms(failure.cause)
}

/** Why no room of a pub's folder can be written, as after a restore by another user; or null. */
export function folderFaultOf(folder: string): Error | null {
  try {
    accessSync(dirname(join(folder, fileOf('any'))), constants.W_OK | constants.X_OK)
    return null
  } catch (error) {
    // The first room creates the folder.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    return new Failure(`no room can be written: ${messageOf(error)}. Let the pub's user write to that folder and its files.`)
  }
}
