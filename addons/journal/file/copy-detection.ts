/**
 * Distinguishes the original file of a journal from a copy.
 *
 * A file's identity is `device:inode:birth`.
 * - The device is not compared: LVM, btrfs and NFS can renumber devices at each boot.
 * - FAT renumbers inodes, and many network file systems have no birth time (0).
 * - A copy has another inode. On Linux it also has another birth time; elsewhere a copy may keep
 *   it.
 * - On Windows, a file that replaces another can inherit its earlier birth time ("tunneling").
 * - Birth times are compared in milliseconds, because Deno reports no more.
 *
 * A disk that was rolled back keeps the file's identity, so the user must pass `restored: true`
 * after every restore.
 */
import { nodeProcess } from '../node-process.js'

export function isSameFile(written: string, now: string, platform = nodeProcess()?.platform): boolean {
  const [[, number, birth = '0'], [, numberNow, birthNow = '0']] = [written.split(':'), now.split(':')]
  if (birth === '0' || birthNow === '0') return number === numberNow
  if (number !== numberNow && platform !== 'linux') return false
  const laterMs = millisecondOf(birthNow) - millisecondOf(birth)
  return platform === 'win32' ? laterMs <= 0 : laterMs === 0
}

/** Truncates a time in nanoseconds to milliseconds. */
function millisecondOf(ns: string): number {
  return Number(ns.slice(0, -6))
}

/** Times of a file or folder, in nanoseconds. */
export type Times = { birthtimeNs: bigint; ctimeNs: bigint }

/**
 * Returns the birth time of an existing file; 0 if the system has none. `above` returns the times of
 * the file's folder, which was changed when the lock was created.
 *
 * Without `statx` (Linux before 4.11, some sandboxes), Node reports the change time as the birth
 * time. The two times of a small file can really be equal, but those of the folder cannot.
 */
export function birthOf(file: Times, above: () => Times | null): bigint {
  const folder = file.birthtimeNs === file.ctimeNs ? above() : null
  return folder !== null && folder.birthtimeNs === folder.ctimeNs ? 0n : file.birthtimeNs
}
