/**
 * Reads the stats of a file, with an inode number that tells it from other files.
 */
import { fstatSync, statSync, type Stats } from 'node:fs'

/** Takes a path or a descriptor. Throws the system's error. */
export function statsOf(file: string | number): Stats {
  const stats = typeof file === 'string' ? statSync(file) : fstatSync(file)
  if (process.platform !== 'win32') return stats
  // NTFS uses all 64 bits. A number would lose the lowest, in which neighbouring files differ.
  const { ino } = typeof file === 'string' ? statSync(file, { bigint: true }) : fstatSync(file, { bigint: true })
  // Some versions of Node report another device for a path than for its descriptor.
  return Object.assign(stats, { ino: Number(BigInt.asUintN(53, ino)), dev: 0 })
}

/** Null for a broken link, or for a file that was just deleted. */
export function statsOrNull(path: string): Stats | null {
  try {
    return statsOf(path)
  } catch {
    return null
  }
}
